### Вызовы: друг разгадывает твой код.

challenge-begins = ⚔️ <b>{ $name } бросает тебе вызов: тот же код.</b> Результат: { $result }. Справишься лучше? Итог узнаете оба.
challenge-waits = Сначала закончи начатую игру. Потом этот код твой.
challenge-again = Играть этот код
duel-better = ⚔️ <b>{ $name } позади: твой результат лучше!</b>
duel-worse = ⚔️ <b>{ $name } впереди: на этот раз не ты.</b>
duel-same = ⚔️ <b>{ $name } и ты: ничья.</b>
duel-you = Ты: { $result }
duel-other = { $name }: { $result }
duel-cracked =
    { $n ->
        [one] { $n } попытка
        [few] { $n } попытки
       *[many] { $n } попыток
    }
duel-missed = код не взломан
refused-no-such-challenge = Этот вызов больше не действует. /new начинает твою игру.
refused-code-known = Этот код тебе уже знаком: такая игра у тебя была. /new даст новый.
