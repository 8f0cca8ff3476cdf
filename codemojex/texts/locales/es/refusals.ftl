### Respuestas a intentos y comandos no válidos.

-free = No gastaste ningún intento.

## Intentos

refused-not-six = Un intento lleva { $places } emojis y enviaste { $count }. { -free }
refused-empty = Para hacer un intento, elige { $places } emojis de esta partida.
refused-not-a-name =
    { $n ->
        [one] No conozco ningún emoji llamado «{ $names }». { -free }
       *[other] No conozco estos nombres de emojis: «{ $names }». { -free }
    }
refused-too-long = Eso es demasiado largo para un intento. Envía solo { $places } emojis.
refused-unknown = En esta partida no hay { refused-unknown-place }. { -free }
refused-unknown-many = En esta partida no hay { $emojis }. { -free }
refused-unknown-place = { $shown } (lugar { $position })
refused-repeated = Los emojis no se repiten, y pusiste { $symbol } en los lugares { $first } y { $position }. { -free }
refused-forwarded = ↪️ Los mensajes reenviados no cuentan. Escribe tu intento.
refused-no-game = No hay ninguna partida en curso. Empieza una con /new.
refused-daily-paused = 📅 Aún tienes un reto diario por terminar.
refused-game-over = Esa partida ya terminó. Empieza otra con /new.
refused-out-of-guesses =
    { $n ->
        [1] Ya usaste tu único intento en esta partida.
       *[other] Ya usaste tus { $n } intentos en esta partida.
    }
refused-already-tried = Ya probaste eso en el intento { $number }. { -free }
refused-already-tried-points = Ya probaste eso y sacaste { $total } puntos. { -free }
refused-already-tried-pegs = Ya probaste eso: { $exact } en su lugar, { $misplaced } en otro lugar. { -free }
refused-too-fast =
    { $n ->
        [1] ¡Más despacio! El límite es de un intento por segundo. Ese no contó, así que envíalo otra vez.
       *[other] ¡Más despacio! El límite es de { $n } intentos por segundo. Ese no contó, así que envíalo otra vez.
    }
refused-too-slow =
    { $n ->
        [1] ¡Más despacio! El límite es de un intento por segundo. Ese no contó, así que envíalo otra vez.
       *[other] ¡Más despacio! El límite es de un intento cada { $n } segundos. Ese no contó, así que envíalo otra vez.
    }
refused-already-solved = Ya descifraste este reto. ¡Cada día hay uno nuevo!
refused-day-over = Se acabó el día, y con él el reto del { $day }. Juega el de hoy con /daily.
refused-stale-draft = Ese intento ya se envió. Usa los botones del último tablero.

## Acceso

refused-banned = Tu acceso al juego está bloqueado. Aún puedes exportar o eliminar tus datos con /privacy.
refused-too-much = ¡Más despacio! Espera un momento y prueba otra vez.
refused-forgotten = No tengo datos tuyos. Para empezar a jugar, envía /new o /daily.
refused-not-a-player = Para jugar, escribe desde tu cuenta, no de forma anónima ni como canal.
refused-admins-only = Solo los admins pueden cambiar los ajustes de este grupo.
refused-opened-by-admins = En este grupo, solo los admins pueden empezar partidas.
refused-room-not-yours = Eso solo puede hacerlo quien lleva más tiempo en la sala.

## Empezar y terminar partidas

refused-game-running = Ya hay una partida en curso. Mírala con /board o termínala con /giveup.
refused-game-running-alone = Ya tienes una partida en curso. ¿Sigues jugando, o te rindes y empiezas otra?
refused-game-running-here = Ya hay una partida en curso. ¿Empezamos la tuya cuando termine?
button-instead = Rendirme y empezar otra
button-next = ⏭ Jugarla después
refused-nothing-to-give-up = No hay ninguna partida en la que rendirse. Empieza una con /new.
refused-not-yours-to-give-up = Primero haz un intento, y luego podrás votar para que todos se rindan.
refused-daily-not-given-up = En el reto diario no puedes rendirte, pero sí salir con /leave y jugar otra partida.
refused-vote-counted = Ya votaste. Votos hasta ahora: { $n } de { $needed }.
refused-bad-option =
    No conozco la opción «{ $option }». Prueba algo como <code>/new difícil marcas animales 15</code>.
    Nivel: { $levels }
    Modo: { $modes }
    Tema: { $themes }
    Tiempo límite: de { $least } a { $most } minutos
refused-one-level = Elige un solo nivel: ¿{ $first } o { $option }?
refused-one-mode = Elige un solo modo: ¿{ $first } o { $option }?
refused-one-theme = Elige un solo tema: ¿{ $first } o { $option }?
refused-one-clock = Elige un solo tiempo límite: ¿{ $first } o { $option } minutos?
refused-bad-minutes = «{ $option }» no sirve como tiempo límite. Elige de { $least } a { $most } minutos, por ejemplo <code>/new 15</code>.

## Pistas y emojis fijados

refused-hint-just-given = Acabas de recibir una pista. Si quieres otra, espera un momento y vuelve a tocar.
refused-topic-unknown = Este botón es muy antiguo y no sé en qué tema está. Envía { $command } aquí.
refused-no-hints-left =
    { $n ->
        [1] Ya usaste tu única pista en esta partida.
        [2] Ya usaste tus dos pistas en esta partida.
       *[other] Ya usaste tus { $n } pistas en esta partida.
    }
refused-not-filling =
    { $n ->
        [0] Ya fijaste todos los lugares. Envía { $places } emojis cualesquiera de esta partida para probar los fijados, o suéltalos con /unpin.
        [1] Envía un emoji para el lugar libre, o los { $places }. Enviaste { $count }. { -free }
       *[other] Envía { $n } emojis para los lugares libres, o los { $places }. Enviaste { $count }. { -free }
    }
refused-bad-position = No existe el lugar «{ $position }». Elige del 1 al { $places }, por ejemplo <code>/pin 3 🍌</code>.
refused-not-one-symbol = Fija los emojis de uno en uno, por ejemplo <code>/pin 3 🍌</code>. Enviaste { $count }.
refused-not-on-keyboard = En esta partida no hay { $shown }.
refused-pin-taken = Ya fijaste { $symbol } en el lugar { $position }. Primero envía <code>/unpin { $position }</code>.

## Otros comandos

refused-unknown-argument = No entiendo «{ $argument }». Envía solo { $command }.
refused-other-argument = No entiendo «{ $argument }». Después de { $command } puedes añadir: { $known }.
refused-no-such-room = No encuentro la sala «{ $code }». Confirma el código de sala con quien te invitó.
refused-no-code = ¿A qué sala? Añade el código de sala que te dieron, por ejemplo <code>/join K7XM2P</code>.
refused-not-a-setting = No conozco ese ajuste o ese valor. Míralos todos en /settings.
refused-words = { $others } o { $last }
refused-other = Ahora no puedes hacer eso. Prueba con /help.

## Errores de un código secreto indicado en la línea de comandos

secret-not-six = en este nivel, el código debe tener { $places } emojis distintos, pero tiene { $count }.
secret-no-length = el código debe tener de { $least } a { $most } emojis distintos, pero tiene { $count }.
secret-too-long = el código es demasiado largo; debe ser una fila corta de emojis sin repetir.
secret-unknown =
    { $n ->
        [1] { $places } no está en el tema { $theme } del nivel { $level }; elige entre { $symbols }.
       *[other] { $places } no están en el tema { $theme } del nivel { $level }; elige entre { $symbols }.
    }
secret-repeated = los emojis no deben repetirse, pero { $symbol } está en los lugares { $first } y { $position }.
