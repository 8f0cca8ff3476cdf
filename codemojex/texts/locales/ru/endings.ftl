### Сообщение о конце игры.

# The [1] variant is quoted by the example test in both releases' documentation; see tests/compat.
ended-you-won =
    { $n ->
        [1] 🏆 <b>Код взломан с первой же попытки!</b> Невероятно!
        [one] 🏆 <b>Победа! Код разгадан за { $n } попытку!</b>
        [few] 🏆 <b>Победа! Код разгадан за { $n } попытки!</b>
       *[many] 🏆 <b>Победа! Код разгадан за { $n } попыток!</b>
    }
ended-other-won = 🏆 <b>Код разгадан! Побеждает { $winner }.</b>
ended-gave-up = 🏳️ <b>Сдаёмся.</b> В следующий раз получится!
ended-gave-up-together = 🏳️ <b>Вы сдались.</b> В следующий раз получится!
ended-clock = ⏰ <b>Время вышло!</b>
ended-out-of-guesses = 🏁 <b>Попытки закончились.</b> В следующий раз получится!
ended-out-of-guesses-together = 🏁 <b>Попытки закончились у всех.</b>
ended-moved = 🔀 <b>Эта игра окончена.</b> Группа стала супергруппой, и в ней уже идёт другая игра.
ended-over = 🏁 <b>Игра окончена.</b>
ended-daily = 📅 <b>Загадка дня за { $day } завершена.</b>
ended-daily-first = Первое место: { $winner }.
ended-daily-you = 🏆 Первое место – у тебя!
ended-best = Твой лучший результат: { $best }/{ $most }.
ended-best-pegs = Твой лучший результат: 🟢{ $exact } 🔶{ $misplaced }.
ended-rank = У тебя { $rank }.
ended-code = 🔓 Код: { $symbols }
ended-rating = Рейтинг: <b>{ $rating }</b> (без изменений)
ended-rating-up = 📈 Рейтинг: <b>{ $rating }</b> (+{ $change })
ended-rating-down = 📉 Рейтинг: <b>{ $rating }</b> (−{ $change })
ended-rating-how = Чтобы он рос, трать меньше попыток и подсказок.
ended-next = ▶️ Следующий раунд начнётся через минуту.
step-again = 🔁 Играть ещё
step-level-down = ⬇️ { $level }
step-level-up = ⬆️ { $level }
step-coach = 🧠 Разбор игры
step-top = 🏆 Таблица лидеров
