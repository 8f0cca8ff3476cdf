### Pistas.

hint = 💡 { $symbol } ({ $name }) va en el lugar { $position }.
hint-symbol = 💡 { $symbol } ({ $name }) está en el código.
hint-cost = Esta pista cuesta { $cost } puntos y cuenta como un intento.
hint-cost-guess = Una pista cuenta como un intento en tu resultado.
hint-cost-board = Una pista cuenta como un intento y puede bajarte de puesto en esta partida.
hint-left =
    { $n ->
        [0] Era tu última pista en esta partida.
        [1] Te queda una pista.
       *[other] Te quedan { $n } pistas.
    }
hint-group = 👥 Para la partida de <b>{ $title }</b>:
hint-private = 💡 Te envié la pista por privado.
hint-start-first = 💡 Doy las pistas por privado. Abre { $bot }, toca Iniciar y vuelve a pedirla aquí. No gastaste ninguna pista.
hint-start-first-nameless = 💡 Doy las pistas por privado. Abre un chat conmigo, toca Iniciar y vuelve a pedirla aquí. No gastaste ninguna pista.
