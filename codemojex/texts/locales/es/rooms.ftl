### Las salas, donde los amigos compiten por descifrar el mismo código.

invite =
    👥 <b>Tu sala: <code>{ $code }</code></b>
    ¡Descifra el código antes que tus amigos! Pueden unirse con este enlace o con <code>/join { $code }</code>
    { $link }
room-invitation = ¡A ver quién descifra antes un código secreto de emojis!
room-here = En la sala: { $names }
room-busy = { $name } (jugando el reto diario)
room-auto-start = Elige cuántas personas van a jugar y la partida empezará sola cuando estén todas.
room-awaits = La partida empieza cuando haya { $n } personas.
room-send = 💌 Invitar
room-start = ▶️ Empezar
room-friends = 👥 { $n }
room-new-code = 🔑 Nuevo enlace
room-leave = 🚪 Salir
room-open = 👥 Volver a la sala
room-put-out = ✖️ Quitar a { $name }
room-was-put-out = 🚪 Te quitaron de la sala. Vuelves a jugar a solas.
room-dormant = 💤 Hace tiempo que no juegas en la sala <code>{ $code }</code>, así que esta partida es individual.
joined = 👥 <b>¡Te uniste a la sala <code>{ $code }</code>!</b>
joined-with = También aquí: { $names }
joined-more = { $names } y { $n } más
joined-alone = Por ahora no hay nadie más.
joined-playing = La carrera ya empezó. ¡Haz tu primer intento!
joined-idle = Cuando no falte nadie, toca Empezar.
left = 👋 Saliste de la sala <code>{ $code }</code>. Vuelves a jugar a solas.
refused-leaves-race = 🏁 Estás en plena carrera. ¿Quieres dejarla y salir de la sala?
left-none = No estás en ninguna sala. Envía /invite para crear una.
member-joined = 👋 <b>{ $name }</b> se unió a tu sala.
member-joined-of = Ya hay { $here } de { $awaits } personas.
member-left = 👋 <b>{ $name }</b> salió de tu sala.
