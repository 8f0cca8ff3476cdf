### Saludos, ayuda, lista de comandos y respuestas a mensajes que el bot no puede usar.
###
### This is a machine translation. No native speaker has reviewed it.
###
### It uses neutral Spanish with "tú", and avoids "vosotros", "ustedes" and gendered forms for a player.
### Glossary: code = código, crack = descifrar, game = partida, guess = intento, spot = lugar, rank = puesto,
### hint = pista, tip = consejo, target = objetivo, streak = racha, daily puzzle = reto diario, leaderboard = clasificación,
### rating = rating, room = sala, challenge = duelo, rematch = revancha, friends = amigos, coach = entrenador,
### review = análisis, board = tablero, pin and lock = fijar.

player-nameless = Participante { $digits }
chat-untitled = Este chat

about =
    Yo elijo un código secreto de emojis y tú lo descifras. Después de cada intento, te digo cuánto te acercaste.

    Juega a solas, con amigos o en un grupo. ¡Hay un reto nuevo cada día!
about-short = ¡Descifra el código secreto de emojis! Juega a solas, con amigos o en grupo. Un reto nuevo cada día.

start-named = 👋 ¡Hola, <b>{ $name }</b>!
start-nameless = 👋 ¡Hola!
start = Yo elijo un código secreto de emojis y tú lo descifras con el menor número de intentos. ¡Toca Jugar y aprende sobre la marcha!
start-add = 👥 Añadir a grupo
open-app = 📱 Abrir app
menu-button = Abrir app

## Botones que sugieren el siguiente paso

step-new = ▶️ Jugar
step-race = 🏁 Carrera
step-daily = 📅 Reto diario
step-help = ❓ Cómo jugar
step-board = 📋 Ver tablero
step-resume = 📋 Volver a tu partida
step-share = 💌 Compartir
step-invite = 👥 Crear sala
step-settings = ⚙️ Ajustes
step-rules = 📖 Nombres
step-levels = 🪜 Elegir nivel

## Grupos

greet = 👋 <b>¡Hola a todo el grupo!</b> Cada día tengo un nuevo código secreto de emojis. Toca Reto de hoy, y a ver quién lo descifra con menos intentos.
greet-sees-all = 🏁 O toca Carrera para descifrar un código en grupo ahora mismo. Usa los botones o envía los emojis directamente.
greet-privacy = 🏁 O toca Carrera para descifrar un código en grupo ahora mismo. Usa los botones o /guess. Si me haces admin, bastará con enviar los emojis.
greet-daily = 🔔 Publicar el reto cada día
greet-daily-once = { refused-admins-only } ¡Pero aquí tienes el reto de hoy!

## Páginas de ayuda

help-tab-start = Cómo jugar
help-tab-playing = Intentos
help-tab-levels = Niveles
help-tab-score = Modos
help-tab-daily = Reto diario
help-tab-groups = Amigos y grupos
help-tab-commands = Comandos
help-start =
    <b>Cómo jugar</b>
    Descifra mi código secreto: toca emojis para formar un intento y ✅ para enviarlo. El orden importa y ningún emoji se repite.

    Si el código es { $code }
    y tú pruebas { $guess }
    el resultado es { $result }

    { $exact } En su lugar: dos emojis ({ $right })
    { $misplaced } En otro lugar: un emoji ({ $moved })

    El resultado dice cuántos, pero no cuáles. ¡Sigue probando para descubrirlo!
help-playing =
    <b>Intentos</b>
    Toca los emojis y luego ✅, o escribe tu intento. Todo esto significa lo mismo:
    🍎🍌🍇🍓
    manzana banana uvas fresa
    man ban uva fre
    abcd o 1234 (según el orden de los botones)

    ¿No sabes cómo seguir? /hint revela un emoji y su lugar, y cuenta como un intento.
    ¿Tienes claro un lugar? <code>/pin 3 🍌</code> deja 🍌 en el lugar 3 de tus próximos intentos.

    🔎 marca un intento anterior que descarta el nuevo. «Deja 1 en su lugar y mueve 2» significa: repite justo tres de sus emojis, solo uno en el mismo lugar.
help-levels =
    <b>Niveles</b>
    { $levels }

    También puedes elegir modo, tema y tiempo límite: <code>/new difícil puntos animales 15</code>
    Temas: { $themes }
    Tiempo límite: de { $least } a { $most } minutos
help-score =
    <b>Modos</b>
    El modo decide qué ves después de cada intento.
    { $modes }

    Tu puesto depende de tu mejor intento. Si hay empate, gana el que llegó antes.
    Una pista cuenta como un intento. En los modos puntos y ciego, además te resta { $cost } puntos.
help-daily =
    <b>Reto diario</b>
    El código es el mismo para todos y cambia cada día.
    Tu resultado cuenta en cuanto terminas y nunca afecta a tu rating.
    Juega a diario para alargar tu racha. Puedes saltarte un día de cada siete sin perderla.

    Comparte tu resultado, sin spoilers: /share
    Quien abra tu enlace podrá compararse contigo con un toque.
    Mira cómo les fue hoy a tus amigos: /friends
    Recibe un recordatorio: <code>/daily recordar 20:00</code>
help-groups =
    <b>Con amigos</b>
    Comparte tu resultado del reto diario y mira en /friends quién necesitó menos intentos.
    Termina una partida y toca Compartir para desafiar a alguien con el mismo código. En /rivals verás quién va ganando.
    O crea una sala con /invite y compite en una carrera, cada cual desde su chat. Para jugar a solas entre carreras, envía <code>/new solo</code>.

    <b>En un grupo</b>
    Añádeme a un grupo y todo el mundo jugará con el mismo código. Gana quien lo descifre primero.
    Envía tus intentos con los botones, con /guess o respondiendo al tablero. Ignoro los demás mensajes.
    Envía allí /daily para el torneo semanal: gana el día quien use menos intentos, y la semana quien gane más días.
help-commands =
    <b>Todos los comandos</b>
    { $commands }

    <b>Avanzados</b>
    { $advanced }

rules =
    <b>Reglas</b>
    Encuentra los emojis correctos en el orden correcto. Ningún emoji se repite.
    Gana quien descifre el código primero.
    /hint revela un emoji y su lugar. Tienes dos pistas por partida, y cada una cuenta como un intento en tu resultado.
    Los errores al escribir y las repeticiones no gastan intentos.
    Los mensajes editados o reenviados no cuentan.
rules-names = <b>Nombres de los emojis</b>
rules-theme = <b>{ $title }</b> (<code>/new { $theme }</code>)

## Comandos. Los sinónimos nunca se muestran: a quien escribe uno se le ofrece el comando.

command-new = Empezar una partida
    .synonyms = jugar, juego, nuevo, nueva, partida, nueva partida, otra partida, empezar, comenzar, iniciar, reiniciar
command-guess = Enviar un intento: <code>/guess 🍎🍌🍇🍓</code>
    .synonyms = intento, intentar, adivinar, probar, respuesta
command-board = Ver el tablero
    .synonyms = tablero, estado, continuar, seguir, retomar
command-pin = Fijar un emoji en un lugar: <code>/pin 3 🍌</code>
    .synonyms = fijar
command-unpin = Soltar el emoji de un lugar: <code>/unpin 3</code>
    .synonyms = soltar, desfijar
command-hint = Revelar un emoji y su lugar
    .synonyms = pista, pistas
command-coach = Pedir un consejo o analizar tu última partida
    .synonyms = entrenador, consejo, analizar, análisis
command-giveup = Rendirte y ver el código
    .synonyms = me rindo, rendirme, rendirse, abandonar, parar, terminar, cancelar
command-daily = Jugar el reto diario
    .synonyms = reto, reto diario, diario, hoy, recordar, recordatorio
command-share = Compartir tu resultado o desafiar a alguien
    .synonyms = compartir, duelo, desafiar, retar
command-invite = Crear una sala para tus amigos
    .synonyms = invitar, sala, crear sala, multijugador
command-join = Unirte a una sala
command-leave = Salir de una sala o del reto diario
    .synonyms = salir
command-stats = Ver tus estadísticas y tu rating
    .synonyms = estadísticas, perfil, puntos, puntaje, puntuación, racha, historial
command-top = Ver la clasificación
    .synonyms = clasificación, posiciones, tabla, mejores
command-verify = Comprobar que el código no cambió
    .synonyms = verificar, comprobar, sello, huella
command-rules = Ver las reglas y los nombres de los emojis
    .synonyms = reglas, nombres
command-settings = Cambiar los ajustes
    .synonyms = ajustes, opciones, configuración, preferencias, idioma
command-privacy = Exportar o eliminar tus datos
    .synonyms = privacidad, exportar, eliminar, borrar, datos
command-ping = Comprobar que estoy en línea
command-help = Aprender a jugar
    .synonyms = ayuda, cómo jugar, cómo se juega, comandos, instrucciones

ping = 🏓 ¡Aquí estoy! Tu mensaje tardó { $ms } ms.
unknown-command = No conozco el comando { $command }. Prueba con /help.
did-you-mean = ¿Quisiste decir { $suggestion }?
news =
    📣 { $words }

    Para no recibir novedades: <code>/settings news off</code>
maintenance = 🛠 Estoy en mantenimiento. Responderé a tus mensajes en cuanto vuelva.
only-in-private = Eso solo funciona por privado. Escríbeme a { $bot }.
only-in-private-nameless = Eso solo funciona en un chat privado conmigo.

aside-edited = ✏️ Los mensajes editados no cuentan. Envía tu intento en un mensaje nuevo.
aside-anonymous = 🎭 Los admins anónimos y los canales no pueden jugar. Envía los comandos y los intentos desde tu propia cuenta.
aside-no-text = 🙈 Solo sé leer texto. Envía tus emojis en un mensaje normal.
aside-playing = Para hacer un intento, envía emojis o sus nombres.
aside-elsewhere = En esta partida no hay { $symbols }.
aside-idle = No hay ninguna partida en curso. ¿Jugamos?
