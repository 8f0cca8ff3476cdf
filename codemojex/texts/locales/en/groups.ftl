# Replaces a group's board when it is sent again further down. It may stay pinned.
board-moved = ⬇️ The board is now further down the chat. Tap /board to see it.
