### Ответы на неверные попытки и команды.

-free = Попытка не потрачена.

## Попытки

refused-not-six = Нужно { $places } эмодзи, а у тебя { $count }. { -free }
refused-empty = Чтобы сделать попытку, выбери { $places } эмодзи из этой игры.
refused-not-a-name =
    { $n ->
        [1] Я не знаю эмодзи «{ $names }». { -free }
       *[many] Я не знаю таких эмодзи: «{ $names }». { -free }
    }
refused-too-long = Слишком длинно для попытки. Пришли просто { $places } эмодзи.
refused-unknown = В этой игре нет { refused-unknown-place }. { -free }
refused-unknown-many = В этой игре нет { $emojis }. { -free }
refused-unknown-place = { $shown } (место { $position })
refused-repeated = Эмодзи не должны повторяться, а { $symbol } стоит на местах { $first } и { $position }. { -free }
refused-forwarded = ↪️ Пересланные сообщения не считаются. Напиши свою попытку.
refused-no-game = Сейчас нет игры. Начни новую: /new.
refused-daily-paused = 📅 Загадка дня ещё не доиграна.
refused-game-over = Эта игра уже закончилась. Начни новую: /new.
refused-out-of-guesses =
    { $n ->
        [one] В этой игре у тебя была { $n } попытка, больше не осталось.
        [few] Все { $n } попытки в этой игре уже использованы.
       *[many] Все { $n } попыток в этой игре уже использованы.
    }
refused-already-tried = Этот вариант уже был, под номером { $number }. { -free }
refused-already-tried-points = Этот вариант уже был: { $total } очков. { -free }
refused-already-tried-pegs = Этот вариант уже был: { $exact } на месте, { $misplaced } на другом месте. { -free }
refused-too-fast =
    { $n ->
        [1] Не так быстро! Можно делать одну попытку в секунду. Эта не засчитана, пришли её ещё раз.
        [one] Не так быстро! Можно делать { $n } попытку в секунду. Эта не засчитана, пришли её ещё раз.
        [few] Не так быстро! Можно делать { $n } попытки в секунду. Эта не засчитана, пришли её ещё раз.
       *[many] Не так быстро! Можно делать { $n } попыток в секунду. Эта не засчитана, пришли её ещё раз.
    }
refused-too-slow =
    { $n ->
        [1] Не так быстро! Можно делать одну попытку в секунду. Эта не засчитана, пришли её ещё раз.
        [one] Не так быстро! Можно делать одну попытку в { $n } секунду. Эта не засчитана, пришли её ещё раз.
        [few] Не так быстро! Можно делать одну попытку в { $n } секунды. Эта не засчитана, пришли её ещё раз.
       *[many] Не так быстро! Можно делать одну попытку в { $n } секунд. Эта не засчитана, пришли её ещё раз.
    }
refused-already-solved = Эта загадка уже разгадана. Новая появляется каждый день!
refused-day-over = День закончился, и загадка за { $day } закрыта. Сыграй в сегодняшнюю: /daily.
refused-stale-draft = Эта попытка уже отправлена. Нажимай кнопки на последнем поле.

## Доступ

refused-banned = Тебе закрыт доступ к игре. Скачать или удалить свои данные можно через /privacy.
refused-too-much = Не так быстро! Подожди немного и попробуй снова.
refused-forgotten = У меня нет твоих данных. Чтобы начать игру, отправь /new или /daily.
refused-not-a-player = Чтобы играть, пиши от своего имени.
refused-admins-only = Настройки группы могут менять только администраторы.
refused-opened-by-admins = В этой группе игры начинают только администраторы.
refused-room-not-yours = Это может сделать только тот, кто в комнате дольше всех.

## Начало и конец игры

refused-game-running = Игра уже идёт. Показать поле – /board, сдаться – /giveup.
refused-game-running-alone = У тебя уже идёт игра. Продолжить её или сдаться и начать новую?
refused-game-running-here = Игра уже идёт. Начать твою, когда эта закончится?
button-instead = Сдаться и начать новую
button-next = ⏭ Сыграть следующей
refused-nothing-to-give-up = Сейчас нет игры. Начни новую: /new.
refused-not-yours-to-give-up = Сначала сделай попытку, тогда сможешь проголосовать за конец игры.
refused-daily-not-given-up = В загадке дня нельзя сдаться, но можно выйти из неё и сыграть в другую игру: /leave.
refused-vote-counted = Твой голос уже учтён. Голосов пока { $n }, а нужно { $needed }.
refused-bad-option =
    Я не знаю вариант «{ $option }». Попробуй так: <code>/new сложный метки животные 15</code>.
    Уровень: { $levels }
    Режим: { $modes }
    Тема: { $themes }
    Время: от { $least } до { $most } минут
refused-one-level = Выбери один уровень: { $first } или { $option }?
refused-one-mode = Выбери один режим: { $first } или { $option }?
refused-one-theme = Выбери одну тему: { $first } или { $option }?
refused-one-clock = Выбери одно время: { $first } или { $option } мин?
refused-bad-minutes = Время «{ $option }» не подходит. Выбери от { $least } до { $most } минут, например <code>/new 15</code>.

## Подсказки и закрепление

refused-hint-just-given = Подсказка уже у тебя. Если нужна другая, подожди немного и нажми ещё раз.
refused-topic-unknown = Эта кнопка слишком старая, и я не вижу, в какой она теме. Отправь сюда { $command }.
refused-no-hints-left =
    { $n ->
        [2] Обе подсказки в этой игре уже использованы.
        [one] В этой игре была { $n } подсказка, больше не осталось.
        [few] Все { $n } подсказки в этой игре уже использованы.
       *[many] Все { $n } подсказок в этой игре уже использованы.
    }
refused-not-filling =
    { $n ->
        [0] Закреплены все места. Пришли любые { $places } эмодзи из этой игры, чтобы отправить закреплённые, или открепи их: /unpin.
        [1] Пришли одно эмодзи для свободного места или сразу все { $places }. Сейчас их { $count }. { -free }
       *[many] Пришли { $n } эмодзи для свободных мест или сразу все { $places }. Сейчас их { $count }. { -free }
    }
refused-bad-position = Места «{ $position }» в коде нет. Выбери от 1 до { $places }, например <code>/pin 3 🍌</code>.
refused-not-one-symbol = Закрепляй по одному эмодзи, например <code>/pin 3 🍌</code>. Сейчас их { $count }.
refused-not-on-keyboard = В этой игре нет { $shown }.
refused-pin-taken = { $symbol } уже закреплено на месте { $position }. Сначала отправь <code>/unpin { $position }</code>.

## Другие команды

refused-unknown-argument = Я не понимаю «{ $argument }». Отправь просто { $command }.
refused-other-argument = Я не понимаю «{ $argument }». После { $command } можно добавить: { $known }.
refused-no-such-room = Не могу найти комнату «{ $code }». Уточни код комнаты у друга.
refused-no-code = В какую комнату? Добавь код комнаты от друга, например <code>/join K7XM2P</code>.
refused-not-a-setting = Я не знаю такой настройки или значения. Все варианты – в /settings.
refused-words = { $others } или { $last }
refused-other = Сейчас так нельзя. Загляни в /help.

## Ошибки в коде, заданном в командной строке

secret-not-six = на этом уровне в коде должно быть { $places } разных эмодзи, а указано { $count }.
secret-no-length = в коде должно быть от { $least } до { $most } разных эмодзи, а указано { $count }.
secret-too-long = код слишком длинный; нужно лишь несколько разных эмодзи.
secret-unknown =
    { $n ->
        [one] { $places } нет в теме { $theme } на уровне { $level }; выбирай из { $symbols }.
       *[many] { $places } нет в теме { $theme } на уровне { $level }; выбирай из { $symbols }.
    }
secret-repeated = эмодзи не должны повторяться, а { $symbol } стоит на местах { $first } и { $position }.
