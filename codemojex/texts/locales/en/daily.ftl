### The daily puzzle.

daily-title = 📅 <b>Daily puzzle, { $day }</b> · { $places } emojis, same code for everyone
daily-title-big = 🌶️ <b>Weekend puzzle, { $day }</b> · { $places } emojis, same code for everyone
daily-now = Want to finish later? Send /leave.
daily-cracked =
    { $n ->
        [1] 🏆 <b>Cracked on the first guess!</b>
       *[other] 🏆 <b>Cracked in { $n } guesses!</b>
    }
daily-cracked-hinted = 🏆 <b>Cracked in { $result }!</b>
daily-missed = 🏁 <b>Out of guesses.</b> Better luck with the next puzzle!
daily-code = The code was <tg-spoiler>{ $symbols }</tg-spoiler>
daily-first = 🥇 You're the first to finish today!
# The chart of all players' results. A bar is drawn before each of its rows.
daily-chart = 🌍 All { NUMBER($n) } players so far:
daily-chart-range = { $least }–{ $n } guesses · { $percent }%
daily-chart-missed = not cracked · { $percent }%
daily-chart-you = <b>{ $label }</b> ← you
daily-kept = 🧊 Streak saved! You can skip one day a week.
daily-weeks =
    { $n ->
        [1] 🎉 That's a full week!
       *[other] 🎉 That's { $n } full weeks!
    }
daily-calendar = 🗓 Your days, a week per row:
daily-next = ⏳ Next puzzle: { $left }.
daily-next-now = 📅 A new puzzle is ready: /daily
daily-streak =
    { $n ->
        [0] 🔥 No streak right now.
        [1] 🔥 Day 1 of your streak!
       *[other] 🔥 { $n }-day streak!
    }
daily-best-streak =
    { $n ->
        [1] Your best is 1 day.
       *[other] Your best is { $n } days.
    }
daily-already = You've finished today's puzzle. Your result is on its way.
daily-left = 📅 Daily puzzle paused. You can come back to it until it closes.
daily-left-for-good = 📅 You've left the puzzle for { $day }. That day is over, so you can't go back to it.
in-daily = 📅 You're still playing the daily puzzle. Finish it first, or send /leave to switch to your room's game now.
daily-in-group = 📅 No spoilers here! Play the daily puzzle in a private chat with me: { $link }
daily-remind-in-private = 🔔 Reminders are personal. Set yours in a private chat with me: { $link }
button-daily = ▶️ Play
button-in-chat = 💬 Play in chat
button-daily-in-chat = 💬 Daily in chat
button-resume-daily = 📅 Resume the daily puzzle
button-play-on = 🎲 Practice
button-today = 📅 Today's puzzle

## A group's daily post.

post-rules = Solve it in private, spoiler-free. The fewest guesses win the day, and the most days win the week.
# These ask for the player's consent, so each must say that the button lists their results every day.
post-how = Tap Play to join the contest: your results show up here every day.
post-how-app = Tap Play or Open app to join the contest: your results show up here every day.
post-next = Tap Play to solve today's puzzle and join the contest: your results show up here every day.
post-join = 🏅 Join, play later
post-playing =
    { $n ->
        [1] ⏳ 1 player is still guessing.
       *[other] ⏳ { $n } players are still guessing.
    }
post-yesterday =
    { $n ->
        [0] Yesterday's code: { $symbols }
       *[other] Yesterday's code: { $symbols } ({ $cracked } of { $n } cracked it)
    }
post-over =
    📅 <b>The daily puzzle for { $day } has ended.</b>
    The code was { $symbols }

## The time left until an event.

in-hours = in { $hours } h
in-hours-minutes = in { $hours } h { $minutes } min
in-minutes = in { $minutes } min
