### Empezar y jugar una partida.

## Una partida nueva

new-title = Descifra el código: { $places } emojis distintos, en orden.
new-classic = Cada intento da puntos. Cuanto más te acercas, más consigues.
new-pegs = El resultado dice cuántos emojis acertaste, pero no cuáles.
new-blind = No verás ningún resultado hasta el final de la partida.
new-keyboard = <b>Elige { $places } de estos { $n } emojis, en orden:</b>
new-instead = 🔄 Aquí tienes un código nuevo.
new-next = ⏭ <b>Siguiente nivel: { $level }.</b> Empieza un minuto después de esta partida.
levels = 🪜 <b>Elige un nivel</b>
level-mode = Modo: { $mode }
level = <b>{ $name }</b>: elige { $places } de { $size } emojis

## Resultados

result-classic = { $symbols }  { $total }/{ $most } · { $percent }%
result-pegs = { $symbols } 🟢{ $exact } 🔶{ $misplaced }
result-blind = { $symbols }  intento guardado
result-crack = 🎉 <b>¡Ese es el código!</b>
result-best = mejor: { $best }
result-best-now = ✨ el mejor hasta ahora
result-left =
    { $n ->
        [one] queda { $n } intento
       *[other] quedan { $n } intentos
    }
result-none-left = no quedan intentos
result-late = { $symbols } llegó tarde: el código ya estaba descifrado.
rank = puesto { $n } de { $of }
guess-safe =
    { $n ->
        [1] 🛟 Tu intento está guardado. El resultado está en camino.
       *[other] 🛟 Tus intentos están guardados. Los resultados están en camino.
    }

## Borradores y emojis fijados

composer = Tu intento: { $slots }
composer-copied = { $slots } Toca un emoji resaltado para quitarlo.
composer-pins = 📌 { $places }
composer-pin = { $symbol } en el lugar { $position }
check-fits = 👌 Encaja con todos los resultados hasta ahora.
check-draft = No puede ser el código.
check-tried = Ya probaste esto.
check-tried-group = Esto ya se probó.
check-typed = Ese no podía ser el código.
check-brief = El intento { $n } ya lo había descartado.
check-row = n.º { $n }
check-marks = Del intento { $n }, { $advice }.
check-marks-symbols = De { $symbols }, { $advice }.
check-keep-move = deja { $keep } en su lugar y mueve { $move }
check-then-drop = { $advice }; descarta el resto
check-keep = deja { $keep } en su lugar y descarta el resto
check-move = mueve { $move } y descarta el resto
check-move-all = usa los mismos emojis, todos en otro lugar
check-none = no uses ningún emoji
check-scored = Dio { $seen }.
check-score = El intento { $n } habría dado { $result }, no { $seen }.
check-score-symbols = { $symbols } habría dado { $result }, no { $seen }.
pins = 📌 Fijados: { $slots }
pins-rest =
    { $n ->
        [0] Ya fijaste todos los lugares. Toca ✅ para enviar este intento o usa /unpin para cambiarlo.
        [1] Envía solo el emoji que falta. Lo fijado se mantiene aunque envíes los { $places }.
       *[other] Envía solo los { $n } emojis que faltan. Lo fijado se mantiene aunque envíes los { $places }.
    }
pins-none = No hay nada fijado. Para dejar 🍌 en el lugar 3 de cada intento, envía <code>/pin 3 🍌</code>.
pins-cleared = 📌 Listo. Ya no queda nada fijado.
perhaps = ¿Es un intento? Toca el botón para enviarlo.
accepted = Intento enviado: { $symbols }
not-your-game = No estás en esa partida. Envía /new para empezar la tuya.
refused-key-reused = Ese intento se confundió con uno anterior y no contó. Envíalo otra vez.
refused-hint-out-of-order = Las pistas van de una en una. Pide primero la anterior.
refused-not-in-room = No estás en ninguna sala. Crea una o únete a la de tus amigos.
refused-review-failed = No pude analizar esta partida. Prueba más tarde.
button-failed = Algo falló. Prueba otra vez.

## Rendirse

vote = Votos para rendirse: { $n } de { $needed }.
vote-none = Ahora nadie vota por rendirse.
vote-button = 🏳️ Rendirse { $votes }/{ $needed }
vote-how = Envía /giveup para sumar tu voto.
vote-named = 🏳️ <b>{ $name }</b> quiere rendirse.
giveup-ask = 🏳️ ¿Quieres rendirte y ver el código?
giveup-yes = Me rindo
giveup-no = Seguir jugando
giveup-done = 🏳️ De acuerdo.
giveup-kept = 💪 ¡Ánimo!

## Consejos de la primera partida. Del último intento, $keep emojis están en su lugar, $move van en otro lugar
## ($found en total) y $replace no están en el código.

guide-begin = 👉 Toca { $n } emojis cualesquiera y luego ✅, o escríbelos.
guide-none = 👉 Ninguno de estos emojis está en el código. Prueba con otros.
guide-order = 👉 ¡Son estos emojis, pero en otro orden! Muévelos todos.
guide-swap = 👉 ¡Son estos emojis! Deja { $keep } en su lugar y reordena los otros { $move }.
guide-rest = 👉 El código solo tiene { $found } de estos, así que también debe llevar { $symbols }.
guide-in = 👉 Según tus resultados, { $symbols } está en el código. Sigue usando ese emoji.
guide-out = 👉 Según tus resultados, { $symbols } no está en el código. Descarta ese emoji.
guide-keep = 👉 Prueba esto: deja { $keep } en su lugar y sustituye { $replace }.
guide-move = 👉 Prueba esto: mueve { $move } y sustituye { $replace }.
guide-mix = 👉 Prueba esto: deja { $keep } en su lugar, mueve { $move } y sustituye { $replace }.
guide-skipped = 👍 Consejos desactivados.
guide-skip = Ocultar consejos
guide-stuck = 🤔 ¿Te atascaste? Toca Pista y pondré un emoji en su lugar.
