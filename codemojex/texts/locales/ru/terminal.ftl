### Собственные сообщения терминального клиента.

terminal-you = Ты
terminal-welcome = Разгадай секретный код из эмодзи! Каждая попытка показывает, насколько ты близко.
terminal-begin = Для попытки введи буквы из ряда внизу, например { $example }, и нажми Enter. /daily – загадка дня.
terminal-on = У тебя идёт игра. Введи буквы из ряда внизу, например { $example }, и нажми Enter.
terminal-past = <b>Твои попытки</b>
terminal-line = codemojex: разгадай секретный код из эмодзи. Угадывай буквами, например { $example }, и отправляй их клавишей Enter (✅). /help – правила, /quit или Ctrl-D – выход.

terminal-placeholder =
    { $n ->
        [0] любые буквы ({ $places }), чтобы отправить закреплённое, или команда
        [1] буква или эмодзи для свободного места, или команда
        [one] { $n } буква или эмодзи, или команда
        [few] { $n } буквы или эмодзи, или команда
       *[many] { $n } букв или эмодзи, или команда
    }
terminal-keys = ✅ Enter – отправить · Tab – дополнить · /help · Ctrl-D – выход
terminal-leave = Чтобы выйти, нажми Ctrl-C ещё раз
terminal-bye = Пока!
terminal-edited = изменено

terminal-letters = Буквы: { $row }
terminal-help-title = Игра в терминале
terminal-help-letters = У каждого эмодзи есть буква, так что попытку можно ввести как { $example }. Названия тоже подходят: { $name } или :{ $name }:. И то и другое работает с /pin и /guess.
terminal-help-keys = Tab дополняет команду или название эмодзи, ↑ возвращает прежние строки, Ctrl-C очищает строку, Ctrl-D – выход.
terminal-help-buttons = Чтобы нажать кнопку, введи её номер. Чтобы открыть ссылку бота, вставь её.
terminal-command-press = Нажать кнопку: /press 2
terminal-command-quit = Выйти

terminal-press = Набери номер, чтобы нажать кнопку.
terminal-no-button = Кнопки { $button } нет. Есть: { $buttons }.
terminal-no-buttons = Сейчас нет кнопок.
terminal-link = В терминале играет один человек, поэтому открыть ссылку можешь только ты. Вставь её сюда, чтобы попробовать. Для нескольких игроков на одном компьютере запусти codemojex play --web.
terminal-saved = Файл сохранён: { $path }. Прочесть его можешь только ты.
terminal-unsaved = Не удалось сохранить файл: { $why }.

terminal-empty = Введи попытку или команду. Подробнее – в /help.
terminal-cut = Сообщение сокращено до предельной длины: { $most } символов.
terminal-refused = Не удалось отправить: { $why }.
terminal-long = { $shown }… (символов: { $length })
terminal-needs =
    { $n ->
        [0] нужно { $places }, даже если закреплены все места
        [1] для свободного места нужна одна
       *[many] для свободных мест нужно { $n }
    }
terminal-needs-all = для попытки нужно { $places }
terminal-length =
    { $n ->
        [one] В «{ $word }» { $n } буква, а { $needs }.
        [few] В «{ $word }» { $n } буквы, а { $needs }.
       *[many] В «{ $word }» { $n } букв, а { $needs }.
    }
terminal-strange =
    { $n ->
        [one] В этой игре нет буквы { $letters }. Используй { $span }.
       *[many] В этой игре нет букв { $letters }. Используй { $span }.
    }
terminal-strange-needs = { terminal-strange } Кроме того, { $needs }.
terminal-no-name =
    { $n ->
        [one] Эмодзи «{ $names }» я не знаю. Все названия – в /rules.
        [few] Таких эмодзи я не знаю: { $names }. Все названия – в /rules.
       *[many] Таких эмодзи я не знаю: { $names }. Все названия – в /rules.
    }
terminal-and = { $some } и { $last }
