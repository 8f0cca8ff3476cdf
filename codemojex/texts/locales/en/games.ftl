### Starting and playing a game.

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
check-fits = 👌 This fits every result so far.
check-draft = Can't be the code.
check-tried = You already tried this.
check-tried-group = This was already tried.
check-typed = That couldn't be the code.
check-brief = Guess { $n } had already ruled that out.
check-row = #{ $n }
# $advice is one of the phrases from check-keep-move to check-none.
check-marks = From guess { $n }, { $advice }.
check-marks-symbols = From { $symbols }, { $advice }.
check-keep-move = keep { $keep } in place and move { $move }
check-then-drop = { $advice }, then drop the rest
check-keep = keep { $keep } in place and drop the rest
check-move = move { $move } and drop the rest
check-move-all = use the same emojis, and move each to a new spot
check-none = use none of its emojis
check-scored = It scored { $seen }.
check-score = Guess { $n } would have scored { $result }, not { $seen }.
check-score-symbols = { $symbols } would have scored { $result }, not { $seen }.
pins = 📌 Pinned: { $slots }
pins-rest =
    { $n ->
        [0] Every spot is pinned. Tap ✅ to submit this guess, or send /unpin to change it.
        [1] Send just the missing emoji. Pins also apply if you send all { $places }.
       *[other] Send just the { $n } missing emojis. Pins also apply if you send all { $places }.
    }
pins-none = Nothing is pinned. To keep 🍌 in spot 3 of every guess, send <code>/pin 3 🍌</code>.
pins-cleared = 📌 Unpinned. Every spot is free now.
perhaps = Is that a guess? Tap the button to submit it.
accepted = Guess submitted: { $symbols }
not-your-game = You're not in that game. Send /new to start your own.
refused-key-reused = That guess got mixed up with an earlier one and wasn't counted. Send it again.
refused-hint-out-of-order = Hints come one at a time. Take the earlier one first.
refused-not-in-room = You're not in a room. Create one or join a friend's.
refused-review-failed = I couldn't review this game. Try again later.
button-failed = That didn't work. Please try again.

## Giving up

vote = { $n } of { $needed } votes to give up.
vote-none = Nobody is voting to give up now.
vote-button = 🏳️ Give up { $votes }/{ $needed }
vote-how = Send /giveup to add your vote.
vote-named = 🏳️ <b>{ $name }</b> wants to give up.
giveup-ask = 🏳️ Give up and see the code?
giveup-yes = Give up
giveup-no = Keep playing
giveup-done = 🏳️ All right.
giveup-kept = 💪 Keep going!

## Tips in a player's first game. Of the last guess, $keep emojis are in the right spot, $move are in the wrong
## spot ($found in all), and $replace are not in the code.

guide-begin = 👉 Tap any { $n } emojis and then ✅, or just type them.
guide-none = 👉 None of these emojis is in the code. Try different ones.
guide-order = 👉 Right emojis, wrong order! Move every one of them.
guide-swap = 👉 Right emojis! Keep { $keep } in place and rearrange the other { $move }.
guide-rest = 👉 Only { $found } of these are in the code, so it must also include { $symbols }.
guide-in = 👉 Your results show that { $symbols } is in the code. Keep using it.
guide-out = 👉 Your results show that { $symbols } isn't in the code. Leave it out.
guide-keep = 👉 Try keeping { $keep } in place and replacing { $replace }.
guide-move = 👉 Try moving { $move } of them and replacing { $replace }.
guide-mix = 👉 Try keeping { $keep } in place, moving { $move } and replacing { $replace }.
guide-skipped = 👍 Tips are off.
guide-skip = Turn off tips
# Shown once in any game, after several guesses that earlier results had ruled out.
guide-stuck = 🤔 Stuck? Tap Hint, and I'll put one emoji in its spot.
