### Replies to invalid guesses and commands.

-free = Você não gastou nenhum palpite.

## Guesses

refused-not-six = O palpite precisa de { $places } emojis, e você mandou { $count }. { -free }
refused-empty = Para dar um palpite, escolha { $places } emojis desta partida.
refused-not-a-name =
    { $n ->
        [1] Não conheço nenhum emoji chamado “{ $names }”. { -free }
       *[other] Não conheço estes nomes de emoji: “{ $names }”. { -free }
    }
refused-too-long = Ficou longo demais para um palpite. Mande só { $places } emojis.
refused-unknown = Esta partida não usa { refused-unknown-place }. { -free }
refused-unknown-many = Esta partida não usa { $emojis }. { -free }
refused-unknown-place = { $shown } (posição { $position })
refused-repeated = Não vale repetir emoji, e { $symbol } está nas posições { $first } e { $position }. { -free }
refused-forwarded = ↪️ Mensagens encaminhadas não contam. Digite seu palpite.
refused-no-game = Nenhuma partida em andamento. Comece uma com /new.
refused-daily-paused = 📅 Você ainda tem o enigma do dia para terminar.
refused-game-over = Essa partida já acabou. Comece outra com /new.
refused-out-of-guesses =
    { $n ->
        [1] Você já usou seu único palpite nesta partida.
       *[other] Você já usou os { $n } palpites desta partida.
    }
refused-already-tried = Você já tentou isso no palpite { $number }. { -free }
refused-already-tried-points = Você já tentou isso e fez { $total } pontos. { -free }
refused-already-tried-pegs = Você já tentou isso: { $exact } na posição certa, { $misplaced } na posição errada. { -free }
refused-too-fast =
    { $n ->
        [1] Calma! O limite é de um palpite por segundo. Esse não contou, então mande de novo.
       *[other] Calma! O limite é de { $n } palpites por segundo. Esse não contou, então mande de novo.
    }
refused-too-slow =
    { $n ->
        [1] Calma! O limite é de um palpite por segundo. Esse não contou, então mande de novo.
       *[other] Calma! O limite é de um palpite a cada { $n } segundos. Esse não contou, então mande de novo.
    }
refused-already-solved = Você já decifrou este enigma. Todo dia tem um novo!
refused-day-over = O dia acabou, e o enigma de { $day } também. Jogue o de hoje com /daily.
refused-stale-draft = Esse palpite já foi enviado. Use os botões do tabuleiro mais recente.

## Access

refused-banned = Seu acesso ao jogo foi bloqueado. Você ainda pode exportar ou apagar seus dados com /privacy.
refused-too-much = Calma! Espere um pouco e tente de novo.
refused-forgotten = Não tenho nenhum dado seu. Para começar a jogar, mande /new ou /daily.
refused-not-a-player = Para jogar, escreva pela sua própria conta, e não em modo anônimo ou como canal.
refused-admins-only = Só admins podem mudar os ajustes deste grupo.
refused-opened-by-admins = Só admins podem começar partidas neste grupo.
refused-room-not-yours = Só quem está na sala há mais tempo pode fazer isso.

## Starting and ending games

refused-game-running = Já tem uma partida em andamento. Veja com /board ou encerre com /giveup.
refused-game-running-alone = Você já tem uma partida em andamento. Quer continuar ou desistir e começar outra?
refused-game-running-here = Já tem uma partida em andamento. Quer começar a sua quando ela acabar?
button-instead = Desistir e recomeçar
button-next = ⏭ Jogar em seguida
refused-nothing-to-give-up = Não há partida para desistir. Comece uma com /new.
refused-not-yours-to-give-up = Dê um palpite antes de votar para desistir.
refused-daily-not-given-up = Não dá para desistir do enigma do dia, mas você pode sair com /leave e jogar outra partida.
refused-vote-counted = Você já votou. Votos até agora: { $n } de { $needed }.
refused-bad-option =
    Não conheço a opção “{ $option }”. Tente algo como <code>/new difícil marcas animais 15</code>.
    Nível: { $levels }
    Modo: { $modes }
    Tema: { $themes }
    Tempo limite: de { $least } a { $most } minutos
refused-one-level = Escolha só um nível: { $first } ou { $option }?
refused-one-mode = Escolha só um modo: { $first } ou { $option }?
refused-one-theme = Escolha só um tema: { $first } ou { $option }?
refused-one-clock = Escolha só um tempo limite: { $first } ou { $option } minutos?
refused-bad-minutes = “{ $option }” não serve como tempo limite. Escolha de { $least } a { $most } minutos, assim: <code>/new 15</code>.

## Hints and pins

refused-hint-just-given = Você acabou de receber uma dica. Se quiser outra, espere um instante e toque de novo.
refused-topic-unknown = Este botão é muito antigo, e não sei em qual tópico ele está. Envie { $command } aqui.
refused-no-hints-left =
    { $n ->
        [1] Você já usou sua única dica nesta partida.
        [2] Você já usou as duas dicas desta partida.
       *[other] Você já usou as { $n } dicas desta partida.
    }
refused-not-filling =
    { $n ->
        [0] Todas as posições estão fixadas. Mande { $places } emojis quaisquer desta partida para enviar os fixados, ou solte todos com /unpin.
        [1] Mande um emoji para a posição livre, ou todos os { $places }. Você mandou { $count }. { -free }
       *[other] Mande { $n } emojis para as posições livres, ou todos os { $places }. Você mandou { $count }. { -free }
    }
refused-bad-position = Não existe a posição “{ $position }”. Escolha de 1 a { $places }, assim: <code>/pin 3 🍌</code>.
refused-not-one-symbol = Fixe um emoji por vez, assim: <code>/pin 3 🍌</code>. Você mandou { $count }.
refused-not-on-keyboard = Esta partida não usa { $shown }.
refused-pin-taken = Você já fixou { $symbol } na posição { $position }. Mande <code>/unpin { $position }</code> primeiro.

## Other commands

refused-unknown-argument = Não entendi “{ $argument }”. Mande só { $command }.
refused-other-argument = Não entendi “{ $argument }”. Depois de { $command }, você pode escrever: { $known }.
refused-no-such-room = Não encontrei a sala “{ $code }”. Confira o código da sala com quem convidou você.
refused-no-code = Qual sala? Inclua o código da sala que você recebeu, assim: <code>/join K7XM2P</code>.
refused-not-a-setting = Não conheço esse ajuste ou valor. Veja todos em /settings.
refused-words = { $others } ou { $last }
refused-other = Não dá para fazer isso agora. Tente /help.

## Errors for a secret code given on the command line

secret-not-six = o código deve ter { $places } emojis diferentes neste nível, mas tem { $count }.
secret-no-length = o código deve ter de { $least } a { $most } emojis diferentes, mas tem { $count }.
secret-too-long = o código é longo demais; ele deve ter poucos emojis, sem repetições.
secret-unknown =
    { $n ->
        [1] { $places } não faz parte do tema { $theme } no nível { $level }; escolha entre { $symbols }.
       *[other] { $places } não fazem parte do tema { $theme } no nível { $level }; escolha entre { $symbols }.
    }
secret-repeated = os emojis não podem se repetir, mas { $symbol } está nas posições { $first } e { $position }.
