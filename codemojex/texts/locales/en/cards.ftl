### A game's board.

card-title = 🔐 <b>{ $level } level</b>
card-cracked = cracked!
card-ended = game over
card-day = 📅 <b>Daily puzzle</b>, { $day } · { $level }
card-room = 👥 <b>Room { $code }</b> · { $level } level
card-challenge = ⚔️ <b>Challenge</b> · { $level } level
card-over = The code was { $symbols }
card-until = ⏳ until { $time }
card-closes = ⏳ This puzzle's deadline: { $left }.
card-streak = 🔥 { $n }-day streak
card-to-beat = ⚔️ Beat { $name }: { $result }
card-fingerprint = 🔒 Code seal: { $fingerprint }
card-weekend = 🌶️ The weekend puzzle is much harder than a weekday one. Take your time!
card-hint-spot = { $symbol } in spot { $position }
card-hint-symbol = { $symbol } in the code
card-classic = { $total }/{ $most } · { $percent }%
card-pegs = { $exact } in the right spot, { $misplaced } in the wrong spot
card-blind = Guess saved.
card-late = too late
card-legend-classic = An emoji scores 100 in the right spot, and 20 less for each spot it's off.
card-legend-pegs = 🟢 right spot · 🔶 wrong spot
card-legend-blind = 🙈 Blind mode: scores are revealed at the end.
card-earlier = ◀ Earlier
card-later = Later ▶
card-last = ↩️ Last guess
card-hint = 💡 Hint
card-more = ⋯ More
card-help = ❓ How to play
card-names = 📖 Emoji names
card-level = 🪜 Change level
card-other-game = ⏸ Another game
card-give-up = 🏳️ Give up
card-back = ◀ Back to the game

## The board, for a screen reader

aloud-newest = Guess { $n }: { $result }
aloud-earlier = Earlier guesses:
aloud-used = { $name }, selected
