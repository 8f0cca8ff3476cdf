### The standings of one game.

board-running = 📋 <b>Classificação</b>
board-closed = 📋 <b>Última partida</b>
board-nobody = Nenhum palpite ainda. Mande { $places } emojis para começar!
board-nobody-did = Ninguém deu palpite.
board-code = O código era { $symbols }.
board-new = Mande /new para jogar de novo.
board-mine = Você está em { $rank }.
board-blind = Modo cego: os resultados só aparecem no final.
board-rank = { $rank }.
board-rank-far = { $rank }+.
board-winner = 🏆
board-unplaced = –
board-points = { $best }/{ $most }
board-hints = 💡 −{ $cost }
board-hinted = 💡×{ $hints }
board-pegs = { $exact } na posição certa, { $misplaced } na posição errada
board-left =
    { $n ->
        [1] Você ainda tem { $n } palpite.
       *[other] Você ainda tem { $n } palpites.
    }
board-none-left = Seus palpites acabaram.
board-until = ⏳ A partida vai até { $time }.
board-time-up = ⏰ Acabou o tempo! Revelando o código…
board-guesses =
    { $n ->
        [1] { $n } palpite
       *[other] { $n } palpites
    }
board-more =
    { $n ->
        [1] …e mais { $n } pessoa
       *[other] …e mais { $n } pessoas
    }

## A group's board

live-each =
    { $n ->
        [1] { $n } palpite por pessoa.
       *[other] { $n } palpites por pessoa.
    }
live-how = Para dar um palpite, toque nos botões, responda com { $places } emojis diferentes ou use /guess.
live-how-sees-all = Para dar um palpite, toque nos botões ou mande { $places } emojis diferentes.
