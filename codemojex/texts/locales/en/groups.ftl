# Replaces a group's board when it is sent again further down. It may stay pinned.
board-moved = ⬇️ The board has moved down. Tap /board to see it.
