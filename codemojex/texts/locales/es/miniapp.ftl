### La Mini App. Estos mensajes son texto plano, no HTML. La página les da formato por sí misma, así que solo pueden
### contener texto y variables, y como mucho un selector sobre $n.

## La barra superior y los menús

app-title-solo = Nivel { $level }
app-title-challenge = Duelo
app-title-room = Carrera · { $level }
app-title-group = Grupo · { $level }
app-guesses-left =
    { $n ->
        [0] Sin intentos
        [one] Queda { $n } intento
       *[other] Quedan { $n } intentos
    }
app-finished = Fin de la partida
app-cracked = ¡Descifrado!
app-closes-soon = cierra pronto
app-time-left = Tiempo restante:
app-reconnecting = Reconectando…
app-games = Elige cómo jugar
app-menu = Menú
app-back = Volver
app-close = Cerrar
app-cancel = Cancelar
app-not-now = Ahora no
app-loading = Cargando…
app-load-again = No se pudo cargar. Reintentar
app-solo = Individual
app-solo-about = Juega a tu ritmo
app-daily = Reto diario
app-daily-new = El mismo código para todos
app-daily-playing = Sigue donde lo dejaste
app-daily-finished = Terminado. Mira tu resultado
app-race = Carrera en vivo
app-race-about = Descífralo antes que tus amigos
app-group = Partida en grupo
app-group-about = Todo el grupo juega con el mismo código y ve todos los intentos. Gana quien lo descifre primero.
app-change-level = Cambiar nivel
app-level = Nivel
app-level-size = { $places } de { $keys } emojis
app-more = Más
app-theme = Emojis
app-mode = Modo
app-play-in-chat = Jugar en el chat
app-play-solo-in-chat = Partida individual en el chat
app-back-to-chat = Volver al chat
app-mode-pegs = Ves cuántos emojis aciertas.
app-mode-classic = Solo ves los puntos.
app-mode-blind = No ves resultados hasta el final.
app-fingerprint = Sello del código
app-fingerprint-about = El código se eligió antes de tu primer intento. Para comprobarlo, envía /verify al bot después de la partida.

## El tablero

app-guesses = Intentos
app-guess = Intento { $number }: { $names }. { $result }.
app-feed-guess = { $name }: { $names }. { $result }.
app-start-from = Partir de este intento
app-result-marks = { $exact } en su lugar, { $misplaced } en otro lugar
app-result-exact = { $exact } en su lugar
app-result-points = { $points } de { $most } puntos
app-result-pending = Comprobando
app-result-late = Muy tarde
app-result-hidden = Resultado oculto
app-right-spot = en su lugar
app-wrong-spot = en otro lugar
app-legend-points = Llega a { $most } para descifrarlo
app-legend-blind = Los resultados se revelan al final
app-waiting = No te quedan intentos. Verás el código cuando termine la partida.
app-weekend = El reto del fin de semana es mucho más difícil. ¡Ve con calma!
app-draft = Tu intento
app-draft-ready = Listo para enviar: { $names }
app-check-fits = Encaja con todos los resultados hasta ahora.
app-check-draft = No puede ser el código.
app-check-tried = Ya probaste esto.
app-check-tried-group = Esto ya se probó.
app-check-marks = Del intento { $number }, { $advice }.
app-check-marks-marked = Del intento marcado, { $advice }.
app-check-keep-move = deja { $keep } en su lugar y mueve { $move }
app-check-then-drop = { $advice }; descarta el resto
app-check-keep = deja { $keep } en su lugar y descarta el resto
app-check-move = mueve { $move } y descarta el resto
app-check-move-all = usa los mismos emojis, todos en otro lugar
app-check-none = no uses ningún emoji
app-check-scored = Dio { $seen }.
app-check-score = El intento { $number } habría dado { $result }, no { $seen }.
app-check-score-marked = El intento marcado habría dado { $result }, no { $seen }.
app-draft-full = No quedan lugares libres. Toca uno para cambiarlo.
app-draft-incomplete = Primero llena todos los lugares.
app-already-tried = Ya probaste eso en el intento { $number }.
app-still-sending = Aún estoy enviando tu último intento…
app-outage-guess-saved = Tu intento está guardado. Lo enviaré en cuanto pueda.
app-outage-retrying = Sin conexión con el juego. Seguiré probando.
app-outage-maintenance = En mantenimiento. Tu partida está a salvo.
app-slot = Lugar { $spot }: { $name }
app-slot-empty = Lugar { $spot }: vacío
app-slot-locked = Lugar { $spot }, fijado: { $name }
app-keys = Emojis
app-key-crossed-out = { $name }, emoji tachado
app-key-restored = { $name }, ya sin tachar
app-key-hinted = { $name }, está en el código
app-key-hinted-spot = { $name }, va en el lugar { $spot }
app-submit = Enviar
app-erase = Borrar
app-notes = Notas
app-notes-how = Toca un emoji para tacharlo o un lugar para fijarlo. Al terminar, toca Notas otra vez.
app-is-locked = Ese emoji está fijado. Mantén presionado su lugar para soltarlo.
app-lock-empty = Primero pon un emoji en ese lugar.

## Consejos de la primera partida

app-tip-begin = Escondí un código de { $n } emojis distintos. Elige { $n } para hacer tu primer intento.
app-tip-submit = ¡Muy bien! Toca Enviar para ver cuánto te acercas.
app-tip-marks = { $exact } en su lugar, { $misplaced } en otro lugar. Pero ¿cuáles? ¡Prueba otra vez!
app-tip-none = Ninguno de esos está en el código. ¡Eso descarta mucho!
app-tip-reuse = Toca un intento anterior para partir de él y arrastra los emojis para reordenarlos.
app-tip-notes = Mantén presionado un emoji para tacharlo, o un lugar para fijarlo si lo tienes claro.
app-tip-stuck = ¿Te atascaste? Toca Pista y pondré un emoji en su lugar.
app-hide-tips = Ocultar consejos

## Cómo jugar

app-help = Cómo jugar
app-help-goal = Descifra el código secreto con el menor número de intentos. El orden importa y ningún emoji se repite.
app-help-code = Código
app-help-guess = Intento
app-help-exact = 🍎 y 🍓 están en su lugar.
app-help-misplaced = 🍇 está en el código, pero va en otro lugar.
app-help-counts = Al jugar solo ves cuántos, no cuáles.
app-help-exact-only = Después de cada intento, solo ves cuántos emojis están en su lugar.
app-help-points = Un emoji vale 100 en su lugar, y 20 menos por cada lugar de distancia.
app-help-blind = En el modo ciego, no ves resultados hasta el final de la partida.
app-help-results = Tu resultado
app-help-par = El objetivo es el número de intentos de una buena partida. ¡Si usas más, también ganas!
app-help-hint = Una pista revela un emoji y su lugar, y cuenta como un intento.
app-help-moves = Trucos útiles
app-help-swap = Para intercambiar emojis, arrastra uno o toca dos lugares. Toca un lugar dos veces para vaciarlo.
app-help-reuse = Toca un intento anterior para partir de él.
app-help-check = Un borde punteado marca un intento anterior que descarta el nuevo. «Deja 1 en su lugar y mueve 2» significa: repite justo tres de sus emojis, solo uno en el mismo lugar.
app-help-notes = Mantén presionado un emoji para tacharlo, o un lugar para fijarlo en tus próximos intentos. Con el botón Notas basta un toque. Solo tú ves tus notas.
app-help-keyboard = Teclado
app-help-shortcuts = Las letras y los números eligen emojis, y con Mayús los tachan. Enter envía, Retroceso borra y ↑ copia tu último intento.

## Pistas y rendirse

app-hint = Pista
app-hint-about = Una pista revela un emoji y lo deja fijado en su lugar. Cuenta como un intento en tu resultado.
app-hints-left =
    { $n ->
        [0] No quedan pistas en esta partida.
        [one] Queda { $n } pista.
       *[other] Quedan { $n } pistas.
    }
app-hint-take = Revelar un emoji
app-hint-unconfirmed = No pude confirmar tu pista. Si se envió, aparecerá cuando vuelva la conexión.
app-hint-given = { $symbol } ({ $name }) está en el código.
app-hint-spot = { $symbol } ({ $name }) va en el lugar { $spot }.
app-give-up = Rendirme
app-give-up-title = ¿Te rindes?
app-give-up-text = Verás el código y la partida contará como derrota.
app-give-up-vote = Es una votación. La partida termina si la mayoría está de acuerdo.
app-vote = Votos para rendirse: { $votes } de { $needed }
app-keep-playing = Seguir jugando
app-replace-title = ¿Empezar de nuevo?
app-replace-text = Tienes una partida en curso. Si te rindes, contará como derrota.
app-replace-confirm = Rendirme y empezar otra
app-finish-first = Primero termina esta partida.

## Otras personas

app-you = Tú
app-players = Participantes
app-players-none = Nadie más lo ha intentado aún
app-only-mine = Solo los míos
app-guess-count =
    { $n ->
        [one] { $n } intento
       *[other] { $n } intentos
    }
app-best-result = Mejor: { $result }
app-rival-cracked =
    { $n ->
        [one] { $name } lo descifró en { $n } intento
       *[other] { $name } lo descifró en { $n } intentos
    }
app-rival-missed = { $name } no logró descifrarlo. ¿Y tú?
app-rival-next = { $name } jugará con este código después

## Comparar el reto diario con amigos

app-friends = Amigos
app-compare = Comparar con { $name }
app-compare-result = Mira si le ganaste a { $name }
app-compare-short = Comparar
app-compare-about = Verán el nombre y el número de intentos del día, pero no los intentos.
app-friend-added = ¡Ya comparas resultados con { $name }!
app-friend-requested = Podrás comparar resultados cuando { $name } también acepte.
app-friend-own-list-full = Llegaste al límite de { $limit } amigos. Quita a alguien para añadir a { $name }.
app-friend-other-list-full = { $name } llegó al límite de { $limit } amigos.
app-friend-unavailable = Esa invitación ya no funciona.
app-friends-today = El reto de hoy
app-lead-you = ¡Hoy vas ganando!
app-lead-shared = ¡Compartes el primer puesto!
app-lead-friend = Hoy va ganando { $name }
app-friend-playing = jugando
app-friend-not-started = sin empezar
app-days-won =
    { $n ->
        [one] Semana: { $n } victoria
       *[other] Semana: { $n } victorias
    }
app-friends-all = Todos tus amigos
app-friends-none-title = ¿Podrán ganarte tus amigos?
app-friends-none = Comparte el reto diario y descubre quién lo descifra cada día en menos intentos.
app-friends-invite = Invitar amigos
app-friends-received = Solicitudes de amistad
app-friends-suggestions = Has jugado con
app-friends-sent = Esperando respuesta
app-request-dismiss = Eliminar solicitud: { $name }
app-friends-manage = Editar amigos
app-friend-remove = Quitar
app-friend-remove-title = ¿Quitar de amigos?
app-friend-remove-text = Dejarás de ver los resultados de { $name }, y no verá los tuyos. No le avisaré.
app-link-about = Quien tenga tu enlace puede comparar contigo sus resultados del reto diario (hasta { $limit } amigos).
app-link-replace = Cambiar enlace
app-link-replace-title = ¿Cambiar tu enlace?
app-link-replace-text = Los enlaces que compartiste dejarán de añadir amigos. Conservarás los amigos que ya tienes.
app-link-replaced = ¡Listo! Tu próxima invitación llevará el enlace nuevo.

## La sala de carreras

app-room-about = El código es el mismo para todos. Ves en vivo cómo avanzan los demás, pero no sus intentos.
app-room-create = Crear una sala
app-room-have-code = ¿Tienes un código de sala?
app-room-code = Código de sala
app-room-code-needed = Escribe el código de sala que te dieron.
app-room-join = Unirme
app-room-invite = Invitar
app-room-invitation = ¡A ver quién descifra antes un código secreto de emojis!
app-room-alone = Invita a tus amigos. Aparecerán aquí cuando se unan.
app-room-joined = { $name } se unió a la sala.
app-room-summary =
    { $n ->
        [one] Sala { $code } · { $n } persona
       *[other] Sala { $code } · { $n } personas
    }
app-room-leave = Salir de la sala
app-leave-title = ¿Salir de la sala?
app-leave-text = Volverás a jugar a solas. Puedes regresar con el código de sala.
app-leave-cancel = Quedarme
app-start = Empezar
app-room-left = Ya no estás en la sala { $code }. Vuelves a jugar a solas.
app-race-last = Última carrera
app-race-won = ¡Ganaste!
app-race-started = ¡Empezó la carrera en tu sala!
app-race-join = Ir a la carrera

## Después de la partida

app-ended-won =
    { $n ->
        [1] ¡A la primera! ¡Increíble!
       *[other] ¡Descifrado en { $n } intentos!
    }
app-ended-winner = { $name } lo descifró primero
app-ended-gave-up = Suerte en la próxima
app-ended-clock = Se acabó el tiempo
app-ended-out-of-guesses = No quedan intentos
app-ended-day-over = El día acabó antes de que terminaras
app-ended-other = Esta partida ya terminó
app-code-was = El código era
app-code-is = El código: { $names }
app-par = objetivo { $par }
app-streak-days =
    { $n ->
        [1] Día 1 de tu racha
       *[other] Racha de { $n } días
    }
app-streak-so-far =
    { $n ->
        [one] Racha de { $n } día
       *[other] Racha de { $n } días
    }
app-streak-weeks =
    { $n ->
        [1] ¡Una semana entera!
       *[other] ¡{ $n } semanas enteras!
    }
app-streak-saved = ¡Racha a salvo!
app-play = Jugar
app-play-again = Otra partida
app-play-more = Jugar otra
app-next-level = Subir a { $level }
app-easier-level = Bajar a { $level }
app-share = Compartir
app-challenge = Desafiar
app-other-game = Tienes una partida en curso.
app-continue = Continuar
app-rematch = Revancha
app-rematch-pending = { $name } aún no ha jugado tu último duelo.
app-rivals = Rivales
app-rivals-about = Marcadores y revanchas
app-rivals-your-turn = Te toca contra { $name }
app-rivals-open = Ver
app-rivals-play = Jugar su código
app-duel-won = ¡Le ganaste a { $name }!
app-duel-lost = Esta vez gana { $name }
app-duel-tied = ¡Empataste con { $name }!
app-duel-waiting = Ahora le toca a { $name }. Te avisaré quién gana.
app-duel-waiting-silent = Ahora le toca a { $name }. Aún no puedo escribirte, así que vuelve aquí para ver quién gana.
app-allow-messages = Permitir mensajes
app-start-chat-first = Aún no puedo escribirte. Abre nuestro chat, toca Iniciar y vuelve a abrir el juego.
app-duel-score = Marcador:
app-duel-missed = sin descifrar
app-duel-hints =
    { $n ->
        [one] + { $n } pista
       *[other] + { $n } pistas
    }
app-duel-ties =
    { $n ->
        [one] { $n } empate
       *[other] { $n } empates
    }
app-daily-everyone = Todo el mundo hoy
app-daily-chart =
    { $n ->
        [one] Intentos usados · { $players } persona
       *[other] Intentos usados · { $players } personas
    }
app-player-count =
    { $n ->
        [one] { $players } persona
       *[other] { $players } personas
    }
app-daily-next = para el próximo reto
app-my-groups = Mis grupos
app-daily-play-new = Jugar el reto de hoy
app-remind = Avisarme cada día
app-reminder-needs-access = Para recibir recordatorios, permite que el bot te escriba.
app-review = Análisis
app-review-open = Ver análisis
app-review-teaser = ¿Podías haberlo descifrado antes?
app-review-loading = El entrenador está analizando tu partida…
app-review-details = Intento por intento
app-review-codes = Códigos posibles: { $before } → { $after }
app-review-about = La habilidad mide cuánto te acercaste a los mejores intentos. La suerte, cuánto te ayudaron los resultados; 50 es lo normal.
app-skill = Habilidad
app-luck = Suerte
app-stats = Estadísticas
app-stats-played = Partidas
app-stats-cracked = Descifrados
app-stats-streak = Racha
app-stats-best = récord: { $best }
app-stats-distribution = Intentos por victoria
app-stats-empty = Descifra un código para estrenar tu gráfico.
app-stats-without-groups = Las partidas en grupo no cuentan aquí.
app-game-count =
    { $n ->
        [one] { $n } partida
       *[other] { $n } partidas
    }

## El calendario de la racha

app-calendar = Racha diaria
app-day-cracked = descifrado
app-day-frozen = racha a salvo
app-day-skipped = sin jugar

## Ajustes

app-settings = Ajustes
app-reminder-time = Hora ({ $zone })
app-reminder-usual = Cuando suelo jugar

## Pantallas que sustituyen al juego

app-outside-title = Ábrelo en Telegram
app-outside-text = Codemojex funciona dentro de Telegram. Abre tu chat con el bot y toca el botón de menú.
app-expired-title = Tu sesión expiró
app-expired-text = Cierra el juego y vuelve a abrirlo. Tu progreso está guardado.
app-banned-title = Tu acceso está bloqueado
app-banned-text = Aún puedes exportar o eliminar tus datos: envía /privacy al bot.
app-maintenance = En mantenimiento
app-maintenance-text = ¡Vuelvo pronto! Tu partida está a salvo y se abrirá aquí en cuanto termine.
app-not-member-title = Solo para miembros
app-not-member-text = Esta partida es de un grupo en el que no estás.
app-not-member-advice = ¿No estás en el grupo? Únete primero o juega una partida individual.
app-link-title = Este enlace no funciona
app-gone-title = No se puede abrir la partida
app-forgotten-title = Tus datos se eliminaron
app-forgotten-text = Si vuelves a jugar, empezarás de cero.
app-wait-title = ¡Más despacio!
app-wait-text = Demasiadas acciones seguidas. Volveré a probar en un momento.
app-busy-title = Hay mucha gente jugando
app-busy-text = Quédate aquí y te dejaré entrar en cuanto haya lugar.
app-unreachable-title = Sin conexión con el juego
app-unreachable-text = Revisa tu conexión. Seguiré probando.
app-unrecognized-title = ¿Estás en este grupo?
app-slow-title = Sigo cargando
app-slow-text = Está tardando más de lo normal. Seguiré probando.
app-offline-title = No tienes internet
app-offline-text = El juego se abrirá en cuanto vuelva la conexión.
app-down-title = El servidor del juego no responde
app-down-text = Tu conexión está bien. Seguiré probando.
app-broken-title = El juego no pudo iniciarse
app-broken-text = Algo falló de mi lado. Prueba otra vez o juega en el chat.
app-old-browser-title = Este navegador es muy antiguo
app-old-browser-text = Actualiza el sistema para usar la app, o juega en el chat.
app-open-chat = Abrir el chat
app-try-again = Reintentar
app-no-connection = Sin conexión. Prueba otra vez.
app-failed = Algo falló. Prueba otra vez.
app-failed-unreachable = Sin conexión con el juego. Revisa tu conexión y prueba otra vez.
app-failed-down = El servidor del juego no responde. Prueba en un momento.
app-failed-wait = Demasiadas acciones seguidas. Espera un momento y prueba otra vez.
