### The terminal client's own messages.

terminal-you = Você
terminal-welcome = Decifre o código secreto de emojis! Cada palpite mostra se você chegou perto.
terminal-begin = Monte o palpite com as letras da linha abaixo, como { $example }, e aperte Enter. /daily abre o enigma do dia.
terminal-on = Você tem uma partida em andamento. Digite letras da linha abaixo, como { $example }, e aperte Enter.
terminal-past = <b>Seus palpites até agora</b>
terminal-line = codemojex: decifre o código secreto de emojis. Dê palpites com letras, como { $example }, e envie com Enter (✅). /help mostra as regras; /quit ou Ctrl-D sai.

terminal-placeholder =
    { $n ->
        [0] { $places } letras quaisquer para enviar os fixados, ou um comando
        [1] uma letra ou emoji para a posição livre, ou um comando
       *[other] { $n } letras ou emojis, ou um comando
    }
terminal-keys = ✅ Enter envia · Tab completa · /help · Ctrl-D sai
terminal-leave = Aperte Ctrl-C de novo para sair
terminal-bye = Tchau!
terminal-edited = editada

terminal-letters = Letras: { $row }
terminal-help-title = Como jogar no terminal
terminal-help-letters = Cada emoji tem uma letra, então dá para digitar um palpite como { $example }. Os nomes também valem: { $name } ou :{ $name }:. Os dois jeitos funcionam com /pin e /guess.
terminal-help-keys = Tab completa comandos e nomes de emojis, ↑ recupera linhas anteriores, Ctrl-C limpa a linha e Ctrl-D sai.
terminal-help-buttons = Para apertar um botão, digite o número dele. Para abrir um link do bot, cole aqui.
terminal-command-press = Apertar um botão: /press 2
terminal-command-quit = Sair

terminal-press = Digite um número para apertar o botão.
terminal-no-button = Não existe o botão { $button }. Escolha entre: { $buttons }.
terminal-no-buttons = Não há botões para apertar agora.
terminal-link = Este terminal é para uma pessoa só, então só você pode abrir esse link. Cole aqui para testar. Para várias pessoas na mesma máquina, rode codemojex play --web.
terminal-saved = Salvo em { $path }. Só você pode ler o arquivo.
terminal-unsaved = Não consegui salvar o arquivo: { $why }.

terminal-empty = Digite um palpite ou um comando. /help explica como.
terminal-cut = Sua mensagem foi cortada no limite de { $most } caracteres.
terminal-refused = Não consegui enviar: { $why }.
terminal-long = { $shown }… ({ $length } caracteres)
terminal-needs =
    { $n ->
        [0] o palpite precisa de { $places } emojis, mesmo com todas as posições fixadas
        [1] você precisa de um emoji para a posição livre
       *[other] você precisa de { $n } emojis para as posições livres
    }
terminal-needs-all = o palpite precisa de { $places } emojis
terminal-length =
    { $n ->
        [1] “{ $word }” tem { $n } letra, mas { $needs }.
       *[other] “{ $word }” tem { $n } letras, mas { $needs }.
    }
terminal-strange =
    { $n ->
        [1] Esta partida não tem a letra { $letters }. Use { $span }.
       *[other] Esta partida não tem as letras { $letters }. Use { $span }.
    }
terminal-strange-needs = { terminal-strange } Além disso, { $needs }.
terminal-no-name =
    { $n ->
        [1] Não conheço nenhum emoji chamado { $names }. Veja os nomes em /rules.
       *[other] Não conheço emojis chamados { $names }. Veja os nomes em /rules.
    }
terminal-and = { $some } e { $last }
