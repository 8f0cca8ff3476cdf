### Hints.

hint = 💡 { $symbol } ({ $name }) está na posição { $position }.
# A hint from before version 0.3.0, which has no spot.
hint-symbol = 💡 { $symbol } ({ $name }) está no código.
hint-cost = Esta dica custa { $cost } pontos e conta como um palpite.
hint-cost-guess = Cada dica conta como um palpite no seu resultado.
hint-cost-board = Cada dica conta como um palpite e pode piorar sua classificação nesta partida.
hint-left =
    { $n ->
        [0] Essa foi sua última dica nesta partida.
        [1] Você tem mais uma dica.
       *[other] Você tem mais { $n } dicas.
    }
hint-group = 👥 Para o jogo em <b>{ $title }</b>:
hint-private = 💡 Mandei a dica no seu privado.
hint-start-first = 💡 Eu mando as dicas no privado. Abra { $bot }, toque em Iniciar e peça de novo aqui. Você não gastou nenhuma dica.
hint-start-first-nameless = 💡 Eu mando as dicas no privado. Abra um chat comigo, toque em Iniciar e peça de novo aqui. Você não gastou nenhuma dica.
