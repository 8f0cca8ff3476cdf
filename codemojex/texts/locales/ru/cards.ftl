### Игровое поле.

card-title = 🔐 <b>Уровень «{ $level }»</b>
card-cracked = код разгадан!
card-ended = игра окончена
card-day = 📅 <b>Загадка дня</b>, { $day } · { $level }
card-room = 👥 <b>Комната { $code }</b> · { $level }
card-challenge = ⚔️ <b>Вызов</b> · { $level }
card-over = Код: { $symbols }
card-until = ⏳ до { $time }
card-closes = ⏳ Закрытие этой загадки: { $left }.
card-streak =
    { $n ->
        [one] 🔥 Серия: { $n } день
        [few] 🔥 Серия: { $n } дня
       *[other] 🔥 Серия: { $n } дней
    }
card-to-beat = ⚔️ Лидирует { $name }: { $result }
card-fingerprint = 🔒 Печать кода: { $fingerprint }
card-weekend = 🌶️ В выходные загадка намного сложнее, чем в будни. Не спеши!
card-hint-spot = { $symbol } на месте { $position }
card-hint-symbol = { $symbol } есть в коде
card-classic = { $total }/{ $most } · { $percent }%
card-pegs = { $exact } на месте, { $misplaced } на другом месте
card-blind = Попытка принята.
card-late = поздно
card-legend-classic = Эмодзи на месте даёт 100 очков, за каждый шаг в сторону – на 20 меньше.
card-legend-pegs = 🟢 на месте · 🔶 на другом месте
card-legend-blind = 🙈 Игра вслепую: очки откроются в конце.
card-earlier = ◀ Раньше
card-later = Позже ▶
card-last = ↩️ Прошлая
card-hint = 💡 Подсказка
card-more = ⋯ Ещё
card-help = ❓ Как играть
card-names = 📖 Названия
card-level = 🪜 Уровень
card-other-game = ⏸ Другая игра
card-give-up = 🏳️ Сдаться
card-back = ◀ Назад к игре

## Поле для программы чтения с экрана

aloud-newest = Попытка { $n }: { $result }
aloud-earlier = Прошлые попытки:
aloud-used = { $name }, выбрано
