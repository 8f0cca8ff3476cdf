### The coach: tips during a game, and reviews after it.

## Tips

coach-ask =
    🔎 Want a tip for your current game (level: <b>{ $level }</b>)?
    I'll count the possible codes and point out one thing your results prove.
    If this game is rated, a tip means it can't raise your rating.
coach-yes = Get a tip
coach-no = No, thanks
coach-declined = 💪 You've got this!
coach-counting = 🔎 Let me think…
coach-private = 🔎 I'll message you privately.
coach-start-first = 🔎 I coach in private. Open a chat with me and send /start, then ask again.
coach-waits = 🔎 Make a guess first, so I have something to work with.
coach-fails = 🔎 Sorry, something went wrong. Please ask again.
coach-left =
    { $n ->
        [1] 🔎 <b>Only one code</b> is still possible.
       *[other] 🔎 <b>{ NUMBER($n) } codes</b> are still possible.
    }
coach-in = { $symbol } must be in the code.
coach-out = { $symbol } can't be in the code.
coach-some =
    { $n ->
        [1] Exactly one of { $symbols } is in the code.
       *[other] Exactly { $n } of { $symbols } are in the code.
    }
coach-placed = { $symbol } must be in spot { $place }.
coach-unplaced = { $symbol } can't be in spot { $place }.
coach-nothing = I have no tip yet. Try another guess.

## The lesson that opens a review

coach-lesson-solvable =
    🔎 <b>You could have cracked it on guess { $number }.</b>
    By then, only one code was possible.
coach-lesson-sooner =
    🔎 <b>You got there!</b>
    Guess { $number } could have won it: by then, only one code was possible.
coach-lesson-won =
    🔎 <b>You got there!</b>
    A tip for next time: guess { $number } couldn't have been the code.
coach-lesson-almost =
    🔎 <b>You were one guess away!</b>
    After your last guess, only one code was possible.
coach-lesson-impossible = 🔎 <b>Guess { $number } couldn't have been the code.</b>
coach-lesson-consistent = 🔎 <b>Solid logic!</b> Every guess fit your earlier results.
coach-lesson-progress = 🔎 <b>Well played!</b> Every guess brought you closer.
coach-lesson-lucky = 🔎 <b>Cracked on the first guess!</b> There were { NUMBER($before) } possible codes.
coach-lesson-narrowed = 🔎 <b>You narrowed { NUMBER($before) } possible codes down to { NUMBER($after) }.</b>

## The rest of a review

coach-after-each = Possible codes before → after each guess:
coach-guess = <b>{ $number }.</b> { $symbols } { NUMBER($before) } → { NUMBER($after) }
coach-guess-cracked = <b>{ $number }.</b> { $symbols } 🎉
coach-hint = 💡 Before this guess, a hint showed { $symbol } in spot { $place }.
coach-hint-symbol = 💡 Before this guess, a hint showed that { $symbol } was in the code.
coach-hint-after = 💡 After this guess, a hint showed { $symbol } in spot { $place }.
coach-hint-symbol-after = 💡 After this guess, a hint showed that { $symbol } was in the code.
coach-first = All opening guesses are equally good.
coach-only = This was the only possible code.
coach-hit = You picked the right one out of { NUMBER($n) } possible codes!
coach-ruled-out =
    { $n ->
        [1] You already knew that { $symbols } wasn't in the code.
       *[other] You already knew that { $symbols } weren't in the code.
    }
coach-and = { $others } and { $last }
coach-not-there = You already knew that { $symbol } wasn't in spot { $place }.
coach-against = It didn't fit the result of guess { $number }.
coach-against-hint = The guess didn't fit the hint about { $symbol }.
coach-fitted = It fit everything you knew.
coach-useful = It was still a useful test.
coach-best = { $symbols } was a stronger guess, and it fit every result so far.
coach-best-only = Only { $symbols } still fit.
# $symbols is a guess that could not be the code. It leaves $n possible codes on average.
coach-probe =
    { $n ->
        [1] { $symbols } couldn't win, but it was a better test: its result would usually leave just one code.
       *[other] { $symbols } couldn't win, but it was a better test: its result would leave only about { NUMBER($n) } codes.
    }

## Refusals

refused-nothing-to-review = You have no finished game to review yet. Start one with /new.
refused-not-coached-daily = No coaching during the daily puzzle! Ask me for a review when you've finished.
refused-not-coached-link = No coaching while you're playing against friends! Ask me for a review after the game.
refused-not-coached-group = In this group, I only coach after the game. An admin can change that in /settings.
refused-mode-not-coached = Coaching isn't available in this mode. Try { $modes } mode.
