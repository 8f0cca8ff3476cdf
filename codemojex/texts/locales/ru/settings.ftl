### Настройки и то, что хранится.

menu-back = ◀ Назад
settings = ⚙️ <b>Настройки</b>
settings-group = ⚙️ <b>Настройки этой группы</b>
settings-tap = Нажми на то, что хочется изменить.
settings-of-admins = Менять их могут администраторы группы.
setting = ⚙️ <b>{ $name }</b>
setting-is = { $name }: { $word }
setting-chosen = ✓ { $word }
setting-changed = ✅ { $what }

## Каждая настройка: её имя, о чём она, и те её слова, что не говорят сами за себя

setting-language = Язык
setting-language-about = На каком языке я здесь говорю.
language-auto = как в Telegram
setting-mode = Режим
setting-mode-about =
    Что я говорю после попытки, если в /new не назван режим.
    метки: сколько эмодзи на месте и сколько не на месте
    очки: сколько принесла попытка
    вслепую: ничего до самого конца
mode-classic = очки
mode-pegs = метки
mode-blind = вслепую
setting-name = Имя в /top
setting-name-about = Видят ли твоё имя незнакомые люди в общей таблице, /top global.
setting-name-shown = видно
setting-name-hidden = скрыто
setting-reader = Экранный диктор
setting-reader-about = Если его включить, всё будет словами: названия вместо эмодзи и никаких полосок.
setting-reader-off = выключен
setting-reader-on = включён
setting-news = Новости
setting-news-about = Изредка тем, кто меня запускает, есть что рассказать всем. Если выключить, новости не приходят.
setting-news-on = включены
setting-news-off = выключены
setting-level = Уровень
setting-level-about = Насколько трудны игры, если в /new не назван уровень.
setting-clock = Время
setting-clock-about = Сколько длится игра. Другое время – так: <code>/settings clock 45</code>, в минутах.
setting-clock-n = { $n } мин
setting-theme = Эмодзи
setting-theme-about = Из чего состоят коды, если в /new не сказано иначе.
setting-start = Начинают
setting-start-about = Кто может начать здесь игру.
setting-start-everybody = все
setting-start-admins = админы
setting-next = Новый раунд
setting-next-about = Начинается ли следующий раунд сам, через минуту после предыдущего. После раунда, в который никто не играл, – нет.
setting-next-off = /new
setting-next-on = сам
setting-daily = Загадка дня
setting-daily-about =
    В это время я публикую здесь загадку дня: видно, кто её прошёл, а на следующий день – и код.
    Другое время – так: <code>/settings daily 19:30</code>. На моих часах сейчас { $clock }.
setting-daily-off = нет
setting-coach = Тренер
setting-coach-about = Можно ли звать /coach во время игры: каждому – по его попыткам и в личном чате. После игры можно всегда.
setting-coach-off = после игры
setting-coach-on = всегда
setting-quiet = Тихий режим
setting-quiet-about = В тихом режиме я показываю только карточку игры и её конец: никаких ответов на попытки, реакций и советов. На команды я отвечаю как всегда.
setting-quiet-off = нет
setting-quiet-on = да
setting-pin = Закрепление
setting-pin-about = Закреплять ли карточку игры, пока она идёт. Для этого мне нужно быть администратором, который может закреплять сообщения.
setting-pin-on = да
setting-pin-off = нет
setting-clean = Уборка
setting-clean-about = Удалять ли попытки, когда они уже видны на карточке игры. Для этого мне нужно быть администратором, который может удалять сообщения.
setting-clean-off = нет
setting-clean-on = да

privacy =
    🔏 <b>Что я о тебе храню</b>
    номер в Telegram, имя, имя пользователя и язык
    когда было последнее сообщение, и три дня – какие сообщения я видел
    попытки, подсказки, закрепления, голоса и игры, к которым они относятся
    настройки, серию, очки и места в таблицах
    комнаты, в которых ты играешь или играл раньше
    мои сообщения тебе и те, что ждут отправки
    сообщения, которые я не смог обработать

    Больше ничего, и никто другой этого не получит. Имя видно на табло тех игр и групп, в которых ты играешь. В общей таблице (/top global) оно появится, только если разрешить: /settings name shown.
    /privacy export пришлёт всё это файлом.
    /privacy forget это удалит.
privacy-ask =
    ⚠️ <b>Забыть тебя?</b>
    Имя, настройки, серия и места в таблицах удалятся, а по попыткам больше не будет видно, чьи они. Игра, в которой ты играешь в одиночку, будет сдана. Отменить это нельзя.

    Если да, то <code>/privacy forget yes</code>.
privacy-button-forget = Забыть меня
privacy-button-keep = Оставить всё
privacy-kept = Ничего не удалено.
privacy-forgotten = ✅ <b>Всё забыто.</b> Если когда-нибудь напишешь мне снова, начнём с чистого листа; только в общей игре, которая ещё идёт, останется столько попыток, сколько было.
privacy-exported = 🔏 Всё, что я о тебе храню.
privacy-exported-more = 🔏 То, что я о тебе храню, часть { $part }. Продолжение следует.
privacy-exported-last = 🔏 То, что я о тебе храню, часть { $part }. Это всё.
privacy-begun-export = 🔏 Собираю всё, что о тебе храню. Придёт файлом, а если игр было много – несколькими.
privacy-begun-forget = 🔏 Удаляю всё, что о тебе храню, и всё, что появится до конца удаления. Напишу, когда закончу.
privacy-goes-on =
    { $n ->
        [0] ⏳ Уже занимаюсь этим: скоро твоя очередь.
        [one] ⏳ Ещё занимаюсь этим: готова { $n } запись.
        [few] ⏳ Ещё занимаюсь этим: готовы { $n } записи.
       *[many] ⏳ Ещё занимаюсь этим: готово { $n } записей.
    }

## Слова после /new, сначала главное; каждое – одно слово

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
