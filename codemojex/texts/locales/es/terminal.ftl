### Los mensajes propios del cliente de terminal.

terminal-you = Tú
terminal-welcome = ¡Descifra el código secreto de emojis! Cada intento te dice cuánto te acercas.
terminal-begin = Usa las letras de la fila de abajo, como { $example }, y presiona Enter. /daily abre el reto diario.
terminal-on = Tienes una partida en curso. Escribe letras de la fila de abajo, como { $example }, y presiona Enter.
terminal-past = <b>Tus intentos hasta ahora</b>
terminal-line = codemojex: descifra el código secreto de emojis. Juega con letras, como { $example }, y envíalas con Enter (✅). /help muestra las reglas; /quit o Ctrl-D para salir.

terminal-placeholder =
    { $n ->
        [0] { $places } letras cualesquiera para enviar lo fijado, o un comando
        [1] una letra o un emoji para el lugar libre, o un comando
       *[other] { $n } letras o emojis, o un comando
    }
terminal-keys = ✅ Enter envía · Tab completa · /help · Ctrl-D sale
terminal-leave = Presiona Ctrl-C otra vez para salir
terminal-bye = ¡Hasta pronto!
terminal-edited = editado

terminal-letters = Letras: { $row }
terminal-help-title = Jugar en la terminal
terminal-help-letters = Cada emoji tiene una letra, así que puedes escribir un intento como { $example }. También sirven los nombres: { $name } o :{ $name }:. Ambas formas funcionan con /pin y /guess.
terminal-help-keys = Tab completa comandos y nombres de emojis, ↑ recupera líneas anteriores, Ctrl-C borra la línea y Ctrl-D sale.
terminal-help-buttons = Para usar un botón, escribe su número. Para abrir un enlace del bot, pégalo.
terminal-command-press = Usar un botón: /press 2
terminal-command-quit = Salir

terminal-press = Escribe un número para usar su botón.
terminal-no-button = No existe el botón { $button }. Elige entre: { $buttons }.
terminal-no-buttons = Ahora no hay botones.
terminal-link = Esta terminal es para una sola persona, así que solo tú puedes abrir ese enlace. Pégalo aquí para probarlo. Para jugar entre varias personas en un equipo, ejecuta codemojex play --web.
terminal-saved = Guardado en { $path }. Solo tú puedes leerlo.
terminal-unsaved = No se pudo guardar el archivo: { $why }.

terminal-empty = Escribe un intento o un comando. /help explica cómo.
terminal-cut = Tu mensaje se recortó al límite de { $most } caracteres.
terminal-refused = No se pudo enviar: { $why }.
terminal-long = { $shown }… ({ $length } caracteres)
terminal-needs =
    { $n ->
        [0] un intento lleva { $places } emojis, aunque todos los lugares estén fijados
        [1] necesitas un emoji para el lugar libre
       *[other] necesitas { $n } emojis para los lugares libres
    }
terminal-needs-all = un intento lleva { $places } emojis
terminal-length =
    { $n ->
        [one] «{ $word }» tiene { $n } letra, pero { $needs }.
       *[other] «{ $word }» tiene { $n } letras, pero { $needs }.
    }
terminal-strange =
    { $n ->
        [1] Esta partida no tiene la letra { $letters }. Usa { $span }.
       *[other] Esta partida no tiene las letras { $letters }. Usa { $span }.
    }
terminal-strange-needs = { terminal-strange } Además, { $needs }.
terminal-no-name =
    { $n ->
        [one] No conozco ningún emoji llamado { $names }. Mira los nombres en /rules.
       *[other] No conozco estos nombres de emojis: { $names }. Mira los nombres en /rules.
    }
terminal-and = { $some } y { $last }
