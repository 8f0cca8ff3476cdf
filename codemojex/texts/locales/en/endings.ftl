### The message that ends a game.

ended-you-won =
    { $n ->
        [1] 🏆 <b>You cracked it on your first guess!</b> Incredible!
       *[other] 🏆 <b>You cracked it in { $n } guesses!</b>
    }
ended-other-won = 🏆 <b>{ $winner } cracked the code!</b>
ended-gave-up = 🏳️ <b>You gave up.</b> Better luck next time!
ended-gave-up-together = 🏳️ <b>You all gave up.</b> Better luck next time!
ended-clock = ⏰ <b>Time's up!</b>
ended-out-of-guesses = 🏁 <b>Out of guesses.</b> Better luck next time!
ended-out-of-guesses-together = 🏁 <b>Everyone is out of guesses.</b>
ended-moved = 🔀 <b>This game has ended.</b> Telegram turned this group into a supergroup, and another game is already in progress there.
ended-over = 🏁 <b>Game over.</b>
ended-daily = 📅 <b>The daily puzzle for { $day } has ended.</b>
ended-daily-first = { $winner } cracked it first.
ended-daily-you = 🏆 You were the first to crack it!
ended-best = Your best: { $best }/{ $most }.
ended-best-pegs = Your best: 🟢{ $exact } 🔶{ $misplaced }.
ended-rank = You finished { $rank }.
ended-code = 🔓 The code: { $symbols }
ended-rating = Rating: <b>{ $rating }</b> (no change)
ended-rating-up = 📈 Rating: <b>{ $rating }</b> (+{ $change })
ended-rating-down = 📉 Rating: <b>{ $rating }</b> (−{ $change })
ended-rating-how = Use fewer guesses and hints to raise it.
ended-next = ▶️ The next round starts in a minute.
step-again = 🔁 Play again
step-level-down = ⬇️ { $level } level
step-level-up = ⬆️ { $level } level
step-coach = 🧠 Review my game
step-top = 🏆 Leaderboard
