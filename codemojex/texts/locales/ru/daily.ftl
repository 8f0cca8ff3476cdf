### Загадка дня.

daily-title = 📅 <b>Загадка дня, { $day }</b> · { $places } эмодзи, один код на всех
daily-title-big = 🎉 <b>Загадка выходного дня, { $day }</b> · { $places } эмодзи, один код на всех
daily-now = Хочешь доиграть позже? Отправь /leave.
daily-cracked =
    { $n ->
        [1] 🏆 <b>Код разгадан с первой попытки!</b>
        [one] 🏆 <b>Код разгадан за { $n } попытку!</b>
        [few] 🏆 <b>Код разгадан за { $n } попытки!</b>
       *[many] 🏆 <b>Код разгадан за { $n } попыток!</b>
    }
daily-cracked-hinted = 🏆 <b>Код разгадан: { $result }!</b>
daily-missed = 🏁 <b>Попытки закончились.</b> Завтра повезёт!
daily-code = Был загадан код <tg-spoiler>{ $symbols }</tg-spoiler>
daily-first = 🥇 Твой результат сегодня самый первый!
daily-chart = 🌍 Все игроки, пока их { NUMBER($n) }:
daily-chart-range =
    { $n ->
        [one] { $least }–{ $n } попытка · { $percent }%
        [few] { $least }–{ $n } попытки · { $percent }%
       *[many] { $least }–{ $n } попыток · { $percent }%
    }
daily-chart-missed = не разгадали · { $percent }%
daily-chart-you = <b>{ $label }</b> ← ты
daily-kept = 🧊 Серия сохранена! Один день в неделю можно пропустить.
daily-weeks =
    { $n ->
        [1] 🎉 Целая неделя!
        [one] 🎉 Уже { $n } неделя!
        [few] 🎉 Уже { $n } недели!
       *[many] 🎉 Уже { $n } недель!
    }
daily-calendar = 🗓 Твои дни, по неделе в строке:
daily-next = ⏳ Следующая загадка { $left }.
daily-next-now = 📅 Новая загадка уже ждёт: /daily
daily-streak =
    { $n ->
        [0] 🔥 Сейчас серии нет.
        [1] 🔥 Первый день серии!
        [one] 🔥 { $n } день подряд.
        [few] 🔥 { $n } дня подряд.
       *[many] 🔥 { $n } дней подряд.
    }
daily-best-streak =
    { $n ->
        [one] Твой рекорд: { $n } день.
        [few] Твой рекорд: { $n } дня.
       *[many] Твой рекорд: { $n } дней.
    }
daily-already = Загадка дня уже пройдена. Сейчас покажу результат.
daily-left = 📅 Загадка дня на паузе. Её можно доиграть до конца дня.
in-daily = 📅 Ты ещё решаешь загадку дня. Доиграй её или отправь /leave, чтобы сразу перейти к игре в комнате.
daily-in-group = 📅 Без спойлеров! Загадку дня решают в личном чате со мной: { $link }
button-daily = ▶️ Играть
button-in-chat = 💬 Играть в чате
button-daily-in-chat = 💬 Загадка в чате
button-resume-daily = 📅 Продолжить загадку дня
button-play-on = 🎲 Тренировка
button-today = 📅 Сегодняшняя загадка

## Загадка дня в группе.

post-how = Нажми «Играть» и разгадай код в личном чате. Результат появится здесь, без спойлеров.
post-playing =
    { $n ->
        [one] ⏳ Ещё играет { $n } человек.
        [few] ⏳ Ещё играют { $n } человека.
       *[many] ⏳ Ещё играют { $n } человек.
    }
post-yesterday =
    { $n ->
        [0] Вчерашний код: { $symbols }
       *[many] Вчерашний код: { $symbols } (разгадали { $cracked } из { $n })
    }
post-over =
    📅 <b>Загадка дня за { $day } завершена.</b>
    Был загадан код { $symbols }

## Сколько осталось.

in-hours = через { $hours } ч
in-hours-minutes = через { $hours } ч { $minutes } мин
in-minutes = через { $minutes } мин
