### Errores de la Mini App, con el nombre api-REASON. Un rechazo que no figura aquí usa su mensaje del chat.

api-other = Algo falló. Prueba otra vez.
api-auth-missing = Para jugar, abre el juego desde Telegram.
api-auth-invalid = No pude iniciar tu sesión. Cierra el juego y vuelve a abrirlo desde Telegram.
api-auth-expired = Tu sesión expiró. Cierra el juego y vuelve a abrirlo.
api-unavailable = El juego no está disponible ahora. Prueba otra vez en un momento.
api-server-full = Hay mucha gente jugando. Prueba otra vez en un momento.
api-too-many-streams = Tienes el juego abierto en demasiadas ventanas. Cierra una para seguir aquí.
api-forgotten = Tus datos se eliminaron. Vuelve a abrir el juego para empezar de cero.
api-under-maintenance = 🛠 Estoy en mantenimiento. Vuelve en un rato.
api-banned = Tu acceso al juego está bloqueado. Aún puedes exportar o eliminar tus datos en nuestro chat.
api-too-much =
    { $n ->
        [one] ¡Más despacio! Prueba otra vez en { $n } segundo.
       *[other] ¡Más despacio! Prueba otra vez en { $n } segundos.
    }
api-too-fast = ¡Más despacio! Espera un momento antes del próximo intento.
api-not-a-member = Esta partida es solo para miembros del grupo. Si acabas de unirte, envía /board@{ $bot } en el grupo y prueba otra vez.
api-muted = No puedes jugar en este grupo mientras no tengas permiso para escribir en él.
api-member-unrecognized = Aún no me consta que estés en este grupo. Toca un emoji en el tablero del grupo o envía allí /board@{ $bot } y prueba otra vez.
api-membership-unknown = No pude comprobar que estás en este grupo. Toca un emoji en el tablero del grupo o envía allí /board@{ $bot } y prueba otra vez.
api-no-such-group = Ese enlace ya no funciona. Usa el botón del último tablero del grupo.
api-no-such-game = No encuentro esa partida.
api-not-your-game = No estás en esa partida.
api-no-game = No hay ninguna partida en curso.
api-game-over = Esa partida ya terminó.
api-day-over = Ese reto diario ya terminó. ¡Te espera el de hoy!
api-game-running = Primero termina tu partida actual.
api-nothing-to-give-up = No hay ninguna partida en la que rendirse.
api-daily-not-given-up = En el reto diario no puedes rendirte, pero sí cambiar a otra partida.
api-nothing-to-review = Aún no hay nada que analizar en esta partida.
api-unknown-argument = No reconozco tu zona horaria. Puedes activar el recordatorio en nuestro chat.
api-code-known = Ya jugaste con este código.
api-no-such-challenge = Ese duelo ya no está disponible.
api-bad-position = Este código no tiene tantos lugares.
api-pin-taken = Ese emoji ya está fijado en otro lugar.
api-nothing-to-share = Podrás compartir la partida cuando la termines.

## Sustituye a un nombre que parece vacío.

api-nameless = Sin nombre
