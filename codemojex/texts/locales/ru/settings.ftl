### Настройки и личные данные.

menu-back = ◀ Назад
menu-more = Ещё настройки…
settings = ⚙️ <b>Настройки</b>
settings-group = ⚙️ <b>Настройки группы</b>
settings-tap = Нажми на настройку, чтобы изменить её.
settings-of-admins = Менять их могут только администраторы группы.
setting = ⚙️ <b>{ $name }</b>
setting-is = { $name }: { $word }
setting-chosen = ✓ { $word }
setting-changed = ✅ { $what }

## У каждой настройки есть название, описание и подписи значений

setting-language = Язык
setting-language-about = Выбери язык для этого чата.
language-auto = как в Telegram
setting-mode = Режим
setting-mode-about =
    Выбери, что будет видно после каждой попытки в новых играх.
    { $modes }
mode-is = <b>{ $name }</b>: { $about }
mode-classic = очки
    .about = только счёт. Эмодзи на своём месте приносит 100, а за каждый шаг от него – на 20 меньше.
mode-pegs = метки
    .about = сколько эмодзи на месте и сколько на другом месте.
mode-blind = вслепую
    .about = ничего до конца игры.
setting-name = Имя в таблице
setting-name-about = Выбери, видно ли твоё имя другим игрокам в общей таблице лидеров.
setting-name-shown = видно
setting-name-hidden = скрыто
setting-reader = Экранный диктор
setting-reader-about = Включи, чтобы получать результаты словами, с названиями вместо эмодзи.
setting-reader-off = выключен
setting-reader-on = включён
setting-news = Новости
setting-news-about = Изредка я присылаю новости об игре.
setting-news-on = включены
setting-news-off = выключены
setting-level = Уровень
setting-level-about = Выбери уровень по умолчанию для новых игр.
setting-clock = Время
setting-clock-about = Выбери, сколько длится игра, или укажи своё число минут: <code>/settings clock 45</code>
setting-clock-n = { $n } мин
setting-theme = Тема
setting-theme-about = Выбери эмодзи по умолчанию для новых игр.
setting-start = Кто начинает
setting-start-about = Выбери, кто может начинать игры в этой группе.
setting-start-everybody = все
setting-start-admins = админы
setting-next = Автостарт
setting-next-about = Новая игра начинается сама через минуту после предыдущей. Если в игре не было ни одной попытки, следующая не начнётся.
setting-next-off = выкл.
setting-next-on = вкл.
setting-daily = Загадка дня
setting-daily-about =
    Выбери, когда публиковать здесь загадку дня. В посте видно, кто её прошёл, а на следующий день появится код.
    Можно указать своё время: <code>/settings daily 19:30</code>. В моём часовом поясе сейчас { $clock }.
setting-daily-off = выкл.
setting-coach = Тренер
setting-coach-about = Выбери, когда игрокам доступен /coach. Советы приходят в личный чат и учитывают только попытки самого игрока.
setting-coach-off = после игры
setting-coach-on = всегда
setting-quiet = Тихий режим
setting-quiet-about = В тихом режиме я не отвечаю на попытки и не ставлю реакции. Поле, итоги игры и команды работают как обычно.
setting-quiet-off = выкл.
setting-quiet-on = вкл.
setting-pin = Закреплять поле
setting-pin-about = Закреплять поле на время игры. Мне нужно право администратора закреплять сообщения.
setting-pin-on = да
setting-pin-off = нет
setting-clean = Удалять попытки
setting-clean-about = Удалять попытки из чата, когда они появились на поле. Мне нужно право администратора удалять сообщения.
setting-clean-off = нет
setting-clean-on = да

## Личные данные

privacy =
    🔏 <b>Что я о тебе храню</b>
    • ID в Telegram, имя, имя пользователя и язык
    • Время твоего последнего сообщения и отметки о полученных сообщениях за три дня
    • Игры, попытки, подсказки, закрепления, заметки и голоса
    • Настройки, часовой пояс, серию, очки и места в таблицах лидеров
    • Твои комнаты, нынешние и прежние, друзей и ссылки для друзей
    • Мои сообщения тебе, в том числе ещё не отправленные
    • Сообщения, которые я не смог обработать

    Это всё, и я никому это не передаю. Другие игроки видят твоё имя в общих играх и группах, а друзья — ещё и твои результаты в загадке дня. В общей таблице лидеров имя появится, только если включить это в /settings.

    Скачать данные: /privacy export
    Удалить данные: /privacy forget
privacy-ask =
    ⚠️ <b>Удалить твои данные?</b>
    Имя, настройки, друзья, серия и места в таблицах будут удалены, прошлые попытки станут анонимными, а начатая одиночная игра закончится. Отменить это нельзя.

    Чтобы подтвердить, нажми кнопку или отправь <code>/privacy forget yes</code>.
privacy-button-forget = Удалить данные
privacy-button-keep = Не удалять
privacy-kept = Ничего не удалено.
privacy-forgotten = ✅ <b>Твои данные удалены.</b> Если вернёшься, начнём с чистого листа. Только попытки, потраченные в незаконченной общей игре, не восстановятся.
privacy-exported = 🔏 Вот всё, что я о тебе храню.
privacy-exported-more = 🔏 Твои данные, часть { $part }. Сейчас пришлю ещё.
privacy-exported-last = 🔏 Твои данные, часть { $part }. Это всё!
privacy-begun-export = 🔏 Собираю твои данные. Пришлю один файл, а если игр было много – несколько.
privacy-begun-forget = 🔏 Удаляю твои данные, включая всё, что появится до конца удаления. Напишу, когда закончу.
privacy-goes-on =
    { $n ->
        [0] ⏳ Запрос принят, скоро займусь им.
        [one] ⏳ Ещё работаю: готова { $n } запись.
        [few] ⏳ Ещё работаю: готовы { $n } записи.
       *[many] ⏳ Ещё работаю: готово { $n } записей.
    }

## Слова, которые игроки вводят после /new. Первое показывается, остальные – синонимы.

option-first = первый
option-easy = лёгкий, легко
option-normal = обычный, нормальный
option-hard = сложный, сложно, трудный
option-expert = эксперт
option-pegs = метки, фишки
option-classic = очки, классика
option-blind = вслепую
option-fruit = фрукты
option-animals = животные, звери
option-food = еда
option-nature = природа
option-travel = путешествия
option-things = вещи
