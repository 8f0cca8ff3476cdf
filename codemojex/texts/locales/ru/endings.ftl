### Сообщение о конце игры.

# The [1] variant is quoted by an example test in docs/testing.md.
ended-you-won =
    { $n ->
        [1] 🏆 <b>Код взломан с первой же попытки!</b> Невероятно!
        [one] 🏆 <b>Победа! Код разгадан за { $n } попытку!</b>
        [few] 🏆 <b>Победа! Код разгадан за { $n } попытки!</b>
       *[many] 🏆 <b>Победа! Код разгадан за { $n } попыток!</b>
    }
ended-you-won-hinted = 🏆 <b>Победа! Код разгадан: { $result }!</b>
ended-you-cracked =
    { $n ->
        [one] ✅ <b>Код разгадан за { $n } попытку.</b>
        [few] ✅ <b>Код разгадан за { $n } попытки.</b>
       *[many] ✅ <b>Код разгадан за { $n } попыток.</b>
    }
ended-you-cracked-hinted = ✅ <b>Код разгадан: { $result }.</b>
ended-other-won = 🏆 <b>Код разгадан! Побеждает { $winner }.</b>
ended-gave-up = 🏳️ <b>Сдаёмся.</b> В следующий раз получится!
ended-gave-up-together = 🏳️ <b>Большинство решило сдаться.</b> В следующий раз получится!
ended-by-operator = 🛑 <b>Эту игру завершил администратор бота.</b>
ended-clock = ⏰ <b>Время вышло!</b>
ended-out-of-guesses = 🏁 <b>Попытки закончились.</b> В следующий раз получится!
ended-out-of-guesses-together = 🏁 <b>Попытки закончились у всех.</b>
ended-moved = 🔀 <b>Эта игра окончена.</b> Группа стала супергруппой, и в ней уже идёт другая игра.
ended-over = 🏁 <b>Игра окончена.</b>
ended-daily = 📅 <b>День закончился, и загадка за { $day } закрыта.</b>
ended-daily-you = 🏆 Первое место – у тебя!
ended-best = Твой лучший результат: { $best }/{ $most }.
ended-best-pegs = Твой лучший результат: 🟢{ $exact } 🔶{ $misplaced }.
ended-rank = У тебя { $rank }.
ended-code = 🔓 Код: { $symbols }
ended-par =
    { $n ->
        [one] ⛳ Цель на этом уровне: { $n } попытка.
        [few] ⛳ Цель на этом уровне: { $n } попытки.
       *[many] ⛳ Цель на этом уровне: { $n } попыток.
    }
ended-par-matched = ⛳ Цель: { $n }. У тебя ровно столько!
ended-par-beaten = ⛳ Цель: { $n }. У тебя лучше!
ended-streak =
    { $n ->
        [one] 🔥 Серия в загадке дня: { $n } день
        [few] 🔥 Серия в загадке дня: { $n } дня
       *[many] 🔥 Серия в загадке дня: { $n } дней
    }
ended-next = ▶️ Следующий раунд начнётся через минуту.
step-again = 🔁 Играть ещё
step-todays-puzzle = 📅 Сыграть загадку дня
step-level-down = ⬇️ { $level }
step-level-up = ⬆️ { $level }
step-coach = 🧠 Разбор игры
step-solo = 👤 Одиночная игра
step-compare = 👥 Сравнивать каждый день
