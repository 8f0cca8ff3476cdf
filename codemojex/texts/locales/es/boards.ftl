### Las posiciones de una partida.

board-running = 📋 <b>Posiciones</b>
board-closed = 📋 <b>Última partida</b>
board-nobody = Aún no hay intentos. ¡Envía { $places } emojis para empezar!
board-nobody-did = Nadie lo intentó.
board-code = El código era { $symbols }.
board-new = Envía /new para jugar otra vez.
board-mine = Vas en el { $rank }.
board-blind = Partida a ciegas: los resultados se revelan al final.
board-rank = { $rank }.
board-rank-far = { $rank }+.
board-winner = 🏆
board-unplaced = –
board-points = { $best }/{ $most }
board-hints = 💡 −{ $cost }
board-hinted = 💡×{ $hints }
board-pegs = { $exact } en su lugar, { $misplaced } en otro lugar
board-left =
    { $n ->
        [one] Te queda { $n } intento.
       *[other] Te quedan { $n } intentos.
    }
board-none-left = No te quedan intentos.
board-until = ⏳ Fin de la partida: { $time }.
board-time-up = ⏰ ¡Se acabó el tiempo! Veamos el código…
board-guesses =
    { $n ->
        [one] { $n } intento
       *[other] { $n } intentos
    }
board-more =
    { $n ->
        [one] …y { $n } persona más
       *[other] …y { $n } personas más
    }

## El tablero de un grupo

live-each =
    { $n ->
        [one] { $n } intento por persona.
       *[other] { $n } intentos por persona.
    }
live-how = Para jugar, toca los botones, responde con { $places } emojis distintos o usa /guess.
live-how-sees-all = Para jugar, toca los botones o envía { $places } emojis distintos.
