### Results to share with friends. They never show a symbol of the code.

share-button = 💌 Share
share-send = 📤 Send to a friend
share-marks = 🟢 Emojis
share-picture = 🖼 Picture
share-words = 📝 Words
share-not-yet = Nothing to share yet. Try today's puzzle: /daily
refused-nothing-to-share = I can only share games you've finished. Send /share for your latest result.

## The first line of a result: Codemojex #335 · 4/10 + 1 hint · 🔥 3 days

share-daily-title = Codemojex #{ $number }
share-group = group game
share-streak =
    { $n ->
        [1] 🔥 1 day
       *[other] 🔥 { $n } days
    }

## The result in words.

share-cracked =
    { $n ->
        [1] I cracked it on the first guess!
       *[other] I cracked it in { $n } guesses!
    }
share-cracked-hinted = I cracked it in { $result }!
share-missed = This one beat me!
share-group-first = I cracked it for our group on guess #{ $n }!
share-group-cracked = Our group cracked it on guess #{ $n }!
share-group-missed = This one beat our whole group!

## The line above the link.

share-challenge = ⚔️ Try the same code. Can you beat me?
share-challenge-lost = ⚔️ Try the same code. Can you crack it?
share-play = Can you crack an emoji code?
share-daily-compare = 📅 Can you beat me? Play today's emoji code and let's compare.
share-daily-lost = 📅 Today's emoji code beat me. Can you crack it?
share-daily-past = 📅 There's a new emoji code every day. Play and let's compare.
share-daily = 📅 Can you crack today's emoji code?

## Inline mode.

offer-game = Challenge a friend with your last code
offer-daily = Share your daily result
offer-puzzle = Invite a friend to the daily puzzle
offer-puzzle-what = A new code every day, the same for everyone
offer-accept = Accept challenge
offer-play = Play
