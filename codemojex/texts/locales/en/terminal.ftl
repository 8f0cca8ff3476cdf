### The terminal client's own messages.

terminal-you = You
terminal-welcome = Crack the secret emoji code! Each guess tells you how close you are.
terminal-begin = Guess with letters from the row below, like { $example }, and press Enter. /daily opens today's puzzle.
terminal-on = You have a game in progress. Type letters from the row below, like { $example }, and press Enter.
terminal-past = <b>Your guesses so far</b>
terminal-line = codemojex: crack the secret emoji code. Guess with letters, like { $example }, and send them with Enter (✅). /help has the rules, and /quit or Ctrl-D quits.

terminal-placeholder =
    { $n ->
        [0] any { $places } letters to submit your pins, or a command
        [1] a letter or emoji for the unpinned spot, or a command
       *[other] { $n } letters or emojis, or a command
    }
terminal-keys = ✅ Enter sends · Tab completes · /help · Ctrl-D quits
terminal-leave = Press Ctrl-C again to quit
terminal-bye = Bye!
terminal-edited = edited

terminal-letters = Letters: { $row }
terminal-help-title = Playing in the terminal
terminal-help-letters = Each emoji has a letter, so you can type a guess like { $example }. Names work too: { $name } or :{ $name }:. You can use either with /pin and /guess.
terminal-help-keys = Tab completes commands and emoji names, ↑ recalls earlier lines, Ctrl-C clears the line, and Ctrl-D quits.
terminal-help-buttons = To press a button, type its number. To open a link from the bot, paste it.
terminal-command-press = Press a button: /press 2
terminal-command-quit = Quit

terminal-press = Type a number to press its button.
terminal-no-button = There's no button { $button }. Choose from: { $buttons }.
terminal-no-buttons = There are no buttons to press right now.
terminal-link = This terminal is single-player, so only you can open that link. Paste it here to try it. For several players on one machine, run codemojex play --web.
terminal-saved = Saved to { $path }. Only you can read it.
terminal-unsaved = Couldn't save the file: { $why }.

terminal-empty = Type a guess or a command. /help explains how.
terminal-cut = Your message was shortened to the limit of { $most } characters.
terminal-refused = Couldn't send that: { $why }.
terminal-long = { $shown }… ({ $length } characters)
terminal-needs =
    { $n ->
        [0] a guess needs { $places } emojis, even with every spot pinned
        [1] you need one emoji for the unpinned spot
       *[other] you need { $n } emojis for the unpinned spots
    }
terminal-needs-all = a guess needs { $places } emojis
terminal-length =
    { $n ->
        [one] “{ $word }” has { $n } letter, but { $needs }.
       *[other] “{ $word }” has { $n } letters, but { $needs }.
    }
terminal-strange =
    { $n ->
        [one] This game has no letter { $letters }. Use { $span }.
       *[other] This game has no letters { $letters }. Use { $span }.
    }
terminal-strange-needs = { terminal-strange } Also, { $needs }.
terminal-no-name =
    { $n ->
        [one] I don't know an emoji called { $names }. See /rules for the names.
       *[other] I don't know any emojis called { $names }. See /rules for the names.
    }
terminal-and = { $some } and { $last }
