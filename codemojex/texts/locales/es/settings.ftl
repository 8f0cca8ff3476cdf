### Ajustes y privacidad.

menu-back = ◀ Volver
menu-more = Más ajustes…
settings = ⚙️ <b>Ajustes</b>
settings-group = ⚙️ <b>Ajustes del grupo</b>
settings-tap = Toca un ajuste para cambiarlo.
settings-of-admins = Solo los admins del grupo pueden cambiarlos.
settings-typed = 🎭 Los admins anónimos no pueden usar estos botones, pero pueden enviar:
setting = ⚙️ <b>{ $name }</b>
setting-is = { $name }: { $word }
setting-chosen = ✓ { $word }
setting-changed = ✅ { $what }

## Cada ajuste tiene un nombre, una descripción y etiquetas para sus valores

setting-language = Idioma
setting-language-about = Elige el idioma que uso aquí.
language-auto = el de Telegram
setting-mode = Modo
setting-mode-about =
    Elige qué ves después de cada intento en las partidas nuevas.
    { $modes }
mode-is = <b>{ $name }</b>: { $about }
mode-classic = puntos
    .about = solo los puntos. Un emoji vale 100 en su lugar, y 20 menos por cada lugar de distancia.
mode-pegs = marcas
    .about = cuántos emojis están en su lugar y cuántos van en otro lugar.
mode-blind = ciego
    .about = nada hasta el final de la partida.
setting-name = Nombre en clasificación
setting-name-about = Elige si los demás ven tu nombre en la clasificación global.
setting-name-shown = visible
setting-name-hidden = oculto
setting-reader = Lector de pantalla
setting-reader-about = Actívalo para recibir los resultados en palabras, con el nombre de cada emoji.
setting-reader-off = no
setting-reader-on = sí
setting-check = Revisar mi intento
setting-check-about = Mira si tu intento encaja con los resultados anteriores: antes de enviarlo, o después si lo escribes. No cuesta nada.
setting-check-on = sí
setting-check-off = no
setting-friends = Avisos de amigos
setting-friends-about = Recibe un mensaje al día cuando tus amigos se unan o terminen el reto diario.
setting-friends-on = sí
setting-friends-off = no
setting-news = Novedades
setting-news-about = Recibe de vez en cuando novedades del juego.
setting-news-on = sí
setting-news-off = no
setting-level = Nivel
setting-level-about = Elige el nivel de las partidas nuevas.
setting-clock = Tiempo límite
setting-clock-about = Elige cuánto dura una partida o escribe los minutos que quieras: <code>/settings clock 45</code>
setting-clock-n = { $n } min
setting-theme = Tema
setting-theme-about = Elige los emojis de las partidas nuevas.
setting-start = Quién empieza
setting-start-about = Elige quién puede empezar una partida en este grupo.
setting-start-everybody = cualquiera
setting-start-admins = admins
setting-next = Inicio automático
setting-next-about = Empieza una partida nueva un minuto después de la anterior. Se pausa si una partida no recibe intentos.
setting-next-off = no
setting-next-on = sí
setting-daily = Publicar el reto
setting-daily-about =
    Elige cuándo publico aquí el reto diario. La publicación muestra quién lo terminó y revela el código al día siguiente.
    También puedes escribir una hora: <code>/settings daily 19:30</code>. Mi reloj marca ahora { $clock }.
setting-daily-auto = si alguien juega
setting-daily-off = no
setting-coach = Entrenador
setting-coach-about = Elige cuándo se puede usar /coach. Los consejos son privados y solo se basan en los intentos de quien los pide.
setting-coach-off = al terminar
setting-coach-on = siempre
setting-quiet = Modo silencioso
setting-quiet-about = En el modo silencioso no respondo ni reacciono a los intentos. Sigo actualizando el tablero, anunciando quién gana y respondiendo a los comandos.
setting-quiet-off = no
setting-quiet-on = sí
setting-pin = Fijar el tablero
setting-pin-about = Fija el tablero durante cada partida. Necesito permiso de admin para fijar mensajes.
setting-pin-on = sí
setting-pin-off = no
setting-clean = Borrar intentos
setting-clean-about = Mantén el chat ordenado: borro los intentos cuando ya están en el tablero. Necesito permiso de admin para eliminar mensajes.
setting-clean-off = no
setting-clean-on = sí

## Privacidad

privacy =
    🔏 <b>Qué guardo sobre ti</b>
    • Tu ID de Telegram, nombre, nombre de usuario e idioma
    • Cuándo me escribiste por última vez y qué mensajes recibí en los últimos tres días
    • Tus partidas, intentos, pistas, emojis fijados, notas y votos
    • Tus ajustes, zona horaria, racha, puntos y clasificaciones
    • Las salas a las que te uniste, tus amigos y tus enlaces para amigos
    • Los torneos de grupo a los que te uniste, las publicaciones diarias desde las que jugaste y tus victorias allí en los últimos 15 días. Esos grupos ven esos resultados
    • En qué grupos te vi, o de cuáles saliste, en los últimos 30 días. Si saliste o te silenciaron, lo recuerdo ese tiempo aunque elimines tus datos
    • Los mensajes que te envié o estoy por enviarte
    • Los mensajes que no pude procesar

    Eso es todo, y no lo comparto con nadie. Los demás ven tu nombre en las partidas y los grupos donde juegas, y tus amigos también ven cómo te fue en el reto diario. Tu nombre solo aparece en la clasificación global si lo activas en /settings.

    Descarga tus datos: <code>/privacy export</code>
    Elimina tus datos: <code>/privacy forget</code>
    Los datos eliminados pueden seguir en las copias de seguridad hasta que otras nuevas las reemplacen. Los mensajes que ya envié se quedan en sus chats. Si alguna vez se te prohibió jugar, conservo tu ID aunque elimines tus datos.
privacy-ask =
    ⚠️ <b>¿Eliminar tus datos?</b>
    Se eliminarán tu nombre, ajustes, amigos, racha y clasificaciones, tus intentos anteriores pasarán a ser anónimos y terminará tu partida individual en curso. No se puede deshacer.

    Para confirmar, toca el botón o envía <code>/privacy forget yes</code>.
privacy-button-export = Descargar mis datos
privacy-button-forget = Eliminar datos
privacy-button-keep = Conservarlos
privacy-kept = No se eliminó nada.
privacy-kept-new = Tus datos actuales se conservan. No puedo recuperar lo que eliminaste antes.
privacy-forgotten = ✅ <b>Tus datos se eliminaron.</b> Si vuelves, empezarás de cero, pero aún cuentan los intentos usados en el reto de hoy o en una partida multijugador sin terminar, y no podrás repetir ese reto ni un duelo.
privacy-exported = 🔏 Aquí tienes todo lo que guardo sobre ti.
privacy-exported-more = 🔏 Aquí tienes la parte { $part } de tus datos. Hay más en camino.
privacy-exported-last = 🔏 Aquí tienes la última parte de tus datos (parte { $part }).
privacy-begun-export = 🔏 Estoy preparando tus datos. Recibirás un archivo, o varios si has jugado mucho.
privacy-begun-forget = 🔏 Estoy eliminando tus datos, incluido lo que hagas mientras tanto. Te avisaré cuando termine.
privacy-goes-on =
    { $n ->
        [0] ⏳ Recibí tu solicitud y empezaré enseguida.
        [1] ⏳ Sigo en ello: llevo un registro procesado.
       *[other] ⏳ Sigo en ello: llevo { $n } registros procesados.
    }

## Opciones que se escriben después de /new. Cada una es una sola palabra; se muestra la primera y el resto son sinónimos.

option-first = inicial, primero, principiante
option-easy = fácil
option-normal = normal
option-hard = difícil
option-expert = experto, experta
option-pegs = marcas, fichas
option-classic = puntos, clásico
option-blind = ciego, ciegas
option-fruit = frutas, fruta
option-animals = animales
option-food = comida
option-nature = naturaleza
option-travel = viajes, viaje
option-things = objetos, cosas
