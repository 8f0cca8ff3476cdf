### The puzzle of the day.

daily-title = 📅 <b>The puzzle of { $day }:</b> one code for everybody, { $places } different emojis in order.
daily-title-big = 🎉 <b>The big one of the weekend, { $day }:</b> one code for everybody, { $places } different emojis in order.
daily-now = Your guesses are for this puzzle until you have finished it; /leave goes back to your other games.
daily-cracked =
    { $n ->
        [1] 🏆 <b>Cracked with one guess!</b>
       *[other] 🏆 <b>Cracked in { $n } guesses!</b>
    }
daily-missed = 🏁 <b>Not this time.</b> That was your last guess.
daily-better = Better than { $percent } % today.
daily-best = Nobody has done better today!
daily-kept = 🧊 You missed a day. One in seven is free, so your streak goes on.
daily-code = Your code: <tg-spoiler>{ $symbols }</tg-spoiler>
daily-next = ⏳ The next one comes { $left }, at { $time }.
daily-next-now = 📅 The next one is here: /daily.
daily-streak =
    { $n ->
        [1] 🔥 Your streak has begun: one day.
       *[other] 🔥 { $n } days in a row.
    }
daily-best-streak =
    { $n ->
        [1] Your best: one day.
       *[other] Your best: { $n } days.
    }
daily-pending = 📅 Daily puzzle: about { $change } to your rating when the day ends
daily-already = You've had today's puzzle. How it went comes in a moment.
daily-left = 📅 You left today's puzzle: your next guesses are for your other games. /daily goes on with it.
in-daily = 📅 You are in today's puzzle, and your guesses go there until you have finished it. /leave brings them to your room's game.
daily-in-group = 📅 Everybody plays the daily alone, in our private chat: { $link }
post-how = Play it in our private chat. Here I show who has finished, and nothing of the code.
post-playing =
    { $n ->
        [1] ⏳ One is playing.
       *[other] ⏳ { $n } are playing.
    }
post-yesterday =
    { $n ->
        [0] Yesterday's code: { $symbols }
        [1] Yesterday's code: { $symbols } ({ $cracked } of 1 cracked it)
       *[other] Yesterday's code: { $symbols } ({ $cracked } of { $n } cracked it)
    }
post-over = 📅 <b>The puzzle of { $day } is over.</b> The code: { $symbols }
share = Codemojex #{ $number } · { $result }
share-streak =
    { $n ->
        [1] 🔥 1 day
       *[other] 🔥 { $n } days
    }
share-not-yet = Finish today's puzzle first: /daily.
button-stats = 📊 My stats
button-reminder = ⏰ A reminder for the daily
button-play-on = ▶️ Play on

# How long until something.
in-hours = in { $hours } h
in-hours-minutes = in { $hours } h { $minutes } min
in-minutes = in { $minutes } min

# Reminders.
remind-ask = ⏰ Shall I remind you on days when you haven't played by { $time }? One message a day at most, and I stop by myself.
remind-on = ⏰ If you haven't finished the daily by { $time }, I remind you once.
remind-usual = ⏰ If you haven't finished the daily by your usual time, now { $time }, I remind you once.
remind-how =
    Another time: <code>/daily remind 20:30</code>.
    If I take your clock for another: <code>/daily clock 21:05</code>, with what it shows now.
daily-word-remind = remind, reminder
daily-word-usual = usual
daily-word-off = off
daily-word-clock = clock
remind-off = 🔕 I don't remind you of the daily.
reminder = 📅 Today's puzzle is waiting for you. It ends { $left }.
reminder-streak =
    { $n ->
        [1] 🔥 Keep your streak going: one day so far.
       *[other] 🔥 Keep your streak of { $n } days going!
    }
reminder-last = This was my last reminder, unless you play.
button-daily = ▶️ Play
button-remind-yes = 👍 Yes, please
button-remind-when = ⏰ Another time
button-remind-no = No, thanks
button-remind-usual = My usual time
button-remind-earlier = ◀ 1 h earlier
button-remind-later = 1 h later ▶
button-remind-stop = 🔕 No reminders
