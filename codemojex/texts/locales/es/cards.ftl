### El tablero de una partida.

card-title = 🔐 <b>Nivel { $level }</b>
card-cracked = ¡descifrado!
card-ended = fin de la partida
card-day = 📅 <b>Reto diario</b>, { $day } · { $level }
card-room = 👥 <b>Sala { $code }</b> · nivel { $level }
card-challenge = ⚔️ <b>Duelo</b> · nivel { $level }
card-over = El código era { $symbols }
card-until = ⏳ fin: { $time }
card-closes = ⏳ Cierre de este reto: { $left }.
card-streak =
    { $n ->
        [one] 🔥 Racha de { $n } día
       *[other] 🔥 Racha de { $n } días
    }
card-to-beat = ⚔️ Supera a { $name }: { $result }
card-fingerprint = 🔒 Sello del código: { $fingerprint }
card-weekend = 🌶️ El reto del fin de semana es mucho más difícil que los demás. ¡Ve con calma!
card-hint-spot = { $symbol } en el lugar { $position }
card-hint-symbol = { $symbol } está en el código
card-classic = { $total }/{ $most } · { $percent }%
card-pegs = { $exact } en su lugar, { $misplaced } en otro lugar
card-blind = Intento guardado.
card-late = demasiado tarde
card-legend-classic = Un emoji vale 100 en su lugar, y 20 menos por cada lugar de distancia.
card-legend-pegs = 🟢 en su lugar · 🔶 en otro lugar
card-legend-blind = 🙈 A ciegas: los puntos se revelan al final.
card-earlier = ◀ Anteriores
card-later = Siguientes ▶
card-last = ↩️ Anterior
card-hint = 💡 Pista
card-more = ⋯ Más
card-help = ❓ Cómo jugar
card-names = 📖 Nombres
card-level = 🪜 Cambiar nivel
card-other-game = ⏸ Otra partida
card-give-up = 🏳️ Rendirme
card-back = ◀ Volver a la partida

## El tablero, para un lector de pantalla

aloud-newest = Intento { $n }: { $result }
aloud-earlier = Intentos anteriores:
aloud-used = { $name }, en uso
