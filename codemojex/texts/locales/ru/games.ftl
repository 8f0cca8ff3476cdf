### Игра от первого сообщения до последнего.

## Новая игра

new-title = Разгадай код: { $places } разных эмодзи в верном порядке.
new-classic = Каждая попытка приносит очки: чем ближе к коду, тем больше.
new-pegs = После каждой попытки видно, сколько эмодзи угадано, но не видно, какие.
new-blind = Результатов не будет видно до конца игры.
new-keyboard = <b>Выбери { $places } из этих { $n } эмодзи по порядку:</b>
new-instead = 🔄 Вот новый код.
new-next = ⏭ <b>Следующий уровень: { $level }.</b> Начнём через минуту после этой игры.
levels = 🪜 <b>Выбери уровень</b>
level-mode = Режим: { $mode }
level = <b>{ $name }</b>: { $places } из { $size } эмодзи

## Поле

card-title = 🔐 <b>Уровень «{ $level }»</b>
card-cracked = код разгадан!
card-ended = игра окончена
card-day = 📅 <b>{ $day }</b> · { $level }
card-room = 👥 <b>Комната { $code }</b> · { $level }
card-challenge = ⚔️ <b>Вызов</b> · { $level }
card-over = Код: { $symbols }
card-minutes = ⏳ { $n } мин
card-fingerprint = 🔒 Отпечаток кода: { $fingerprint }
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
card-names = 📖 Названия эмодзи
card-level = 🪜 Сменить уровень
card-other-game = ⏸ Другая игра
card-give-up = 🏳️ Сдаться
card-back = ◀ Назад к игре

## Поле для программы чтения с экрана

aloud-newest = Попытка { $n }: { $result }
aloud-earlier = Прошлые попытки:
aloud-used = { $name }, выбрано

## Результаты

result-classic = { $symbols }  { $total }/{ $most } · { $percent }%
result-pegs = { $symbols } 🟢{ $exact } 🔶{ $misplaced }
result-blind = { $symbols }  принято
result-crack = 🎉 <b>Код разгадан!</b>
result-best = рекорд { $best }
result-best-now = ✨ новый рекорд
result-left =
    { $n ->
        [one] осталась { $n } попытка
        [few] осталось { $n } попытки
       *[many] осталось { $n } попыток
    }
result-none-left = попыток не осталось
result-late = { $symbols } – поздно: код уже разгадан.
rank = { $n }-е место из { $of }
guess-safe =
    { $n ->
        [1] 🛟 Твоя попытка сохранена, результат будет чуть позже.
       *[many] 🛟 Твои попытки сохранены, результаты будут чуть позже.
    }

## Черновик и закрепление

composer = Твоя попытка: { $slots }
composer-copied = { $slots } Нажми на выделенное эмодзи, чтобы убрать его.
composer-pins = 📌 { $places }
composer-pin = { $symbol } на месте { $position }
pins = 📌 Закреплено: { $slots }
pins-rest =
    { $n ->
        [0] Закреплены все места. Нажми ✅, чтобы отправить эту попытку, или /unpin, чтобы изменить её.
        [one] Пришли только { $n } недостающее эмодзи или, как обычно, все { $places }.
       *[many] Пришли только { $n } недостающих эмодзи или, как обычно, все { $places }.
    }
pins-none = Ничего не закреплено. Чтобы 🍌 всегда стоял на третьем месте, отправь /pin 3 🍌.
perhaps = Это попытка? Нажми, чтобы отправить её.
accepted = Попытка принята: { $symbols }
not-your-game = Ты не участвуешь в этой игре. Начни свою: /new.
refused-key-reused = Эта попытка перепуталась с одной из прошлых и не засчитана. Отправь её ещё раз.
refused-hint-out-of-order = Подсказки идут по порядку. Сначала возьми предыдущую.
refused-not-in-room = Ты не в комнате. Создай свою или зайди к друзьям.
refused-review-failed = Не получилось разобрать эту игру. Попробуй позже.
button-failed = Не получилось. Попробуй ещё раз.

## Подсказки

hint = 💡 { $symbol } ({ $name }) есть в коде.
hint-cost = Подсказка стоит { $cost } очков.
hint-cost-rating = В рейтинге подсказка считается за одну попытку.
hint-cost-board = Подсказки снижают твои очки в этой игре.
hint-left =
    { $n ->
        [0] Это последняя подсказка в этой игре.
        [one] Осталась ещё { $n } подсказка.
        [few] Остались ещё { $n } подсказки.
       *[many] Осталось ещё { $n } подсказок.
    }
hint-private = 💡 Подсказка уже в нашем личном чате.
hint-start-first = 💡 Подсказки я присылаю лично. Открой { $bot }, запусти бота и попроси здесь снова. Подсказка не потрачена.
hint-start-first-nameless = 💡 Подсказки я присылаю лично. Открой чат со мной, запусти бота и попроси здесь снова. Подсказка не потрачена.

## Сдаться

vote =
    { $n ->
        [one] { $n } голос из { $needed } за то, чтобы сдаться.
        [few] { $n } голоса из { $needed } за то, чтобы сдаться.
       *[many] { $n } голосов из { $needed } за то, чтобы сдаться.
    }
vote-button = 🏳️ Сдаться { $votes }/{ $needed }
vote-how = Чтобы добавить свой, отправь /giveup.
vote-named = 🏳️ <b>{ $name }</b> хочет сдаться.
giveup-ask = 🏳️ Сдаться и увидеть код?
giveup-yes = Сдаться
giveup-no = Играть дальше
giveup-done = 🏳️ Хорошо.
giveup-kept = 💪 Играем дальше!

## Конец игры

# The [1] variant is quoted by the example test in both releases' documentation; see tests/compat.
ended-you-won =
    { $n ->
        [1] 🏆 <b>Код взломан с первой же попытки!</b> Невероятно!
        [one] 🏆 <b>Победа! Код разгадан за { $n } попытку!</b>
        [few] 🏆 <b>Победа! Код разгадан за { $n } попытки!</b>
       *[many] 🏆 <b>Победа! Код разгадан за { $n } попыток!</b>
    }
ended-other-won = 🏆 <b>Код разгадан! Побеждает { $winner }.</b>
ended-gave-up = 🏳️ <b>Сдаёмся.</b> В следующий раз получится!
ended-gave-up-together = 🏳️ <b>Вы сдались.</b> В следующий раз получится!
ended-clock = ⏰ <b>Время вышло!</b>
ended-out-of-guesses = 🏁 <b>Попытки закончились.</b> В следующий раз получится!
ended-out-of-guesses-together = 🏁 <b>Попытки закончились у всех.</b>
ended-moved = 🔀 <b>Эта игра окончена.</b> Группа стала супергруппой, и в ней уже идёт другая игра.
ended-over = 🏁 <b>Игра окончена.</b>
ended-daily = 📅 <b>Загадка дня за { $day } завершена.</b>
ended-daily-first = Первое место: { $winner }.
ended-daily-you = 🏆 Первое место – у тебя!
ended-best = Твой лучший результат: { $best }/{ $most }.
ended-best-pegs = Твой лучший результат: 🟢{ $exact } 🔶{ $misplaced }.
ended-rank = У тебя { $rank }.
ended-code = 🔓 Код: { $symbols }
ended-rating = Рейтинг: <b>{ $rating }</b> (без изменений)
ended-rating-up = 📈 Рейтинг: <b>{ $rating }</b> (+{ $change })
ended-rating-down = 📉 Рейтинг: <b>{ $rating }</b> (−{ $change })
ended-rating-how = Чтобы он рос, трать меньше попыток и подсказок.
ended-next = ▶️ Следующий раунд начнётся через минуту.
step-again = 🔁 Играть ещё
step-level-down = ⬇️ { $level }
step-level-up = ⬆️ { $level }
step-coach = 🧠 Разбор игры
step-top = 🏆 Таблица лидеров

## Советы в первой игре. В последней попытке $keep эмодзи на месте, $move на другом месте (всего $found), а $replace нет в коде.

guide-begin = 👉 Выбери любые { $n } эмодзи и нажми ✅ или просто напиши их.
guide-none = 👉 Ни одного из этих эмодзи в коде нет. Попробуй другие.
guide-order = 👉 Эмодзи верные, а порядок – нет! Переставь их все.
guide-swap = 👉 Эмодзи верные! Оставь { $keep } на месте, а остальные { $move } переставь.
guide-rest = 👉 Из этих эмодзи в коде только { $found }, значит, в нём есть и { $symbols }.
guide-in = 👉 Судя по результатам, { $symbols } точно есть в коде. Не убирай.
guide-out = 👉 Судя по результатам, { $symbols } в коде точно нет. Больше не бери.
guide-keep = 👉 Теперь { $keep } оставь на месте, а { $replace } замени.
guide-move = 👉 Теперь { $move } переставь, а { $replace } замени.
guide-mix = 👉 Теперь { $keep } оставь на месте, { $move } переставь, а { $replace } замени.
guide-skipped = 👍 Советы отключены.
guide-skip = Отключить советы
