### Hints.

hint = 💡 { $symbol } ({ $name }) is in spot { $position }.
# A hint from before version 0.3.0, which has no spot.
hint-symbol = 💡 { $symbol } ({ $name }) is in the code.
hint-cost = This hint costs { $cost } points and counts as one guess.
hint-cost-guess = A hint counts as one guess in your result.
hint-cost-board = A hint counts as one guess and can lower your rank in this game.
hint-left =
    { $n ->
        [0] That was your last hint in this game.
        [1] You have one more hint.
       *[other] You have { $n } more hints.
    }
# Above a hint or a coach's tip for a group's game, which arrives in the private chat.
hint-group = 👥 For the game in <b>{ $title }</b>:
hint-private = 💡 I've sent you the hint in our private chat.
hint-start-first = 💡 I send hints privately. Open { $bot } and tap Start, then ask again here. You haven't used a hint.
hint-start-first-nameless = 💡 I send hints privately. Open a chat with me and tap Start, then ask again here. You haven't used a hint.
