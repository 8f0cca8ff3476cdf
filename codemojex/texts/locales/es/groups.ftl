### Grupos.

board-moved = ⬇️ El tablero está ahora más abajo. Toca /board para verlo.

## The weekly contest.

contest-join = 🏅 Unirme al torneo
contest-invitation =
    { $n ->
        [0] Únete al torneo semanal para compartir aquí cada día cuántos intentos y pistas usaste. Gana el día quien use menos.
       *[other] 👥 Participantes del torneo semanal: { NUMBER($n) }. Únete para sumar victorias y compartir aquí tu resultado cada día.
    }
contest-joined = 🏅 ¡Ya participas! Cada día este grupo verá tu nombre y cuántos intentos y pistas usaste, juegues donde juegues. Una pista cuenta como un intento. Para salir, envía <code>/daily leave</code>.
contest-day-won =
    { $n ->
        [1] 👑 Ayer ganó <b>{ $names }</b> con { $score }.
       *[other] 👑 Ayer ganaron <b>{ $names }</b> con { $score }.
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
contest-paused = 💤 Nadie ha jugado en una semana, así que pauso estas publicaciones. Toca Jugar o envía /daily para reanudarlas.
contest-title = 🏅 <b>Torneo del reto diario · esta semana</b>
contest-no-wins = Aún no hay victorias: cada día cuenta cuando termina. Juega con /daily.
contest-no-races = 🏁 ¿Una carrera ahora mismo? Envía /new.
contest-listed = 👥 Tu resultado se comparte con { $groups }.
contest-lapsing = ⏳ ¿Sigues en { $groups }? Toca Jugar en su publicación diaria para seguir en el torneo.
contest-groups = 👥 Mis grupos
contest-menu = 👥 Estos grupos ven tu resultado diario. Si sales de un torneo, pierdes tus victorias en él, pero sigues en el grupo.
contest-leave = Salir del torneo: { $group }
contest-left = Saliste del torneo. El grupo ya no ve tus resultados.
contest-not-member = No participas en el torneo de este grupo.
contest-none = No participas en ningún torneo. Para unirte a uno, envía /daily en el grupo.
contest-lapsed = 👥 Hace 30 días que no te veo en <b>{ $group }</b>, así que dejé de compartir allí tus resultados. Para volver, toca Unirme en su publicación diaria.
