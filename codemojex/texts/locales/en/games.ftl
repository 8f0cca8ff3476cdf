### A game, from its first message to its last.

## A new game

new-title = Crack the code: { $places } different emojis, in order.
new-classic = Each guess earns points. The closer you are, the more you score.
new-pegs = Results tell you how many emojis are right, but not which ones.
new-blind = You won't see any results until the game ends.
new-keyboard = <b>Pick { $places } of these { $n } emojis, in order:</b>
new-instead = 🔄 Here's a new code.
new-next = ⏭ <b>Next level: { $level }.</b> It starts a minute after this game ends.
levels = 🪜 <b>Choose a level</b>
level-mode = Mode: { $mode }
level = <b>{ $name }</b>: pick { $places } out of { $size } emojis

## The board

card-title = 🔐 <b>{ $level } level</b>
card-cracked = cracked!
card-ended = game over
card-day = 📅 <b>{ $day }</b> · { $level }
card-room = 👥 <b>Room { $code }</b> · { $level } level
card-challenge = ⚔️ <b>Challenge</b> · { $level } level
card-over = The code was { $symbols }
card-minutes = ⏳ { $n } min
card-fingerprint = 🔒 Code fingerprint: { $fingerprint }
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
card-other-game = ⏸ Play another game
card-give-up = 🏳️ Give up
card-back = ◀ Back to the game

## The board, for a screen reader

aloud-newest = Guess { $n }: { $result }
aloud-earlier = Earlier guesses:
aloud-used = { $name }, selected

## Results

result-classic = { $symbols }  { $total }/{ $most } · { $percent }%
result-pegs = { $symbols } 🟢{ $exact } 🔶{ $misplaced }
result-blind = { $symbols }  guess saved
result-crack = 🎉 <b>That's the code!</b>
result-best = best { $best }
result-best-now = ✨ best so far
result-left =
    { $n ->
        [one] { $n } guess left
       *[other] { $n } guesses left
    }
result-none-left = no guesses left
result-late = { $symbols } came too late: the code was already cracked.
rank =
    { ORDINAL($n) ->
        [one] { $n }st of { $of }
        [two] { $n }nd of { $of }
        [few] { $n }rd of { $of }
       *[other] { $n }th of { $of }
    }
guess-safe =
    { $n ->
        [1] 🛟 Your guess is saved. The result is on its way.
       *[other] 🛟 Your guesses are saved. The results are on their way.
    }

## Drafts and pins

composer = Your guess: { $slots }
composer-copied = { $slots } Tap a highlighted emoji to take it out.
composer-pins = 📌 { $places }
composer-pin = { $symbol } in spot { $position }
pins = 📌 Pinned: { $slots }
pins-rest =
    { $n ->
        [0] Every spot is pinned. Tap ✅ to submit this guess, or send /unpin to change it.
        [1] Send just the missing emoji, or all { $places } as usual.
       *[other] Send just the { $n } missing emojis, or all { $places } as usual.
    }
pins-none = Nothing is pinned. To keep 🍌 in spot 3 of every guess, send /pin 3 🍌.
perhaps = Is that a guess? Tap the button to submit it.
accepted = Guess submitted: { $symbols }
not-your-game = You're not in that game. Send /new to start your own.
refused-key-reused = That guess got mixed up with an earlier one and wasn't counted. Send it again.
refused-hint-out-of-order = Hints come one at a time. Take the earlier one first.
refused-not-in-room = You're not in a room. Create one or join a friend's.
refused-review-failed = I couldn't review this game. Try again later.
button-failed = That didn't work. Please try again.

## Hints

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

## Giving up

vote = { $n } of { $needed } votes to give up.
vote-button = 🏳️ Give up { $votes }/{ $needed }
vote-how = Send /giveup to add your vote.
vote-named = 🏳️ <b>{ $name }</b> wants to give up.
giveup-ask = 🏳️ Give up and see the code?
giveup-yes = Give up
giveup-no = Keep playing
giveup-done = 🏳️ All right.
giveup-kept = 💪 Keep going!

## The ending

ended-you-won =
    { $n ->
        [1] 🏆 <b>You cracked it on your first guess!</b> Incredible!
       *[other] 🏆 <b>You cracked it in { $n } guesses!</b>
    }
ended-other-won = 🏆 <b>{ $winner } cracked the code!</b>
ended-gave-up = 🏳️ <b>You gave up.</b> Better luck next time!
ended-gave-up-together = 🏳️ <b>You all gave up.</b> Better luck next time!
ended-clock = ⏰ <b>Time's up!</b>
ended-out-of-guesses = 🏁 <b>Out of guesses.</b> Better luck next time!
ended-out-of-guesses-together = 🏁 <b>Everyone is out of guesses.</b>
ended-moved = 🔀 <b>This game has ended.</b> Telegram turned this group into a supergroup, and another game is already in progress there.
ended-over = 🏁 <b>Game over.</b>
ended-daily = 📅 <b>The daily puzzle for { $day } has ended.</b>
ended-daily-first = { $winner } cracked it first.
ended-daily-you = 🏆 You were the first to crack it!
ended-best = Your best: { $best }/{ $most }.
ended-best-pegs = Your best: 🟢{ $exact } 🔶{ $misplaced }.
ended-rank = You finished { $rank }.
ended-code = 🔓 The code: { $symbols }
ended-rating = Rating: <b>{ $rating }</b> (no change)
ended-rating-up = 📈 Rating: <b>{ $rating }</b> (+{ $change })
ended-rating-down = 📉 Rating: <b>{ $rating }</b> (−{ $change })
ended-rating-how = Use fewer guesses and hints to raise it.
ended-next = ▶️ The next round starts in a minute.
step-again = 🔁 Play again
step-level-down = ⬇️ { $level } level
step-level-up = ⬆️ { $level } level
step-coach = 🧠 Review my game
step-top = 🏆 Leaderboard

## Tips in a player's first game. Of the last guess, $keep emojis are in the right spot, $move are in the wrong
## spot ($found in all), and $replace are not in the code.

guide-begin = 👉 Tap any { $n } emojis and then ✅, or just type them.
guide-none = 👉 None of these emojis is in the code. Try different ones.
guide-order = 👉 Right emojis, wrong order! Move every one of them.
guide-swap = 👉 Right emojis! Keep { $keep } in place and rearrange the other { $move }.
guide-rest = 👉 Only { $found } of these are in the code, so it must also include { $symbols }.
guide-in = 👉 Your results show that { $symbols } is in the code. Keep using it.
guide-out = 👉 Your results show that { $symbols } isn't in the code. Leave it out.
guide-keep = 👉 Try keeping { $keep } in place and swapping out { $replace }.
guide-move = 👉 Try moving { $move } of them and swapping out { $replace }.
guide-mix = 👉 Try keeping { $keep } in place, moving { $move } and swapping out { $replace }.
guide-skipped = 👍 Tips are off.
guide-skip = Turn off tips
