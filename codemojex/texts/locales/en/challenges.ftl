### Challenges, in which a friend plays your code, and rematches.

challenge-begins = ⚔️ <b>{ $name } challenges you to crack the same code!</b>
challenge-to-beat = Result to beat: { $result }.
challenge-uncracked = They couldn't crack it. Can you?
challenge-waits = ⚔️ Finish your current game first, then tap the button below.
challenge-again = ⚔️ Start challenge

duel-won = ⚔️ <b>You beat { $name }!</b>
duel-lost = ⚔️ <b>{ $name } wins this round.</b>
duel-drawn = ⚔️ <b>You tied with { $name }!</b>
duel-you = You: { $result }
duel-other = { $name }: { $result }
# Every score in the game is written with these two messages.
score-guesses =
    { $n ->
        [one] { $n } guess
       *[other] { $n } guesses
    }
score-hints =
    { $n ->
        [one] { $guesses } + { $n } hint
       *[other] { $guesses } + { $n } hints
    }
duel-missed = not cracked
duel-score = You <b>{ $won } – { $lost }</b> { $name }
duel-draws =
    { $n ->
        [one] { $score } ({ $n } tie)
       *[other] { $score } ({ $n } ties)
    }

rematch-button = ⚔️ Rematch
rematch-with = ⚔️ Rematch: { $name }
rematch-started = ⚔️ <b>Rematch!</b> You go first, then { $name } gets the same code.
rematch-sent = ⚔️ Challenge sent to { $name }. I'll let you know who wins.
rematch-offered = ⚔️ <b>{ $name } wants a rematch!</b>
rematch-accept = ⚔️ Accept challenge
rematch-pending = ⏳ { $name } hasn't played your last challenge yet. I'll let you know how it goes.

rivals = ⚔️ <b>Your rivals</b>
rivals-none = No rivals yet. Finish a solo game and send it to a friend to start a challenge.

refused-no-such-challenge = That challenge is no longer available. Send /new to start your own game.
refused-code-known = You've already played this code. Send /new for a fresh one.
