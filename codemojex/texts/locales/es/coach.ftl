### El entrenador: consejos durante la partida y análisis al terminar.

## Consejos

coach-ask =
    🔎 ¿Quieres un consejo para esta partida (nivel <b>{ $level }</b>)?
    Contaré los códigos posibles y te diré algo que se deduce de tus resultados.
    Si la partida es puntuable, con un consejo ya no podrá subir tu rating.
coach-yes = Pedir consejo
coach-no = No, gracias
coach-declined = 💪 ¡Tú puedes!
coach-counting = 🔎 Déjame pensar…
coach-private = 🔎 Te escribo por privado.
coach-start-first = 🔎 Doy los consejos por privado. Abre un chat conmigo, envía /start y vuelve a pedírmelo.
coach-waits = 🔎 Primero haz un intento, así tengo por dónde empezar.
coach-fails = 🔎 Lo siento, algo falló. Pídemelo otra vez.
coach-left =
    { $n ->
        [1] 🔎 Queda <b>un solo código</b> posible.
       *[other] 🔎 Quedan <b>{ NUMBER($n) } códigos</b> posibles.
    }
coach-in = { $symbol } tiene que estar en el código.
coach-out = { $symbol } no puede estar en el código.
coach-some =
    { $n ->
        [1] De { $symbols }, hay exactamente uno en el código.
       *[other] De { $symbols }, hay exactamente { $n } en el código.
    }
coach-placed = { $symbol } tiene que ir en el lugar { $place }.
coach-unplaced = { $symbol } no puede ir en el lugar { $place }.
coach-nothing = Aún no tengo ningún consejo. Haz otro intento.

## La lección que abre un análisis

coach-lesson-solvable =
    🔎 <b>Podías haberlo descifrado en el intento { $number }.</b>
    Para entonces, solo quedaba un código posible.
coach-lesson-sooner =
    🔎 <b>¡Lo lograste!</b>
    Podías haber ganado en el intento { $number }: para entonces, solo quedaba un código posible.
coach-lesson-won =
    🔎 <b>¡Lo lograste!</b>
    Para la próxima: el intento { $number } no podía ser el código.
coach-lesson-almost =
    🔎 <b>¡Te faltó un solo intento!</b>
    Después del último, solo quedaba un código posible.
coach-lesson-impossible = 🔎 <b>El intento { $number } no podía ser el código.</b>
coach-lesson-consistent = 🔎 <b>¡Qué buena lógica!</b> Cada intento encajaba con tus resultados anteriores.
coach-lesson-progress = 🔎 <b>¡Bien jugado!</b> Cada intento te acercó un poco más.
coach-lesson-lucky = 🔎 <b>¡Descifrado a la primera!</b> Había { NUMBER($before) } códigos posibles.
coach-lesson-narrowed = 🔎 <b>Pasaste de { NUMBER($before) } códigos posibles a { NUMBER($after) }.</b>

## El resto de un análisis

coach-after-each = Códigos posibles antes → después de cada intento:
coach-guess = <b>{ $number }.</b> { $symbols } { NUMBER($before) } → { NUMBER($after) }
coach-guess-cracked = <b>{ $number }.</b> { $symbols } 🎉
coach-hint = 💡 Antes de este intento, una pista mostró { $symbol } en el lugar { $place }.
coach-hint-symbol = 💡 Antes de este intento, una pista mostró que { $symbol } estaba en el código.
coach-hint-after = 💡 Después de este intento, una pista mostró { $symbol } en el lugar { $place }.
coach-hint-symbol-after = 💡 Después de este intento, una pista mostró que { $symbol } estaba en el código.
coach-first = Para empezar, cualquier intento es igual de bueno.
coach-only = Era el único código posible.
coach-hit = ¡Acertaste entre { NUMBER($n) } códigos posibles!
coach-ruled-out =
    { $n ->
        [1] Ya sabías que { $symbols } no estaba en el código.
       *[other] Ya sabías que { $symbols } no estaban en el código.
    }
coach-and = { $others } y { $last }
coach-not-there = Ya se podía descartar { $symbol } en el lugar { $place }.
coach-against = No encajaba con el resultado del intento { $number }.
coach-against-hint = El intento no encajaba con la pista sobre { $symbol }.
coach-fitted = El intento encajaba con todo lo que sabías.
coach-useful = Aun así, fue una prueba útil.
coach-best = { $symbols } era un intento mejor, y encajaba con todos los resultados.
coach-best-only = Solo encajaba { $symbols }.
coach-probe =
    { $n ->
        [1] { $symbols } no podía ganar, pero era mejor prueba: casi siempre dejaría un solo código.
       *[other] { $symbols } no podía ganar, pero era mejor prueba: dejaría solo unos { NUMBER($n) } códigos.
    }

## Rechazos

refused-nothing-to-review = Aún no tienes partidas terminadas que analizar. Empieza una con /new.
refused-not-coached-daily = ¡En el reto diario no hay consejos! Pídeme un análisis cuando termines.
refused-not-coached-link = ¡Contra tus amigos no hay consejos! Pídeme un análisis después de la partida.
refused-not-coached-group = En este grupo, el entrenador solo ayuda después de la partida. Un admin puede cambiarlo en /settings.
refused-mode-not-coached = En este modo no hay entrenador. Prueba el modo { $modes }.
