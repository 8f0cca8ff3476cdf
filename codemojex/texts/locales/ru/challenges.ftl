### Вызовы, в которых друг разгадывает твой код, и реванши.

challenge-begins = ⚔️ <b>{ $name } бросает тебе вызов: разгадай тот же код!</b>
challenge-to-beat = Результат соперника: { $result }.
challenge-uncracked = Сопернику он не поддался. А тебе?
challenge-waits = ⚔️ Сначала закончи текущую игру, а потом нажми кнопку ниже.
challenge-again = ⚔️ Начать вызов

duel-won = ⚔️ <b>Победа! { $name } позади.</b>
duel-lost = ⚔️ <b>В этом раунде побеждает { $name }.</b>
duel-drawn = ⚔️ <b>Ничья! Ты и { $name } на равных.</b>
duel-you = Ты: { $result }
duel-other = { $name }: { $result }
score-guesses =
    { $n ->
        [one] { $n } попытка
        [few] { $n } попытки
       *[many] { $n } попыток
    }
score-hints =
    { $n ->
        [one] { $guesses } + { $n } подсказка
        [few] { $guesses } + { $n } подсказки
       *[many] { $guesses } + { $n } подсказок
    }
duel-missed = код не разгадан
duel-score = Ты <b>{ $won } : { $lost }</b> { $name }
duel-draws =
    { $n ->
        [one] { $score } ({ $n } ничья)
        [few] { $score } ({ $n } ничьи)
       *[many] { $score } ({ $n } ничьих)
    }

rematch-button = ⚔️ Реванш
rematch-with = ⚔️ Реванш: { $name }
rematch-started = ⚔️ <b>Реванш!</b> Сначала играешь ты, потом { $name } получит тот же код.
rematch-sent = ⚔️ Вызов отправлен. Когда { $name } сыграет, я сообщу итог.
rematch-offered = ⚔️ <b>{ $name } предлагает реванш!</b>
rematch-accept = ⚔️ Принять вызов
rematch-pending = ⏳ Твой прошлый вызов ещё ждёт ответа. Когда { $name } сыграет, я сообщу итог.

rivals = ⚔️ <b>Твои соперники</b>
rivals-none = Соперников пока нет. Сыграй в одиночку и отправь игру другу, чтобы бросить вызов.

refused-no-such-challenge = Этот вызов больше не действует. Начни свою игру: /new.
refused-code-known = Этот код у тебя уже был. Начни новую игру: /new.
