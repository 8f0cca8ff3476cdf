### Grupos.

board-moved = ⬇️ El tablero está ahora más abajo. Toca /board para verlo.

## The weekly contest.

contest-join = 🏅 Unirme al torneo
contest-joined = 🏅 ¡Ya participas! Cada día este grupo verá tu nombre y cuántos intentos y pistas usaste, juegues donde juegues. Una pista cuenta como un intento. Para salir, envía <code>/daily leave</code>.
contest-day-won =
    { $n ->
        [1] 👑 Ayer ganó <b>{ $names }</b> con { $score }.
       *[other] 👑 Ayer ganaron <b>{ $names }</b> con { $score }.
    }
contest-day-won-on =
    { $n ->
        [1] 👑 El { $day } ganó <b>{ $names }</b> con { $score }.
       *[other] 👑 El { $day } ganaron <b>{ $names }</b> con { $score }.
    }
contest-with-hints = { $score }, contando las pistas
contest-week-won =
    { $n ->
        [1] 🏆 ¡<b>{ $names }</b> ganó la semana pasada con { $wins }!
       *[other] 🏆 ¡<b>{ $names }</b> ganaron la semana pasada con { $wins } cada uno!
    }
contest-streak =
    { $n ->
        [one] 🔥 Racha del grupo: { $n } día
       *[other] 🔥 Racha del grupo: { $n } días
    }
contest-more = { $names } y { NUMBER($n) } más
contest-paused = 💤 Nadie ha jugado en una semana, así que pauso estas publicaciones hasta que alguien juegue o envíe /daily.
contest-title = 🏅 <b>Torneo del reto diario · esta semana</b>
contest-no-wins = Aún no hay victorias: cada día cuenta cuando termina. Juega con /daily.
contest-no-races = 🏁 ¿Una carrera ahora mismo? Envía /new.
contest-standing =
    { $n ->
        [1] 📊 { $group }: nadie terminó antes que tú.
       *[other] 📊 { $group }: por ahora, { $rank }.
    }
contest-your-group = Tu grupo
contest-listed = 👥 Tu resultado se comparte con { $groups }.
contest-first-result =
    { $is_listed ->
        [1] 🏅 Ya participas en su torneo.
       *[0] 🏅 Ya participas en el torneo de { $groups }.
    } Tu resultado cuenta cada día, juegues donde juegues. Para salir, toca Mis grupos.
contest-lapsing = ⏳ ¿Sigues en { $groups }? Toca Jugar en su publicación diaria para seguir en el torneo.
contest-left-out = 🏅 No participas en el torneo del grupo. Para unirte, vuelve al grupo y toca Jugar en el reto del día.
contest-posted = 📅 El reto de hoy ya está publicado aquí. Toca su botón Jugar.
contest-groups = 👥 Mis grupos
contest-menu = 👥 Estos grupos muestran tus resultados diarios o tus victorias. Si sales de un torneo, pierdes tus victorias en él, pero sigues en el grupo.
contest-leave = Salir del torneo: { $group }
contest-left = Saliste del torneo. El grupo ya no ve tus resultados.
contest-not-member = No participas en el torneo de este grupo.
contest-none = No participas en ningún torneo. Para unirte a uno, envía /daily en el grupo.
contest-lapsed = 👥 Hace 30 días que no te veo en <b>{ $group }</b>, así que dejé de compartir allí tus resultados. Para volver, toca Jugar en su publicación diaria.
contest-offer-play = 📅 ¡Aquí, nada de spoilers! Resuelve el reto de hoy por privado. { post-how }
    .button = { button-daily }
contest-offer-join = 🏅 Únete al torneo de este grupo y tu resultado diario aparecerá aquí cada día, juegues donde juegues.
    .button = { contest-join }
contest-offer-leave = Si sales del torneo de este grupo, dejas de aparecer en él y pierdes tus victorias.
    .button = Salir del torneo
contest-offer-schedule = 📅 Un admin puede elegir cuándo publico aquí el reto diario, o desactivar las publicaciones.
    .button = ⚙️ Publicación diaria
