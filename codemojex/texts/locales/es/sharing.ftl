### Resultados para compartir con amigos. Nunca muestran un emoji del código.

share-button = 💌 Compartir
share-send = 📤 Enviar a alguien
share-marks = 🟢 Emojis
share-picture = 🖼 Imagen
share-words = 📝 Texto
share-not-yet = Aún no hay nada que compartir. Prueba el reto de hoy: /daily
refused-nothing-to-share = Solo puedo compartir partidas que hayas terminado. Envía /share para ver tu último resultado.

## La primera línea de un resultado: Codemojex #335 · 4/10 + 1 pista · 🔥 3 días

share-daily-title = Codemojex #{ $number }
share-group = partida en grupo
share-streak =
    { $n ->
        [one] 🔥 { $n } día
       *[other] 🔥 { $n } días
    }

## El resultado en palabras.

share-cracked =
    { $n ->
        [1] ¡Lo descifré a la primera!
       *[other] ¡Lo descifré en { $n } intentos!
    }
share-cracked-hinted = ¡Lo descifré en { $result }!
share-missed = ¡Este pudo conmigo!
share-group-first = ¡Lo descifré para el grupo en el intento { $n }!
share-group-cracked = ¡Nuestro grupo lo descifró en el intento { $n }!
share-group-missed = ¡Este pudo con todo el grupo!

## La línea que va sobre el enlace.

share-challenge = ⚔️ Prueba con el mismo código. ¿Puedes ganarme?
share-challenge-lost = ⚔️ Prueba con el mismo código. ¿Lo descifras tú?
share-play = ¿Puedes descifrar un código de emojis?
share-daily-compare = 📅 ¿Puedes ganarme? Descifra el código de emojis de hoy y comparemos.
share-daily-lost = 📅 El código de emojis de hoy pudo conmigo. ¿Lo descifras tú?
share-daily-past = 📅 Cada día hay un código de emojis nuevo. Juega y comparemos.
share-daily = 📅 ¿Puedes descifrar el código de emojis de hoy?

## Modo inline.

offer-game = Desafía a alguien con tu último código
offer-daily = Comparte tu resultado del reto diario
offer-puzzle = Invita a alguien al reto diario
offer-puzzle-what = Un código nuevo cada día, el mismo para todos
offer-accept = Aceptar duelo
offer-play = Jugar
