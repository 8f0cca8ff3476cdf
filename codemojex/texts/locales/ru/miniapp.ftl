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
app-closes-soon = скоро конец
app-time-left = Осталось времени:
app-reconnecting = Соединение…
app-games = Выбрать игру
app-menu = Меню
app-back = Назад
app-close = Закрыть
app-cancel = Отмена
app-not-now = Не сейчас
app-loading = Загрузка…
app-load-again = Не загрузилось. Повторить
app-solo = Одиночная игра
app-solo-about = Играй в своём темпе
app-daily = Загадка дня
app-daily-new = Один код для всех
app-daily-playing = Продолжи с того же места
app-daily-finished = На сегодня всё. Смотри результат
app-race = Гонка
app-race-about = Кто быстрее разгадает код?
app-group = Игра в группе
app-group-about = Код один на всех, и все попытки на виду. Побеждает тот, кто разгадает первым.
app-change-level = Выбор уровня
app-level = Уровень
app-level-size = { $places } из { $keys } эмодзи
app-more = Ещё
app-theme = Эмодзи
app-mode = Режим
app-play-in-chat = Играть в чате
app-play-solo-in-chat = Одиночная игра в чате
app-back-to-chat = Вернуться в чат
app-mode-pegs = Видно, сколько эмодзи угадано.
app-mode-classic = Видны только очки.
app-mode-blind = Результаты скрыты до конца игры.
app-fingerprint = Печать кода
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
app-weekend = В выходные загадка намного сложнее. Не спеши!
app-draft = Твоя попытка
app-draft-ready = Можно проверять: { $names }
app-check-fits = Сходится со всеми результатами.
app-check-draft = Это точно не код.
app-check-tried = Такая попытка у тебя уже была.
app-check-tried-group = Такая попытка уже была.
app-check-marks = Из попытки { $number } { $advice }.
app-check-marks-marked = Из отмеченной попытки { $advice }.
app-check-keep-move = оставь { $keep } на месте и переставь { $move }
app-check-then-drop = { $advice }, остальные не бери
app-check-keep = оставь { $keep } на месте, остальные не бери
app-check-move = переставь { $move }, остальные не бери
app-check-move-all = возьми те же эмодзи, но все на другие места
app-check-none = не бери ни одного эмодзи
app-check-scored = Она дала { $seen }.
app-check-score = Попытка { $number } дала бы { $result }, а не { $seen }.
app-check-score-marked = Отмеченная попытка дала бы { $result }, а не { $seen }.
app-draft-full = Все места заняты. Нажми на то, что хочешь заменить.
app-draft-incomplete = Сначала заполни все места.
app-already-tried = Это уже было в попытке { $number }.
app-still-sending = Ещё отправляю прошлую попытку…
app-outage-guess-saved = Попытка сохранена. Отправлю, как только смогу.
app-outage-retrying = Нет связи с игрой. Я продолжу пробовать.
app-outage-maintenance = Идут техработы. Твоя игра сохранена.
app-slot = Место { $spot }: { $name }
app-slot-empty = Место { $spot }: пусто
app-slot-locked = Место { $spot }: { $name }, закреплено
app-keys = Эмодзи
app-key-crossed-out = { $name }, вычеркнуто
app-key-restored = { $name }, больше не вычеркнуто
app-key-hinted = { $name }, есть в коде
app-key-hinted-spot = { $name }, в коде на месте { $spot }
app-submit = Проверить
app-erase = Стереть
app-notes = Заметки
app-notes-how = Нажми на эмодзи, чтобы вычеркнуть, или на место, чтобы закрепить. Потом снова нажми «Заметки».
app-is-locked = Это место закреплено. Удерживай его, чтобы открепить.
app-lock-empty = Сначала поставь сюда эмодзи.

## Советы в первой игре

app-tip-begin = Я загадал код из { $n } разных эмодзи. Для начала выбери любые { $n }.
app-tip-submit = Отлично! Нажми «Проверить» и узнай, сколько угадано.
app-tip-marks = { $exact } на месте, { $misplaced } на другом месте. Какие именно? Пробуй дальше!
app-tip-none = Ни одного из этих эмодзи в коде нет. Круг заметно сузился!
app-tip-reuse = Нажми на прошлую попытку, чтобы взять её за основу, и перетащи эмодзи.
app-tip-notes = Удерживай лишнее эмодзи, чтобы вычеркнуть его, а верное место – чтобы закрепить.
app-tip-stuck = Не выходит? Нажми «Подсказка», и я поставлю одно эмодзи на место.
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
app-help-results = Твой результат
app-help-par = Цель – число попыток в хорошей игре. Вышло больше? Это всё равно победа!
app-help-hint = Подсказка открывает эмодзи и его место и считается за одну попытку.
app-help-moves = Полезные приёмы
app-help-swap = Чтобы поменять эмодзи местами, перетащи одно на другое или нажми на оба. Два нажатия освобождают место.
app-help-reuse = Нажми на прошлую попытку, чтобы взять её за основу.
app-help-check = Пунктир отмечает прошлую попытку, с которой не сходится новая. «Оставь 1 на месте и переставь 2» значит: возьми из неё ровно три эмодзи, и только одно – на прежнее место.
app-help-notes = Удерживай эмодзи, чтобы вычеркнуть его, или место, чтобы закрепить для следующих попыток. С кнопкой «Заметки» хватит нажатия. Заметки видишь только ты.
app-help-keyboard = Клавиатура
app-help-shortcuts = Буквы и цифры выбирают эмодзи, а с Shift – вычёркивают. Enter проверяет, Backspace стирает, ↑ копирует прошлую попытку.

## Подсказки и выход из игры

app-hint = Подсказка
app-hint-about = Подсказка откроет одно эмодзи и закрепит его на нужном месте. В результате она считается за одну попытку.
app-hints-left =
    { $n ->
        [0] Подсказок в этой игре больше нет.
        [one] Осталась { $n } подсказка.
        [few] Осталось { $n } подсказки.
       *[many] Осталось { $n } подсказок.
    }
app-hint-take = Открыть эмодзи
app-hint-unconfirmed = Не удалось подтвердить подсказку. Если запрос дошёл, она появится, когда связь вернётся.
app-hint-given = { $symbol } ({ $name }) есть в коде.
app-hint-spot = { $symbol } ({ $name }) стоит на месте { $spot }.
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

## Загадка дня с друзьями

app-friends = Друзья
app-compare = { $name }: сравним итоги?
app-compare-result = Кто победил: ты или { $name }?
app-compare-short = Сравнить
app-compare-about = Вы увидите имена и число попыток в загадке дня, но не сами попытки.
app-friend-added = Теперь ты и { $name } сравниваете результаты!
app-friend-requested = Вы увидите результаты друг друга, когда { $name } тоже согласится.
app-friend-own-list-full = Друзей может быть не больше { $limit }. Удали кого-нибудь, и { $name } попадёт в список.
app-friend-other-list-full = { $name } больше не может добавлять друзей: их уже { $limit }.
app-friend-unavailable = Это приглашение больше не действует.
app-friends-today = Загадка дня
app-lead-you = Сегодня ты впереди!
app-lead-shared = Ты делишь первое место!
app-lead-friend = Сегодня впереди { $name }
app-friend-playing = ещё играет
app-friend-not-started = пока без попыток
app-days-won =
    { $n ->
        [one] { $n } победа за неделю
        [few] { $n } победы за неделю
       *[many] { $n } побед за неделю
    }
app-friends-all = Все друзья
app-friends-none-title = А друзья смогут лучше?
app-friends-none = Поделись загадкой дня и узнавай, кому хватило меньше попыток.
app-friends-invite = Позвать друзей
app-friends-received = Заявки в друзья
app-friends-suggestions = Вы играли вместе
app-friends-sent = Пока не ответили
app-request-dismiss = Удалить заявку: { $name }
app-friends-manage = Список и ссылка
app-friend-remove = Удалить
app-friend-remove-title = Удалить из друзей?
app-friend-remove-text = Ты и { $name } перестанете видеть результаты друг друга. Уведомления я не отправлю.
app-link-about = Любой, у кого есть твоя ссылка, может сравнивать с тобой результаты. Друзей может быть до { $limit }.
app-link-replace = Заменить ссылку
app-link-replace-title = Заменить ссылку?
app-link-replace-text = Прежние ссылки перестанут добавлять друзей. Те, кто уже в списке, останутся.
app-link-replaced = Готово! В следующем приглашении будет новая ссылка.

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
app-room-left = Ты больше не в комнате { $code } и играешь в одиночку.
app-race-last = Прошлая гонка
app-race-won = Победа за тобой!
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
app-ended-day-over = День закончился, и загадка закрылась
app-ended-other = Эта игра окончена
app-code-was = Вот какой был код
app-code-is = Код: { $names }
app-par = цель { $par }
app-streak-days =
    { $n ->
        [1] Первый день серии
        [one] { $n } день подряд
        [few] { $n } дня подряд
       *[many] { $n } дней подряд
    }
app-streak-so-far =
    { $n ->
        [one] Серия: { $n } день
        [few] Серия: { $n } дня
       *[other] Серия: { $n } дней
    }
app-streak-weeks =
    { $n ->
        [1] Целая неделя!
        [one] { $n } неделя подряд!
        [few] { $n } недели подряд!
       *[other] { $n } недель подряд!
    }
app-streak-saved = Серия спасена!
app-play = Играть
app-play-again = Играть ещё
app-play-more = Сыграть ещё
app-next-level = Дальше: { $level }
app-easier-level = Попроще: { $level }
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
app-duel-lost = Раунд выигрывает { $name }
app-duel-tied = Ничья! Ты и { $name } на равных
app-duel-waiting = Теперь играет { $name }. Я сообщу, кто победил.
app-duel-waiting-silent = Теперь играет { $name }. Я пока не могу тебе писать, так что загляни сюда позже и узнай, кто победил.
app-allow-messages = Разрешить сообщения
app-start-chat-first = Я пока не могу тебе писать. Открой наш чат, нажми «Старт» и снова открой игру.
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
app-daily-everyone = Все игроки сегодня
app-daily-chart =
    { $n ->
        [one] Число попыток · { $players } игрок
        [few] Число попыток · { $players } игрока
       *[many] Число попыток · { $players } игроков
    }
app-player-count =
    { $n ->
        [one] { $players } игрок
        [few] { $players } игрока
       *[many] { $players } игроков
    }
app-daily-next = до новой загадки
app-my-groups = Мои группы
app-daily-play-new = Сыграть загадку дня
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
app-stats-cracked = Разгадано
app-stats-streak = Серия
app-stats-best = рекорд: { $best }
app-stats-distribution = Попыток до разгадки
app-stats-empty = Разгадай код, и здесь появится график.
app-stats-without-groups = Игры в группах здесь не учитываются.
app-game-count =
    { $n ->
        [one] { $n } игра
        [few] { $n } игры
       *[many] { $n } игр
    }

## Календарь серии

app-calendar = Серия в загадке дня
app-day-cracked = разгадано
app-day-frozen = серия сохранена
app-day-skipped = пропущено

## Настройки

app-settings = Настройки
app-reminder-time = Время ({ $zone })
app-reminder-usual = Когда обычно играю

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
app-not-member-text = Это игра группы, в которой тебя нет.
app-not-member-advice = Тебя нет в группе? Вступи в неё или начни одиночную игру.
app-link-title = Ссылка не работает
app-gone-title = Игра не открывается
app-forgotten-title = Твои данные удалены
app-forgotten-text = Если решишь сыграть снова, начнём с чистого листа.
app-wait-title = Не так быстро!
app-wait-text = Слишком много действий подряд. Скоро я попробую снова.
app-busy-title = Сейчас много игроков
app-busy-text = Оставайся здесь: я впущу тебя, как только появится место.
app-unreachable-title = Нет связи с игрой
app-unreachable-text = Проверь подключение. Я продолжу пробовать.
app-unrecognized-title = Ты в этой группе?
app-slow-title = Ещё загружаюсь
app-slow-text = Получается дольше обычного. Я продолжу пробовать.
app-offline-title = Нет интернета
app-offline-text = Игра откроется, как только появится связь.
app-down-title = Сервер игры не отвечает
app-down-text = С твоим подключением всё в порядке. Я продолжу пробовать.
app-broken-title = Игра не запустилась
app-broken-text = У меня что-то пошло не так. Попробуй ещё раз или играй в чате.
app-old-browser-title = Браузер устарел
app-old-browser-text = Обнови систему, чтобы открыть приложение, или играй в чате.
app-open-chat = Открыть чат
app-try-again = Повторить
app-no-connection = Нет связи. Попробуй ещё раз.
app-failed = Не получилось. Попробуй ещё раз.
app-failed-unreachable = Нет связи с игрой. Проверь подключение и попробуй ещё раз.
app-failed-down = Сервер игры не отвечает. Попробуй чуть позже.
app-failed-wait = Слишком много действий подряд. Подожди немного и попробуй ещё раз.
