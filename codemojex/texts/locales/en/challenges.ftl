### Challenges: a friend plays your code.

challenge-begins = ⚔️ <b>{ $name } has sent you a code.</b> Their result: { $result }. Can you do better? You will both be told.
challenge-waits = Finish the game you have on first. Then this code is yours.
challenge-again = Play the code now
duel-better = ⚔️ <b>You beat { $name }!</b>
duel-worse = ⚔️ <b>{ $name } was better.</b>
duel-same = ⚔️ <b>You and { $name } are even.</b>
duel-you = You: { $result }
duel-other = { $name }: { $result }
duel-cracked =
    { $n ->
        [1] one guess
       *[other] { $n } guesses
    }
duel-missed = not cracked
refused-no-such-challenge = That code isn't passed on any more. /new starts a game of your own.
refused-code-known = You've played this code, so you know it. /new has another one.
