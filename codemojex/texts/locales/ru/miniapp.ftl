### Мини-приложение. Это простой текст, не HTML. Страница форматирует сообщения сама, поэтому в них допустимы
### только текст и переменные, при необходимости внутри одного селектора по $n.

## Верхняя панель и меню

app-title-solo = Уровень: { $level }
app-title-challenge = Вызов
app-title-room = Гонка · { $level }
app-title-group = Группа · { $level }
app-guesses-left =
    { $n ->
        [0] Попыток не осталось
        [one] Осталась { $n } попытка
        [few] Осталось { $n } попытки
       *[many] Осталось { $n } попыток
    }
app-finished = Игра окончена
app-cracked = Код разгадан!
app-time-left = Осталось времени:
app-reconnecting = Соединение…
app-games = Выбрать игру
app-menu = Меню
app-back = Назад
app-close = Закрыть
app-loading = Загрузка…
app-load-again = Не загрузилось. Повторить
app-solo = Одиночная игра
app-solo-about = Играй в своём темпе
app-solo-in-room = Сначала нужно выйти из комнаты
app-daily = Загадка дня
app-daily-new = Один код для всех
app-daily-playing = Продолжи с того же места
app-daily-finished = На сегодня всё. Смотри результат
app-friends = Игра с друзьями
app-friends-about = Кто быстрее разгадает код?
app-group = Игра в группе
app-group-about = Код один на всех, и все попытки на виду. Побеждает тот, кто разгадает первым.
app-change-level = Сменить уровень
app-level = Уровень
app-level-size = { $places } из { $keys } эмодзи
app-mode = Режим
app-mode-pegs = Видно, сколько эмодзи угадано.
app-mode-classic = Видны только очки.
app-mode-blind = Результаты скрыты до конца игры.
app-fingerprint = Отпечаток кода
app-fingerprint-about = Код загадан до первой попытки и не меняется. Чтобы проверить, после игры отправь боту /verify.

## Поле

app-guesses = Попытки
app-guess = Попытка { $number }: { $names }. { $result }.
app-feed-guess = { $name }: { $names }. { $result }.
app-start-from = Взять эту попытку за основу
app-result-marks = { $exact } на месте, { $misplaced } на другом месте
app-result-exact = { $exact } на месте
app-result-points = Очки: { $points } из { $most }
app-result-pending = Проверяю
app-result-late = Поздно
app-result-hidden = Результат скрыт
app-right-spot = на месте
app-wrong-spot = на другом месте
app-legend-points = Набери { $most }, чтобы разгадать код
app-legend-blind = Результаты скрыты до конца игры
app-waiting = Попытки закончились. Код откроется в конце игры.
app-draft = Твоя попытка
app-draft-ready = Можно проверять: { $names }
app-draft-full = Все места заняты. Нажми на то, что хочешь заменить.
app-draft-incomplete = Сначала заполни все места.
app-already-tried = Это уже было в попытке { $number }.
app-still-sending = Ещё отправляю прошлую попытку…
app-slot = Место { $spot }: { $name }
app-slot-empty = Место { $spot }: пусто
app-slot-locked = Место { $spot }: { $name }, закреплено
app-keys = Эмодзи
app-key-crossed-out = { $name }, вычеркнуто
app-key-restored = { $name }, больше не вычеркнуто
app-key-hinted = { $name }, есть в коде
app-submit = Проверить
app-erase = Стереть
app-notes = Заметки
app-notes-how = Нажми на эмодзи, чтобы вычеркнуть, или на место, чтобы закрепить. Потом снова нажми «Заметки».
app-is-locked = Это место закреплено. Удерживай его, чтобы открепить.
app-lock-empty = Сначала поставь сюда эмодзи.

## Советы в первой игре

app-tip-begin = Я загадал код из { $n } разных эмодзи. Для первой попытки выбери любые { $n }.
app-tip-submit = Отлично! Нажми «Проверить» и узнай, сколько угадано.
app-tip-marks = { $exact } на месте, { $misplaced } на другом месте. Какие именно? Пробуй дальше!
app-tip-none = Ни одного из этих эмодзи в коде нет. Круг заметно сузился!
app-tip-reuse = Нажми на прошлую попытку, чтобы взять её за основу, и перетащи эмодзи.
app-tip-notes = Удерживай лишнее эмодзи, чтобы вычеркнуть его, а верное место – чтобы закрепить.
app-hide-tips = Скрыть советы

## Как играть

app-help = Как играть
app-help-goal = Разгадай код за как можно меньшее число попыток. Порядок важен, эмодзи не повторяются.
app-help-code = Код
app-help-guess = Попытка
app-help-exact = 🍎 и 🍓 на месте.
app-help-misplaced = 🍇 есть в коде, но на другом месте.
app-help-counts = В игре видно только, сколько угадано, но не какие именно.
app-help-exact-only = После каждой попытки видно только, сколько эмодзи на месте.
app-help-points = Эмодзи на месте даёт 100 очков, за каждый шаг в сторону – на 20 меньше.
app-help-blind = В игре вслепую результаты откроются только в конце.
app-help-moves = Полезные приёмы
app-help-swap = Чтобы поменять эмодзи местами, перетащи одно на другое или нажми на оба. Два нажатия освобождают место.
app-help-reuse = Нажми на прошлую попытку, чтобы взять её за основу.
app-help-notes = Удерживай эмодзи, чтобы вычеркнуть его, или место, чтобы закрепить для следующих попыток. С кнопкой «Заметки» хватит нажатия. Заметки видишь только ты.
app-help-keyboard = Клавиатура
app-help-shortcuts = Буквы и цифры выбирают эмодзи, а с Shift – вычёркивают. Enter проверяет, Backspace стирает, ↑ копирует прошлую попытку.

## Подсказки и выход из игры

app-hint = Подсказка
app-hint-about = Подсказка откроет одно эмодзи из кода, но не его место. Она стоит очков, а в рейтинге считается за попытку.
app-hints-left =
    { $n ->
        [0] Подсказок в этой игре больше нет.
        [one] Осталась { $n } подсказка.
        [few] Осталось { $n } подсказки.
       *[many] Осталось { $n } подсказок.
    }
app-hint-take = Открыть эмодзи
app-hint-given = { $symbol } ({ $name }) есть в коде.
app-give-up = Сдаться
app-give-up-title = Сдаёшься?
app-give-up-text = Ты увидишь код, а игра будет считаться проигранной.
app-give-up-vote = Это голосование: игра закончится, если согласится большинство.
app-vote = Хотят сдаться: { $votes } из { $needed }
app-keep-playing = Играть дальше
app-replace-title = Начать заново?
app-replace-text = У тебя уже идёт игра. Если сдаться, она будет считаться проигранной.
app-replace-confirm = Сдаться и начать заново
app-finish-first = Сначала закончи эту игру.

## Другие игроки

app-you = Ты
app-players = Игроки
app-players-none = У других пока нет попыток
app-only-mine = Только мои
app-guess-count =
    { $n ->
        [one] { $n } попытка
        [few] { $n } попытки
       *[many] { $n } попыток
    }
app-best-result = Лучший результат: { $result }
app-rival-cracked =
    { $n ->
        [one] { $name }: разгадано за { $n } попытку
        [few] { $name }: разгадано за { $n } попытки
       *[many] { $name }: разгадано за { $n } попыток
    }
app-rival-missed = { $name }: код не поддался. А тебе?
app-rival-next = { $name } получит этот код после тебя

## Комната

app-room-about = Код один на всех. Успехи друзей видно сразу, а их попытки скрыты.
app-room-create = Создать комнату
app-room-have-code = Есть код комнаты?
app-room-code = Код комнаты
app-room-code-needed = Введи код комнаты, который прислал друг.
app-room-join = Войти
app-room-invite = Пригласить
app-room-invitation = Кто быстрее разгадает код из эмодзи? Заходи!
app-room-alone = Позови друзей – они появятся здесь.
app-room-joined = { $name } теперь в комнате.
app-room-summary =
    { $n ->
        [one] Комната { $code } · { $n } игрок
        [few] Комната { $code } · { $n } игрока
       *[many] Комната { $code } · { $n } игроков
    }
app-room-leave = Выйти из комнаты
app-leave-title = Выйти из комнаты?
app-leave-text = Ты снова будешь играть в одиночку. Вернуться можно по коду комнаты.
app-leave-cancel = Остаться
app-start = Начать игру
app-race-started = В твоей комнате идёт гонка!
app-race-join = К гонке

## После игры

app-ended-won =
    { $n ->
        [1] С первой попытки. Невероятно!
        [one] Разгадано за { $n } попытку!
        [few] Разгадано за { $n } попытки!
       *[many] Разгадано за { $n } попыток!
    }
app-ended-winner = Побеждает { $name }
app-ended-gave-up = В следующий раз получится
app-ended-clock = Время вышло
app-ended-out-of-guesses = Попытки закончились
app-ended-day-over = Эта загадка завершена
app-ended-other = Эта игра окончена
app-code-was = Вот какой был код
app-code-is = Код: { $names }
app-rating = Рейтинг
app-streak-days =
    { $n ->
        [1] Первый день серии
        [one] { $n } день подряд
        [few] { $n } дня подряд
       *[many] { $n } дней подряд
    }
app-play = Играть
app-play-again = Играть ещё
app-play-more = Сыграть ещё
app-next-level = Следующий: { $level }
app-share = Поделиться
app-challenge = Бросить вызов
app-other-game = У тебя есть начатая игра.
app-continue = Продолжить
app-rematch = Реванш
app-rematch-pending = Твой прошлый вызов ещё ждёт, когда { $name } сыграет.
app-rivals = Соперники
app-rivals-about = Счёт и реванши
app-rivals-your-turn = Твой ход: ждёт { $name }
app-rivals-open = Открыть
app-rivals-play = Принять вызов
app-duel-won = Победа! { $name } позади
app-duel-lost = В этом раунде побеждает { $name }
app-duel-tied = Ничья! Ты и { $name } на равных
app-duel-waiting = Теперь играет { $name }. Я сообщу, кто победил.
app-duel-score = Общий счёт:
app-duel-missed = не разгадано
app-duel-hints =
    { $n ->
        [one] + { $n } подсказка
        [few] + { $n } подсказки
       *[many] + { $n } подсказок
    }
app-duel-ties =
    { $n ->
        [one] { $n } ничья
        [few] { $n } ничьи
       *[many] { $n } ничьих
    }
app-daily-rank = № { $rank }
app-daily-of =
    { $n ->
        [1] раньше всех
        [one] из { $players } игрока
       *[many] из { $players } игроков
    }
app-daily-players =
    { $n ->
        [one] игрок закончил
        [few] игрока закончили
       *[many] игроков закончили
    }
app-daily-next = до новой загадки
app-daily-play-new = Открыть новую загадку
app-remind = Напоминать каждый день
app-reminder-needs-access = Чтобы получать напоминания, разреши боту писать тебе.
app-review = Разбор
app-review-open = Разбор игры
app-review-teaser = Можно ли было быстрее?
app-review-loading = Разбираю твою игру…
app-review-details = По попыткам
app-review-codes = Возможных кодов: { $before } → { $after }
app-review-about = Мастерство – насколько твои попытки близки к лучшим. Удача – насколько полезными оказались результаты; в среднем 50.
app-skill = Мастерство
app-luck = Удача
app-stats = Статистика
app-stats-played = Сыграно
app-stats-cracked = Побед
app-stats-streak = Серия
app-stats-best = рекорд: { $best }
app-stats-distribution = Попыток до победы
app-stats-empty = Разгадай код, и здесь появится график.
app-game-count =
    { $n ->
        [one] { $n } игра
        [few] { $n } игры
       *[many] { $n } игр
    }

## Экраны вместо игры

app-outside-title = Открой игру в Telegram
app-outside-text = Codemojex работает внутри Telegram. Зайди в чат с ботом и нажми кнопку меню.
app-expired-title = Сеанс истёк
app-expired-text = Закрой игру и открой её снова. Всё сохранено.
app-banned-title = Доступ закрыт
app-banned-text = Свои данные по-прежнему можно скачать или удалить: отправь боту /privacy.
app-maintenance = Идут техработы
app-maintenance-text = Скоро вернусь! Твоя игра сохранена и откроется здесь сама.
app-not-member-title = Только для участников
app-not-member-text = Это игра группы, в которой тебя нет. Свою игру можно открыть из чата с ботом.
app-link-title = Ссылка не работает
app-gone-title = Игра не открывается
app-forgotten-title = Твои данные удалены
app-forgotten-text = Если решишь сыграть снова, начнём с чистого листа.
app-wait-title = Не так быстро!
app-wait-text = Слишком много действий подряд. Скоро я попробую снова.
app-unreachable-title = Нет связи с игрой
app-unreachable-text = Проверь подключение. Я продолжу пробовать.
app-try-again = Повторить
app-no-connection = Нет связи. Попробуй ещё раз.
app-failed = Не получилось. Попробуй ещё раз.
