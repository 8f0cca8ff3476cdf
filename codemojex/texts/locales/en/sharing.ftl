### What friends are shown, and the same code for two.

share-button = 💌 Share
share-send = Send to a friend
share-picture = As a picture
share-words = In words
share-game = Codemojex, { $places } of { $keys } emojis: { $result }
share-cracked =
    { $n ->
        [1] Cracked with the first guess!
       *[other] Cracked with { $n } guesses of { $limit }.
    }
share-missed = Not cracked with { $limit } guesses.
share-challenge = ⚔️ Same code, can you do better?
share-play = Crack a code of emojis:
share-daily = 📅 Today's puzzle, the same for everybody:
offer-game = Challenge: the code I played last
offer-daily = My puzzle of the day
offer-puzzle = Today's puzzle
offer-puzzle-what = The same code for everybody
offer-accept = Play the same code
offer-play = Play
refused-nothing-to-share = That game isn't yours to share. /share alone shows your last one.
share = Codemojex #{ $number } · { $result }
share-streak = 🔥 { $n }
share-hints =
    { $n ->
        [1] (1 hint)
       *[other] ({ $n } hints)
    }
share-not-yet = Nothing to share yet. Try today's puzzle: /daily
