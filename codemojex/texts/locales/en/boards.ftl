### The standings of one game.

board-running = 📋 <b>Standings</b>
board-closed = 📋 <b>Last game</b>
board-nobody = No guesses yet. Send { $places } emojis to start!
board-nobody-did = No one made a guess.
board-code = The code was { $symbols }.
board-new = Send /new to play again.
board-mine = You're { $rank }.
board-blind = Blind game: results are revealed at the end.
board-rank = { $rank }.
board-rank-far = { $rank }+.
board-winner = 🏆
board-unplaced = –
board-points = { $best }/{ $most }
board-hints = 💡 −{ $cost }
board-hinted = 💡×{ $hints }
board-pegs = { $exact } in the right spot, { $misplaced } in the wrong spot
board-left =
    { $n ->
        [one] You have { $n } guess left.
       *[other] You have { $n } guesses left.
    }
board-none-left = You're out of guesses.
board-until = ⏳ Open until { $time }.
board-time-up = ⏰ Time's up! Revealing the code…
board-guesses =
    { $n ->
        [1] { $n } guess
       *[other] { $n } guesses
    }
board-more =
    { $n ->
        [one] …and { $n } more player
       *[other] …and { $n } more players
    }

## A group's board

live-each =
    { $n ->
        [one] { $n } guess each.
       *[other] { $n } guesses each.
    }
live-how = To guess, tap the buttons, reply with { $places } different emojis, or use /guess.
live-how-sees-all = To guess, tap the buttons or send { $places } different emojis.
