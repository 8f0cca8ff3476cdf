### Загадка дня с друзьями.

friends-button = 👥 Друзья
friends-title = 👥 <b>Загадка дня с друзьями</b>
friends-none = Друзей здесь пока нет. Отправь им свою ссылку и узнай, кто разгадывает код дня быстрее всех.
friend-you = <b>Ты</b>
friend-missed = код не разгадан
friend-playing = в игре
friend-not-started = пока нет попыток
friends-week = 🏅 Побед за неделю: { $results }
friends-received =
    { $n ->
        [1] 🤝 { $names } хочет сравнивать с тобой результаты.
       *[other] 🤝 { $names } хотят сравнивать с тобой результаты.
    }
friends-sent = 📨 Пока не ответили: { $names }.

## Под своим результатом.

friends-today = 👥 Друзья: { $results }
friends-today-alone = 👥 Твои друзья сегодня ещё не играли.
friends-tip = 💌 Поделись результатом. Любой, кто его откроет, сможет каждый день сравнивать свой результат с твоим.

## В напоминании.

reminder-friend-cracked = 👥 Лучший результат среди друзей сегодня: { $name }, { $result }. Сможешь лучше?
reminder-friends-more =
    { $n ->
        [one] Его разгадал ещё { $n } друг.
        [few] Его разгадали ещё { $n } друга.
       *[many] Его разгадали ещё { $n } друзей.
    }
reminder-friend-won = 👑 Лучший результат вчера: { $name }, { $result }. Твой ход!
reminder-you-won = 👑 Вчера победа была за тобой. Повторишь?

## The day's one message about friends. $outcome is one of the five phrases that follow report-finished.

report-joined = 🤝 <b>{ $name }</b> принимает твоё приглашение!
report-joined-and-finished = 🤝 <b>{ $name }</b> принимает твоё приглашение и { $outcome }.
report-finished = 📅 <b>{ $name }</b> { $outcome }.
report-beat-you = выигрывает у тебя: { $theirs } против { $yours }
report-lost = уступает тебе: { $theirs }, а у тебя всего { $yours }
report-tied = играет с тобой вничью: у вас по { $theirs }
report-cracked = уже знает код дня. Результат: { $result }
report-missed = заканчивает игру, так и не разгадав код
report-your-turn = Твой ход!
report-more-joined =
    { $n ->
        [one] Сегодня по твоей ссылке пришёл ещё { $n } друг.
        [few] Сегодня по твоей ссылке пришли ещё { $n } друга.
       *[other] Сегодня по твоей ссылке пришли ещё { $n } друзей.
    }
report-last = Я приостановлю эти сообщения, пока ты снова не пройдёшь загадку дня или не откроешь /friends.
report-stop = 🔕 Не сообщать о друзьях

## Добавление и удаление друзей.

friend-offer =
    👋 <b>{ $name }</b> зовёт тебя разгадать загадку дня.
    Хочешь каждый день сравнивать результаты? Вы увидите имена и число попыток друг друга, но не сами попытки.
friend-added = 🤝 Теперь ты и <b>{ $name }</b> сравниваете результаты!
friend-you-won = 🏆 <b>Победа! Ты: { $yours }, { $name }: { $theirs }.</b>
friend-requested = 📨 Вы увидите результаты друг друга, когда <b>{ $name }</b> тоже согласится.
friend-own-list-full = Друзей может быть не больше { $limit }. Удали кого-нибудь, и { $name } попадёт в список.
friend-other-list-full = { $name } больше не может добавлять друзей: их уже { $limit }. Зато ты можешь позвать своих!
friend-unavailable = Это приглашение больше не действует. Попроси у друга новую ссылку.
friends-edit = Нажми на имя, чтобы больше не сравнивать результаты. Вы перестанете их видеть, а уведомления я не отправлю.
friend-removed = <b>{ $name }</b> больше не в списке.
friend-link =
    💌 <b>Твоя ссылка</b>
    { $link }

    Любой, кто её откроет, сможет сравнивать с тобой результаты загадки дня. Друзей может быть до { $limit }. Они видят твоё имя и число попыток, но не сами попытки.
friend-link-replaced = 🔄 Прежние ссылки больше не добавляют друзей. Те, кто уже в списке, остались.
friends-button-add = 🤝 Сравнивать: { $name }
friends-button-result = 🤝 Кто лучше: ты или { $name }?
friends-button-rival = 🤝 Сравнивать каждый день
friends-button-invite = ➕ Позвать
friends-button-edit = ✖️ Удалить…
friends-button-replace = 🔄 Новая ссылка

command-friends = Сравнить загадку дня с друзьями
    .synonyms = друзья, друг, сравнить
