### Comparing the daily puzzle with friends.

friends-button = 👥 Friends
friends-title = 👥 <b>Today's puzzle with friends</b>
friends-none = No friends here yet. Send them your link, and see who cracks each day's code in the fewest guesses.
friend-you = <b>You</b>
friend-missed = not cracked
friend-playing = still playing
friend-not-started = not played yet
friends-week = 🏅 Days won this week: { $results }
friends-received =
    { $n ->
        [1] 🤝 { $names } wants to compare results with you.
       *[other] 🤝 { $names } want to compare results with you.
    }
friends-sent = 📨 Waiting for an answer from { $names }.

## Under the reader's own result. $results is a list such as "Bo 5 · You 6 · Cy still playing".

friends-today = 👥 Friends: { $results }
friends-today-alone = 👥 You're the first of your friends to play today.
friends-tip = 💌 Share your result. Anyone who opens it can compare with you every day.

## In a reminder. $result is a score, such as "5 guesses + 1 hint".

reminder-friend-cracked = 👥 { $name } cracked today's code: { $result }. Can you do better?
reminder-friends-more =
    { $n ->
        [1] One more friend has cracked it too.
       *[other] { $n } more friends have cracked it too.
    }
reminder-friend-won = 👑 { $name } won yesterday: { $result }. Your turn!
reminder-you-won = 👑 You won yesterday. Can you do it again?

## The day's one message about friends. $outcome is one of the five phrases that follow report-finished.

report-joined = 🤝 <b>{ $name }</b> joined through your link!
report-joined-and-finished = 🤝 <b>{ $name }</b> joined, and { $outcome }.
report-finished = 📅 <b>{ $name }</b> { $outcome }.
report-beat-you = beat you { $theirs } to { $yours }
report-lost = finished behind you: { $theirs } to your { $yours }
report-tied = tied with you at { $theirs }
report-cracked = cracked today's code in { $result }
report-missed = couldn't crack today's code
report-your-turn = Your turn!
report-more-joined =
    { $n ->
        [1] One more friend joined today.
       *[other] { $n } more friends joined today.
    }
report-last = I'll pause these messages until you finish another daily puzzle or open /friends.
report-stop = 🔕 Turn these off

## Adding and removing friends.

friend-offer =
    👋 <b>{ $name }</b> invited you to today's puzzle.
    Want to compare each day? You'll see each other's name and number of guesses, never the guesses themselves.
friend-added = 🤝 You're now comparing with <b>{ $name }</b>!
friend-you-won = 🏆 <b>You beat { $name } { $yours } to { $theirs }!</b>
friend-requested = 📨 You'll see each other's results as soon as <b>{ $name }</b> agrees too.
friend-own-list-full = You've reached the limit of { $limit } friends. Remove one to make room for { $name }.
friend-other-list-full = { $name } has reached the limit of { $limit } friends. You can still invite your own!
friend-unavailable = That invitation no longer works. Ask your friend for a new link.
friends-edit = Tap a name to stop comparing. You'll no longer see each other's results, and I won't notify them.
friend-removed = <b>{ $name }</b> has been removed.
friend-link =
    💌 <b>Your link</b>
    { $link }

    Anyone who opens it can compare daily results with you, up to { $limit } friends. They see your name and number of guesses, never the guesses themselves.
friend-link-replaced = 🔄 Your earlier links no longer add friends. The friends you have are still here.
friends-button-add = 🤝 Compare with { $name }
friends-button-result = 🤝 See if you beat { $name }
friends-button-rival = 🤝 Compare every day
friends-button-invite = ➕ Invite
friends-button-edit = ✖️ Remove…
friends-button-replace = 🔄 Replace link

command-friends = Compare today's puzzle with friends
    .synonyms = friend, compare
