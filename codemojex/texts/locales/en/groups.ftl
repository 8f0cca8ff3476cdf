# Replaces a group's board when it is sent again further down. It may stay pinned.
board-moved = ⬇️ The board is now further down the chat. Tap /board to see it.

## The weekly contest.

contest-join = 🏅 Join the contest
# Shown in a dialog, which holds 200 characters.
contest-joined = 🏅 You're in! Each day this group sees your name and how many guesses and hints you used, wherever you play. A hint counts as a guess. To stop, send <code>/daily leave</code>.
contest-day-won =
    { $n ->
        [1] 👑 <b>{ $names }</b> won yesterday with { $score }.
       *[other] 👑 <b>{ $names }</b> won yesterday with { $score }.
    }
contest-day-won-on =
    { $n ->
        [1] 👑 <b>{ $names }</b> won on { $day } with { $score }.
       *[other] 👑 <b>{ $names }</b> won on { $day } with { $score }.
    }
contest-with-hints = { $score }, counting hints
contest-week-won =
    { $n ->
        [1] 🏆 Last week's champion: <b>{ $names }</b>, with { $wins }!
       *[other] 🏆 Last week's champions: <b>{ $names }</b>, with { $wins } each!
    }
contest-streak =
    { $n ->
        [one] 🔥 Group streak: { $n } day
       *[other] 🔥 Group streak: { $n } days
    }
contest-more = { $names } and { NUMBER($n) } more
contest-paused = 💤 It's been a quiet week, so I'm pausing these posts until someone plays or sends /daily.
contest-title = 🏅 <b>Daily puzzle contest · this week</b>
contest-no-wins = No wins yet: each day counts once it's over. Today's puzzle: /daily
contest-no-races = 🏁 Want to race each other right now? Send /new.
contest-standing =
    { $n ->
        [1] 📊 { $group }: you're the first to finish.
       *[other] 📊 { $group }: you're { $rank } so far.
    }
contest-your-group = Your group
contest-listed = 👥 Your result is shared with { $groups }.
# $is_listed is 1 if contest-listed has just named the same groups.
contest-first-result =
    { $is_listed ->
        [1] 🏅 You've joined the contest there.
       *[0] 🏅 You've joined the contest in { $groups }.
    } Your result counts every day, wherever you play. To leave, tap My groups.
contest-lapsing = ⏳ Still in { $groups }? Tap Play on the daily post there to stay in the contest.
contest-left-out = 🏅 You're not in the group's contest. To join, go back to the group and tap Play on its daily post.
contest-posted = 📅 Today's puzzle is posted here. Tap Play on it.
contest-groups = 👥 My groups
contest-menu = 👥 These groups list your daily results or wins. If you leave a contest, you lose your wins in it, but stay in the group.
contest-leave = Leave contest: { $group }
contest-left = You've left the contest. The group no longer sees your results.
contest-not-member = You're not in this group's contest.
contest-none = You're not in any group's contest. To join one, send /daily in the group.
contest-lapsed = 👥 I haven't seen you in <b>{ $group }</b> for 30 days, so I've stopped sharing your results there. To come back, tap Play on its daily post.
contest-offer-play = 📅 No spoilers here! Solve today's puzzle in private. { post-how }
    .button = { button-daily }
contest-offer-join = 🏅 Join this group's contest, and your daily result is listed here every day, wherever you play.
    .button = { contest-join }
contest-offer-leave = If you leave this group's contest, it stops listing you and you lose your wins in it.
    .button = Leave the contest
contest-offer-schedule = 📅 An admin can choose when I post the daily puzzle here, or turn the posts off.
    .button = ⚙️ Daily post
