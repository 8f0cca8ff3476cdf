### Comparar el reto diario con amigos.

friends-button = 👥 Amigos
friends-title = 👥 <b>El reto de hoy entre amigos</b>
friends-none = Tus amigos aún no están aquí. Envíales tu enlace y descubre quién descifra el código de cada día en menos intentos.
friend-you = <b>Tú</b>
friend-missed = sin descifrar
friend-playing = jugando
friend-not-started = sin empezar
friends-week = 🏅 Días ganados esta semana: { $results }
friends-received =
    { $n ->
        [one] 🤝 { $names } quiere comparar resultados contigo.
       *[other] 🤝 { $names } quieren comparar resultados contigo.
    }
friends-sent = 📨 Esperando la respuesta de { $names }.

## Bajo el resultado propio. $results es una lista como «Bo 5 · Tú 6 · Cy jugando».

friends-today = 👥 Amigos: { $results }
friends-today-alone = 👥 Hoy te adelantaste a todos tus amigos.
friends-tip = 💌 Comparte tu resultado. Quien lo abra podrá compararse contigo cada día.

## En un recordatorio. $result es score-guesses, seguido de las pistas usadas.

reminder-friend-cracked = 👥 { $name } descifró el código de hoy en { $result }. ¿Puedes mejorarlo?
reminder-friends-more =
    { $n ->
        [1] También lo descifró otra persona de tu lista.
       *[other] También lo descifraron otras { $n } personas de tu lista.
    }
reminder-friend-won = 👑 Ayer ganó { $name } con { $result }. ¡Te toca!
reminder-you-won = 👑 Ayer ganaste tú. ¿Repetirás hoy?

## The day's one message about friends. $outcome is one of the five phrases that follow report-finished.

report-joined = 🤝 ¡<b>{ $name }</b> se unió con tu enlace!
report-joined-and-finished = 🤝 <b>{ $name }</b> se unió y { $outcome }.
report-finished = 📅 <b>{ $name }</b> { $outcome }.
report-beat-you = te ganó: { $theirs } contra { $yours }
report-lost = quedó detrás de ti: necesitó { $theirs }, y tú solo { $yours }
report-tied = empató contigo a { $theirs }
report-cracked = descifró el código de hoy en { $result }
report-missed = no pudo descifrar el código de hoy
report-your-turn = ¡Te toca!
report-more-joined =
    { $n ->
        [1] Hoy se unió una persona más.
       *[other] Hoy se unieron { $n } personas más.
    }
report-last = Pausaré estos avisos hasta que termines otro reto diario o abras /friends.
report-stop = 🔕 Desactivar estos avisos

## Añadir y quitar amigos.

friend-offer =
    👋 <b>{ $name }</b> te invita al reto de hoy.
    ¿Quieres comparar resultados cada día? Cada cual verá el nombre de la otra persona y cuántos intentos usó, pero nunca cuáles.
friend-added = 🤝 ¡Ya comparas resultados con <b>{ $name }</b>!
friend-you-won = 🏆 <b>¡Le ganaste a { $name }: { $yours } contra { $theirs }!</b>
friend-requested = 📨 Podrás comparar resultados en cuanto <b>{ $name }</b> también acepte.
friend-own-list-full = Llegaste al límite de { $limit } amigos. Quita a alguien para añadir a { $name }.
friend-other-list-full = { $name } llegó al límite de { $limit } amigos. ¡Pero puedes invitar a los tuyos!
friend-unavailable = Esa invitación ya no funciona. Pide un enlace nuevo a quien te la envió.
friends-edit = Toca un nombre para dejar de comparar. No verás sus resultados, esa persona no verá los tuyos y no le avisaré.
friend-removed = <b>{ $name }</b> ya no está en tu lista.
friend-link =
    💌 <b>Tu enlace</b>
    { $link }

    Quien lo abra podrá comparar contigo sus resultados del reto diario (hasta { $limit } amigos). Verá tu nombre y cuántos intentos usaste, pero nunca cuáles.
friend-link-replaced = 🔄 Tus enlaces anteriores ya no añaden amigos. Los amigos que tenías siguen aquí.
friends-button-add = 🤝 Comparar con { $name }
friends-button-result = 🤝 Mira si le ganaste a { $name }
friends-button-rival = 🤝 Comparar cada día
friends-button-invite = ➕ Invitar
friends-button-edit = ✖️ Quitar…
friends-button-replace = 🔄 Cambiar enlace

command-friends = Comparar el reto de hoy con amigos
    .synonyms = amigos, amigas, amigo, amiga, comparar
