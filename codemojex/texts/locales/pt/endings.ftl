### The message that ends a game.

ended-you-won =
    { $n ->
        [1] 🏆 <b>Você decifrou de primeira!</b> Incrível!
       *[other] 🏆 <b>Você decifrou em { $n } palpites!</b>
    }
ended-you-won-hinted = 🏆 <b>Você decifrou em { $result }!</b>
# The reader cracked the code of a challenge, but their rival did better.
ended-you-cracked =
    { $n ->
        [1] ✅ <b>Você decifrou em { $n } palpite.</b>
       *[other] ✅ <b>Você decifrou em { $n } palpites.</b>
    }
ended-you-cracked-hinted = ✅ <b>Você decifrou em { $result }.</b>
ended-other-won = 🏆 <b>{ $winner } decifrou o código!</b>
ended-gave-up = 🏳️ <b>Você desistiu.</b> Fica para a próxima!
ended-gave-up-together = 🏳️ <b>A votação decidiu pela desistência.</b> Fica para a próxima!
ended-by-operator = 🛑 <b>Quem administra o bot encerrou este jogo.</b>
ended-clock = ⏰ <b>Acabou o tempo!</b>
ended-out-of-guesses = 🏁 <b>Acabaram os palpites.</b> Fica para a próxima!
ended-out-of-guesses-together = 🏁 <b>Acabaram os palpites de todo mundo.</b>
ended-moved = 🔀 <b>Esta partida acabou.</b> O Telegram transformou este grupo em supergrupo, e lá já tem outra partida em andamento.
ended-over = 🏁 <b>Fim de jogo.</b>
ended-daily = 📅 <b>O dia acabou, e o enigma de { $day } também.</b>
ended-daily-you = 🏆 Você decifrou antes de todo mundo!
ended-best = Seu melhor resultado: { $best }/{ $most }.
ended-best-pegs = Seu melhor resultado: 🟢{ $exact } 🔶{ $misplaced }.
ended-rank = Você ficou em { $rank }.
ended-code = 🔓 O código: { $symbols }
# The target: the number of guesses that a good game takes.
ended-par =
    { $n ->
        [1] ⛳ A meta deste nível é { $n } palpite.
       *[other] ⛳ A meta deste nível é de { $n } palpites.
    }
ended-par-matched = ⛳ A meta era { $n }, e você cravou!
ended-par-beaten = ⛳ A meta era { $n }, e você fez ainda melhor!
ended-streak =
    { $n ->
        [1] 🔥 Sequência: { $n } dia
       *[other] 🔥 Sequência: { $n } dias
    }
ended-next = ▶️ A próxima partida começa em um minuto.
step-again = 🔁 Jogar de novo
step-todays-puzzle = 📅 Jogar o enigma de hoje
step-level-down = ⬇️ Nível { $level }
step-level-up = ⬆️ Nível { $level }
step-coach = 🧠 Ver análise
step-solo = 👤 Jogar solo
step-compare = 👥 Comparar todo dia
