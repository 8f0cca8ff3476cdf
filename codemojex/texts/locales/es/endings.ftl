### El mensaje que cierra una partida.

ended-you-won =
    { $n ->
        [1] 🏆 <b>¡Lo descifraste a la primera!</b> ¡Increíble!
       *[other] 🏆 <b>¡Lo descifraste en { $n } intentos!</b>
    }
ended-you-won-hinted = 🏆 <b>¡Lo descifraste en { $result }!</b>
ended-you-cracked =
    { $n ->
        [one] ✅ <b>Lo descifraste en { $n } intento.</b>
       *[other] ✅ <b>Lo descifraste en { $n } intentos.</b>
    }
ended-you-cracked-hinted = ✅ <b>Lo descifraste en { $result }.</b>
ended-other-won = 🏆 <b>¡{ $winner } descifró el código!</b>
ended-gave-up = 🏳️ <b>Te rendiste.</b> ¡Suerte en la próxima!
ended-gave-up-together = 🏳️ <b>Ganó el voto por rendirse.</b> ¡Suerte en la próxima!
ended-by-operator = 🛑 <b>Quien administra el bot terminó esta partida.</b>
ended-clock = ⏰ <b>¡Se acabó el tiempo!</b>
ended-out-of-guesses = 🏁 <b>Se acabaron los intentos.</b> ¡Suerte en la próxima!
ended-out-of-guesses-together = 🏁 <b>A nadie le quedan intentos.</b>
ended-moved = 🔀 <b>Esta partida terminó.</b> Telegram convirtió este grupo en un supergrupo, y allí ya hay otra partida en curso.
ended-over = 🏁 <b>Fin de la partida.</b>
ended-daily = 📅 <b>Se acabó el día, y con él el reto del { $day }.</b>
ended-daily-you = 🏆 ¡Lo descifraste antes que nadie!
ended-best = Tu mejor intento: { $best }/{ $most }.
ended-best-pegs = Tu mejor intento: 🟢{ $exact } 🔶{ $misplaced }.
ended-rank = Quedaste en el { $rank }.
ended-code = 🔓 El código: { $symbols }
ended-par =
    { $n ->
        [one] ⛳ El objetivo de este nivel es de { $n } intento.
       *[other] ⛳ El objetivo de este nivel es de { $n } intentos.
    }
ended-par-matched = ⛳ El objetivo es de { $n } intentos, ¡y lo igualaste!
ended-par-beaten = ⛳ El objetivo es de { $n } intentos, ¡y lo mejoraste!
ended-streak =
    { $n ->
        [one] 🔥 Racha diaria: { $n } día
       *[other] 🔥 Racha diaria: { $n } días
    }
ended-next = ▶️ La próxima partida empieza en un minuto.
step-again = 🔁 Otra partida
step-todays-puzzle = 📅 Jugar el reto de hoy
step-level-down = ⬇️ Nivel { $level }
step-level-up = ⬆️ Nivel { $level }
step-coach = 🧠 Ver análisis
step-solo = 👤 Jugar a solas
step-compare = 👥 Comparar cada día
