### Напоминание о загадке дня и часовые пояса.

reminder = 📅 Загадка дня ждёт тебя! Закрытие: { $left }.
reminder-streak =
    { $n ->
        [1] 🔥 Сыграй, чтобы продолжить серию!
        [one] 🔥 Не прерывай серию: уже { $n } день!
        [few] 🔥 Не прерывай серию: уже { $n } дня!
       *[many] 🔥 Не прерывай серию: уже { $n } дней!
    }
reminder-last = Если пропустишь и эту, я перестану напоминать.
remind-ask = 🔔 Напоминать в { $time }, если загадка дня ещё не пройдена?
remind-on = 🔔 Буду напоминать в <b>{ $time }</b> ({ $zone }), если загадка дня ещё не пройдена.
remind-usual = 🔔 Если загадка дня не пройдена, напомню чуть позже, чем ты обычно играешь. Пока это { $time }.
remind-off = 🔕 Напоминания выключены.
zone-ask =
    🌍 <b>Сколько у тебя сейчас времени?</b>
    Выбери ниже или напиши свой город: <code>/daily пояс Москва</code>
zone-unknown = Не могу найти часовой пояс для «{ $place }».
zone-offer = Это твой часовой пояс? Нажми, чтобы выбрать его.
time-meaning = У тебя сейчас { $time }, или напоминать о загадке дня в это время?
button-time-now = 🌍 У меня { $time }
button-remind-at = 🔔 Напоминать в { $time }
zone-set = 🌍 Часовой пояс: <b>{ $zone }</b>. Сейчас там { $time }.
zone-others = На летнее время переходят не везде. Если тебе больше подходит другой город, выбери его.
button-reminder = ⏰ Напоминание
button-remind-me = 🔔 Напоминать
button-remind-when = ⏰ Другое время
button-remind-usual = В обычное время
button-remind-earlier = ◀ На час раньше
button-remind-later = На час позже ▶
button-remind-stop = 🔕 Не напоминать
button-zone = 🌍 Часовой пояс
button-zone-keep = Оставить: { $zone }

## Слова после /daily, через запятую. Первое показывается в примерах.

daily-word-remind = напомни, напоминание, напоминания, напоминай, напоминать, напомнить
daily-word-usual = обычно, вкл
daily-word-off = выкл, нет, стоп
daily-word-clock = часы
daily-word-zone = пояс, город
daily-word-morning = утра, утром
daily-word-noon = полдень
daily-word-afternoon = дня, днём
daily-word-evening = вечера, вечером
daily-word-night = ночи, ночью
daily-word-midnight = полночь
daily-word-filler = мне, в, около, как, каждый, день, часа, часов, ч, по, часовой, пожалуйста

zone-places =
    Europe/Moscow: МСК, Москве, Санкт-Петербург, Петербург, Питер, СПб, Казань, Нижний Новгород, Ростов-на-Дону, Краснодар, Воронеж, Сочи
    Europe/Kyiv: Украина, Харьков, Одесса, Львов
    Europe/Berlin: Германия, Мюнхен, Гамбург
    Asia/Yekaterinburg: Челябинск, Уфа, Пермь, Тюмень
    Asia/Almaty: Казахстан, Астана, Алма-Ата
    Asia/Tashkent: Узбекистан
    Asia/Vladivostok: Хабаровск
    Asia/Shanghai: Китай, Пекин
