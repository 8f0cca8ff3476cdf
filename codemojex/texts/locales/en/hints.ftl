### Hints.

hint = 💡 { $symbol } ({ $name }) is in the code.
hint-cost = This hint costs { $cost } points.
hint-cost-rating = A hint counts as one guess toward your rating.
hint-cost-board = Hints lower your score in this game.
hint-left =
    { $n ->
        [0] That was your last hint in this game.
        [1] You have one more hint.
       *[other] You have { $n } more hints.
    }
hint-private = 💡 I've sent you the hint in our private chat.
hint-start-first = 💡 I send hints privately. Open { $bot } and tap Start, then ask again here. You haven't used a hint.
hint-start-first-nameless = 💡 I send hints privately. Open a chat with me and tap Start, then ask again here. You haven't used a hint.
