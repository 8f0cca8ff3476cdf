### A game from its first message to its last.

## A new game

new-title = 🔐 <b>A new code is hidden:</b> { $places } different emojis, in order.
new-room = 👥 Room { $code }: everybody in it cracks the same code.
new-guesses =
    { $n ->
        [1] You have one guess.
       *[other] You have { $n } guesses.
    }
new-minutes =
    { $n ->
        [1] The game ends in a minute.
       *[other] The game ends in { $n } minutes.
    }
new-classic = After each guess I tell you your points.
new-pegs = After each guess I tell you how many are in place, and how many belong elsewhere, but not which.
new-blind = This game is blind: I don't say a word about your guesses until it ends.
new-keyboard =
    { $n ->
       *[other] <b>Send { $places } of these { $n }, in the order you guess:</b>
    }
new-instead = 🔄 Another code, then.
new-next = ⏭ <b>Next: { $level }.</b> It begins a minute after this game.
levels = 🪜 <b>Which level?</b>
level = <b>{ $name }</b>: { $places } of { $size } emojis
new-seal =
    🔒 Sealed with <code>{ $commitment }</code>
    I can't change the code any more; /verify proves it afterwards.

## The card of a game

card-title = 🔐 <b>Crack the code</b>
card-day = 📅 <b>{ $day }</b>
card-room = 👥 <b>Room { $code }</b>
card-over = 🔓 <b>The code:</b> { $symbols }
card-minutes = ⏳ { $n } min
card-classic = { $total }/{ $most } · { $percent } %
card-pegs = { $exact } in place · { $misplaced } elsewhere
card-blind = noted
card-late = too late
card-legend-classic = An emoji in its place earns 100 points, and 20 less for each place it is off.
card-legend-pegs = 🟢 right spot · 🔶 wrong spot
card-legend-blind = This game is blind: what your guesses earned shows at its end.
card-earlier = ◀ Earlier
card-later = Later ▶

## Guesses

result-classic = { $symbols }  { $total }/{ $most } · { $percent } %
result-pegs = { $symbols }  { $exact } in place · { $misplaced } elsewhere
result-blind = { $symbols }  noted
result-crack = 🎉 <b>That's the code!</b>
result-best = best { $best }
result-best-now = ✨ best so far
result-left =
    { $n ->
        [1] one guess left
       *[other] { $n } guesses left
    }
result-none-left = no guesses left
result-late = { $symbols }  came too late: the code was already cracked, so this one doesn't count.
rank =
    { ORDINAL($n) ->
        [one] { $n }st of { $of }
        [two] { $n }nd of { $of }
        [few] { $n }rd of { $of }
       *[other] { $n }th of { $of }
    }
guess-safe =
    { $n ->
        [1] 🛟 Your guess is safe, the score follows.
       *[other] 🛟 Your guesses are safe, the scores follow.
    }

## Pins, hints, votes, buttons

composer = Your guess: { $slots }
composer-pins = 📌 { $places }
composer-pin = { $symbol } at { $position }
pins = 📌 Pinned: { $slots }
pins-rest =
    { $n ->
        [0] All places are pinned. Send any guess of { $places } emojis to send them as they are, or /unpin one.
        [1] Send the one emoji that is missing, or { $places } as always.
       *[other] Send the { $n } emojis that are missing, or { $places } as always.
    }
pins-none = Nothing is pinned. /pin 3 🍌 keeps an emoji in a place.
hint = 💡 { $symbol } ({ $name }) is in the code.
hint-cost = It costs { $cost } points of your best.
hint-cost-rating = For your rating it counts as a guess.
hint-cost-board = On the board it counts against you.
hint-left =
    { $n ->
        [0] That was your last hint in this game.
        [1] You have one more hint.
       *[other] You have { $n } more hints.
    }
hint-private = 💡 I've sent you the hint in our private chat.
hint-start-first = 💡 A hint is for you alone. Write to { $bot } once and send /start, then ask again here. It cost you nothing.
hint-start-first-nameless = 💡 A hint is for you alone. Write to me in private once and send /start, then ask again here. It cost you nothing.
vote =
    { $n ->
        [1] One vote of { $needed } to give up.
       *[other] { $n } of { $needed } votes to give up.
    }
vote-button = 🏳️ Give up { $votes }/{ $needed }
vote-how = /giveup adds yours.
vote-named = 🏳️ <b>{ $name }</b> wants to give up.
giveup-ask = 🏳️ Give up and see the code?
giveup-yes = Give up
giveup-no = Play on
giveup-done = 🏳️ All right.
giveup-kept = 💪 On it goes.
perhaps = Is that a guess? Then press it.
not-your-game = That's not your game. /new starts one.
button-failed = That didn't work. Please try again.
accepted = { $symbols } is on its way.

## The end

ended-you-won =
    { $n ->
        [1] 🏆 <b>Cracked with your very first guess!</b> I'm speechless.
       *[other] 🏆 <b>You cracked it in { $n } guesses!</b>
    }
ended-other-won = 🏁 <b>{ $winner } cracked the code!</b>
ended-gave-up = 🏳️ <b>You gave up.</b> This one goes to me!
ended-gave-up-together = 🏳️ <b>The game was given up.</b> This one goes to me!
ended-clock = ⏰ <b>Time's up!</b>
ended-out-of-guesses = 🏁 <b>That was your last guess.</b>
ended-out-of-guesses-together = 🏁 <b>All guesses are used up.</b>
ended-moved = 🔀 <b>This chat and another became one.</b> The other one's game goes on, this one is over.
ended-over = 🏁 <b>The game is over.</b>
ended-daily = 📅 <b>The puzzle of { $day } is over.</b>
ended-daily-first = { $winner } cracked it first.
ended-daily-you = 🏆 Nobody cracked it before you!
ended-best = Your best: { $best }/{ $most }.
ended-best-pegs = Your best: { $exact } in place, { $misplaced } elsewhere.
ended-rank = You were { $rank }.
ended-code = 🔓 The code: { $symbols }
ended-proof =
    /verify checks that the code never changed.
    It was sealed together with a random number:
    <code>{ $nonce }</code>
ended-next = ▶️ The next round begins in a minute.

## The first game, led by the hand

guide-begin = 💡 Begin with any { $n }: the answer says how many are right.
guide-none = 💡 None of these is in the code: leave them all out.
guide-order = 💡 All of these are in the code, and each belongs elsewhere: change their order.
guide-swap =
    { $n ->
        [1] 💡 All of these are in the code, and one is in the right place: keep one where it is and swap the others.
       *[other] 💡 All of these are in the code, and { $n } are in the right place: keep { $n } where they are and swap the others.
    }
guide-rest = 💡 So few of these are in the code that { $symbols } must be: bring them in.
guide-in = 💡 Your answers together leave no doubt that { $symbols } is in the code: keep it.
guide-out = 💡 Your answers together leave no doubt that { $symbols } isn't in the code: leave it out.
guide-keep =
    { $n ->
        [1] 💡 One is in the right place, so keep one where it is and change the others.
       *[other] 💡 { $n } are in the right place, so keep { $n } where they are and change the others.
    }
guide-move =
    { $n ->
        [1] 💡 One is in the code but belongs elsewhere, so try one of them in another place.
       *[other] 💡 { $n } are in the code but belong elsewhere, so keep { $n } and give them other places.
    }
guide-skipped = 👍 No more tips.
guide-skip = Skip the tips

## What to do next

step-again = 🔁 Again
step-level-up = ⬆️ One level up
step-coach = 💡 What could I have known?
step-top = 🏆 The best
