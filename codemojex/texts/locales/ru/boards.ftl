### Положение игроков в одной игре.

board-running = 📋 <b>Положение игроков</b>
board-closed = 📋 <b>Последняя игра</b>
board-nobody = Попыток пока нет. Пришли { $places } эмодзи!
board-nobody-did = Попыток не было.
board-code = Был загадан код { $symbols }.
board-new = Сыграть ещё: /new
board-mine = У тебя { $rank }.
board-blind = Игра вслепую: результаты откроются в конце.
board-rank = { $rank }.
board-rank-far = { $rank }+.
board-winner = 🏆
board-unplaced = –
board-points = { $best }/{ $most }
board-hints = 💡 −{ $cost }
board-hinted = 💡×{ $hints }
board-pegs = { $exact } на месте, { $misplaced } на другом месте
board-left =
    { $n ->
        [one] У тебя осталась { $n } попытка.
        [few] У тебя осталось { $n } попытки.
       *[many] У тебя осталось { $n } попыток.
    }
board-none-left = Попытки закончились.
board-until = ⏳ Игра идёт до { $time }.
board-time-up = ⏰ Время вышло! Сейчас покажу код.
board-guesses =
    { $n ->
        [one] { $n } попытка
        [few] { $n } попытки
       *[many] { $n } попыток
    }
board-more =
    { $n ->
        [one] … и ещё { $n } игрок
        [few] … и ещё { $n } игрока
       *[many] … и ещё { $n } игроков
    }

## Поле в группе

live-each =
    { $n ->
        [one] У каждого { $n } попытка.
        [few] У каждого { $n } попытки.
       *[many] У каждого { $n } попыток.
    }
live-how = Собери попытку кнопками или пришли { $places } разных эмодзи в ответ либо после /guess.
live-how-sees-all = Собери попытку кнопками или пришли { $places } разных эмодзи.
