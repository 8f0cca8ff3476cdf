### The coach: tips during a game, and reviews after it.

## Tips

coach-ask =
    🔎 Want a tip for your current game (level: <b>{ $level }</b>)?
    I'll count the possible codes and point out one thing your results prove.
    If you take it, you can't gain rating in this game, but a loss still counts.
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
        [1] 🔎 <b>Only one code</b> fits your results.
       *[other] 🔎 <b>{ NUMBER($n) } codes</b> fit your results.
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
    By then, only one code fit your results.
coach-lesson-almost =
    🔎 <b>You were one guess away!</b>
    After your last guess, only one code fit your results.
coach-lesson-impossible = 🔎 <b>Guess { $number } couldn't have been the code.</b>
coach-lesson-weak = 🔎 <b>You had a better option on guess { $number }.</b>
coach-lesson-consistent = 🔎 <b>Solid logic!</b> Every guess fit your earlier results.
coach-lesson-lucky = 🔎 <b>Cracked on the first guess!</b> There were { NUMBER($before) } possible codes.
coach-lesson-narrowed = 🔎 <b>You narrowed { NUMBER($before) } possible codes down to { NUMBER($after) }.</b>

## The rest of a review

coach-marks = Skill <b>{ $skill }</b>/99 · Luck <b>{ $luck }</b>/99
coach-marks-luck = Luck <b>{ $luck }</b>/99
coach-about-skill = Skill: how your guesses compare with the best possible ones.
coach-about-luck = Luck: how helpful your results happened to be. 50 is average.
coach-skill = skill { $skill }
coach-luck = luck { $luck }
coach-after-each = Possible codes before → after each guess:
coach-guess = <b>{ $number }.</b> { $symbols } { NUMBER($before) } → { NUMBER($after) }
coach-first = All opening guesses are equally good.
coach-only = This was the only possible code.
coach-hit = You picked the right one out of { NUMBER($n) } possible codes!
coach-ruled-out =
    { $n ->
        [1] { $symbols } was already ruled out.
       *[other] { $symbols } were already ruled out.
    }
coach-and = { $others } and { $last }
coach-not-there = Your earlier results ruled out { $symbol } in spot { $place }.
coach-against = It didn't fit the result of guess { $number }.
coach-fitted = It fit all your earlier results.
coach-best = { $symbols } would have been a stronger guess.

## Refusals

refused-nothing-to-review = You have no finished game to review yet. Start one with /new.
refused-not-coached-daily = No coaching during the daily puzzle! Ask me for a review when you've finished.
refused-not-coached-link = No coaching while you're playing against friends! Ask me for a review after the game.
refused-not-coached-group = In this group, I only coach after the game. An admin can change that in /settings.
refused-mode-not-coached = Coaching isn't available in this mode. Try { $modes } mode.
