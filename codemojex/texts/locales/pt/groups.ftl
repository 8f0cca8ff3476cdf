# Replaces a group's board when it is sent again further down. It may stay pinned.
board-moved = ⬇️ O tabuleiro agora está mais abaixo no chat. Toque em /board para ver.
