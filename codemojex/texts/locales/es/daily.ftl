### El reto diario.

daily-title = 📅 <b>Reto diario, { $day }</b> · { $places } emojis, el mismo código para todos
daily-title-big = 🌶️ <b>Reto del fin de semana, { $day }</b> · { $places } emojis, el mismo código para todos
daily-now = ¿Prefieres seguir más tarde? Envía /leave.
daily-cracked =
    { $n ->
        [1] 🏆 <b>¡Descifrado a la primera!</b>
       *[other] 🏆 <b>¡Descifrado en { $n } intentos!</b>
    }
daily-cracked-hinted = 🏆 <b>¡Descifrado en { $result }!</b>
daily-missed = 🏁 <b>Se acabaron los intentos.</b> ¡Suerte en el próximo reto!
daily-code = El código era <tg-spoiler>{ $symbols }</tg-spoiler>
daily-first = 🥇 ¡Hoy terminaste antes que nadie!
daily-chart = 🌍 Así les fue hoy a { NUMBER($n) } personas:
daily-chart-range = { $least }–{ $n } intentos · { $percent }%
daily-chart-missed = sin descifrar · { $percent }%
daily-chart-you = <b>{ $label }</b> ← tú
daily-kept = 🧊 ¡Racha a salvo! Puedes saltarte un día por semana.
daily-weeks =
    { $n ->
        [1] 🎉 ¡Una semana completa!
       *[other] 🎉 ¡{ $n } semanas completas!
    }
daily-calendar = 🗓 Tus días, una semana por fila:
daily-next = ⏳ Próximo reto: { $left }.
daily-next-now = 📅 Ya hay un reto nuevo: /daily
daily-streak =
    { $n ->
        [0] 🔥 Ahora no tienes racha.
        [1] 🔥 ¡Primer día de tu racha!
       *[other] 🔥 ¡Racha de { $n } días!
    }
daily-best-streak =
    { $n ->
        [one] Tu récord es de { $n } día.
       *[other] Tu récord es de { $n } días.
    }
daily-already = Ya terminaste el reto de hoy. Tu resultado está en camino.
daily-left = 📅 Reto diario en pausa. Puedes retomarlo hasta que cierre.
daily-left-for-good = 📅 Saliste del reto del { $day }. Ese día ya terminó, así que no podrás retomarlo.
in-daily = 📅 Sigues en el reto diario. Termínalo primero o envía /leave para pasar ya a la partida de tu sala.
daily-in-group = 📅 ¡Aquí, nada de spoilers! Juega el reto diario conmigo por privado: { $link }
daily-remind-in-private = 🔔 Los recordatorios son personales. Configura el tuyo en un chat privado conmigo: { $link }
button-daily = ▶️ Jugar
button-in-chat = 💬 Jugar en el chat
button-daily-in-chat = 💬 Reto en el chat
button-resume-daily = 📅 Retomar el reto diario
button-play-on = 🎲 Practicar
button-today = 📅 Reto de hoy

## La publicación diaria de un grupo.

post-rules = Resuélvelo por privado, sin spoilers. Gana el día quien use menos intentos, y la semana quien gane más días.
post-how = Toca Jugar para unirte al torneo: tus resultados saldrán aquí cada día.
post-how-app = Toca Jugar o Abrir app para unirte al torneo: tus resultados saldrán aquí cada día.
post-next = Toca Jugar para resolver el reto de hoy y unirte al torneo: tus resultados saldrán aquí cada día.
post-join = 🏅 Solo unirme
post-playing =
    { $n ->
        [one] ⏳ { $n } persona sigue jugando.
       *[other] ⏳ { $n } personas siguen jugando.
    }
post-yesterday =
    { $n ->
        [0] El código de ayer: { $symbols }
       *[other] El código de ayer: { $symbols } (descifrado por { $cracked } de { $n })
    }
post-over =
    📅 <b>Terminó el reto del { $day }.</b>
    El código era { $symbols }

## El tiempo que falta para algo.

in-hours = en { $hours } h
in-hours-minutes = en { $hours } h { $minutes } min
in-minutes = en { $minutes } min
