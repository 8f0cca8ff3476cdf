### The message that ends a game.

ended-you-won =
    { $n ->
        [1] 🏆 <b>You cracked it on your first guess!</b> Incredible!
       *[other] 🏆 <b>You cracked it in { $n } guesses!</b>
    }
ended-you-won-hinted = 🏆 <b>You cracked it in { $result }!</b>
# The reader cracked the code of a challenge, but their rival did better.
ended-you-cracked =
    { $n ->
        [one] ✅ <b>You cracked it in { $n } guess.</b>
       *[other] ✅ <b>You cracked it in { $n } guesses.</b>
    }
ended-you-cracked-hinted = ✅ <b>You cracked it in { $result }.</b>
ended-other-won = 🏆 <b>{ $winner } cracked the code!</b>
ended-gave-up = 🏳️ <b>You gave up.</b> Better luck next time!
ended-gave-up-together = 🏳️ <b>The vote to give up has passed.</b> Better luck next time!
ended-by-operator = 🛑 <b>The bot's operator ended this game.</b>
ended-clock = ⏰ <b>Time's up!</b>
ended-out-of-guesses = 🏁 <b>Out of guesses.</b> Better luck next time!
ended-out-of-guesses-together = 🏁 <b>Everyone is out of guesses.</b>
ended-moved = 🔀 <b>This game has ended.</b> Telegram turned this group into a supergroup, and another game is already in progress there.
ended-over = 🏁 <b>Game over.</b>
ended-daily = 📅 <b>The day is over, so the puzzle for { $day } has ended.</b>
ended-daily-you = 🏆 You were the first to crack it!
ended-best = Your best: { $best }/{ $most }.
ended-best-pegs = Your best: 🟢{ $exact } 🔶{ $misplaced }.
ended-rank = You finished { $rank }.
ended-code = 🔓 The code: { $symbols }
# The target: the number of guesses that a good game takes.
ended-par =
    { $n ->
        [one] ⛳ The target for this level is { $n } guess.
       *[other] ⛳ The target for this level is { $n } guesses.
    }
ended-par-matched = ⛳ The target is { $n }, and you matched it!
ended-par-beaten = ⛳ The target is { $n }, and you beat it!
ended-streak =
    { $n ->
        [one] 🔥 Daily streak: { $n } day
       *[other] 🔥 Daily streak: { $n } days
    }
ended-next = ▶️ The next round starts in a minute.
step-again = 🔁 Play again
step-todays-puzzle = 📅 Play today's puzzle
step-level-down = ⬇️ { $level } level
step-level-up = ⬆️ { $level } level
step-coach = 🧠 Review
step-solo = 👤 Play solo
step-compare = 👥 Compare every day
