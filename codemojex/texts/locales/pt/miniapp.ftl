### The Mini App. These messages are plain text, not HTML. The page formats them itself, so a message may contain
### only text and variables, optionally inside one selector on $n.

## The top bar and menus

app-title-solo = Nível { $level }
app-title-challenge = Desafio
app-title-room = Corrida · { $level }
app-title-group = Grupo · { $level }
app-guesses-left =
    { $n ->
        [0] Sem palpites
        [1] Resta { $n } palpite
       *[other] Restam { $n } palpites
    }
app-finished = Fim de jogo
app-cracked = Decifrado!
app-closes-soon = fecha em breve
app-time-left = Tempo restante:
app-reconnecting = Reconectando…
app-games = Escolha um jogo
app-menu = Menu
app-back = Voltar
app-close = Fechar
app-cancel = Cancelar
app-not-now = Agora não
app-loading = Carregando…
app-load-again = Não carregou. Tente de novo
app-solo = Solo
app-solo-about = Jogue no seu ritmo
app-daily = Enigma do dia
app-daily-new = O mesmo código para todos
app-daily-playing = Continue de onde parou
app-daily-finished = Por hoje é só. Veja seu resultado
app-race = Corrida ao vivo
app-race-about = Decifre antes dos seus amigos
app-group = Partida em grupo
app-group-about = Todo mundo tenta o mesmo código e vê todos os palpites. Vence quem decifrar primeiro.
app-change-level = Mudar nível
app-level = Nível
app-level-size = { $places } de { $keys } emojis
app-more = Mais
app-theme = Emojis
app-mode = Modo
app-play-in-chat = Jogar no chat
app-play-solo-in-chat = Jogar solo no chat
app-back-to-chat = Voltar ao chat
app-mode-pegs = Veja quantos emojis você acertou.
app-mode-classic = Veja só a pontuação.
app-mode-blind = Resultados só no final.
app-fingerprint = Lacre do código
app-fingerprint-about = O código foi definido antes do seu primeiro palpite. Para conferir, mande /verify ao bot depois da partida.

## The board

app-guesses = Palpites
app-guess = Palpite { $number }: { $names }. { $result }.
app-feed-guess = { $name }: { $names }. { $result }.
app-start-from = Partir deste palpite
app-result-marks = { $exact } na posição certa, { $misplaced } na posição errada
app-result-exact = { $exact } na posição certa
app-result-points = { $points } de { $most } pontos
app-result-pending = Conferindo
app-result-late = Tarde demais
app-result-hidden = Resultado oculto
app-right-spot = posição certa
app-wrong-spot = posição errada
app-legend-points = Faça { $most } para decifrar o código
app-legend-blind = Os resultados só aparecem no final
app-waiting = Seus palpites acabaram. Você verá o código no fim da partida.
app-weekend = No fim de semana é bem mais difícil. Vá com calma!
app-draft = Seu palpite
app-draft-ready = Pronto para enviar: { $names }
app-check-fits = Bate com todos os resultados até agora.
app-check-draft = Não pode ser o código.
app-check-tried = Você já tentou isso.
app-check-tried-group = Isso já foi tentado.
app-check-marks = Do palpite { $number }, { $advice }.
app-check-marks-marked = Do palpite marcado, { $advice }.
app-check-keep-move = mantenha { $keep } na posição e mova { $move }
app-check-then-drop = { $advice }; descarte o resto
app-check-keep = mantenha { $keep } na posição e descarte o resto
app-check-move = mova { $move } e descarte o resto
app-check-move-all = use os mesmos emojis, todos em outra posição
app-check-none = não use nenhum emoji
app-check-scored = Deu { $seen }.
app-check-score = O palpite { $number } teria dado { $result }, e não { $seen }.
app-check-score-marked = O palpite marcado teria dado { $result }, e não { $seen }.
app-draft-full = Tudo preenchido. Toque em uma posição para trocar o emoji.
app-draft-incomplete = Preencha todas as posições.
app-already-tried = Você já tentou isso no palpite { $number }.
app-still-sending = Ainda enviando seu último palpite…
app-outage-guess-saved = Seu palpite está salvo. Envio assim que puder.
app-outage-retrying = Sem conexão com o jogo. Vou continuar tentando.
app-outage-maintenance = Em manutenção. Sua partida está salva.
app-slot = Posição { $spot }: { $name }
app-slot-empty = Posição { $spot }: vazia
app-slot-locked = Posição { $spot }: { $name }, emoji fixado
app-keys = Emojis
app-key-crossed-out = { $name }, emoji riscado
app-key-restored = { $name }, emoji não está mais riscado
app-key-hinted = { $name }, está no código
app-key-hinted-spot = { $name }, vai na posição { $spot }
app-submit = Enviar
app-erase = Apagar
app-notes = Notas
app-notes-how = Toque em um emoji para riscar ou em uma posição para fixar. Ao terminar, toque em Notas.
app-is-locked = Esse está fixado. Segure a posição para soltar.
app-lock-empty = Coloque um emoji nessa posição primeiro.

## Tips in a first game

app-tip-begin = Escondi um código de { $n } emojis diferentes. Escolha { $n } para dar seu primeiro palpite.
app-tip-submit = Boa! Toque em Enviar para ver se chegou perto.
app-tip-marks = { $exact } na posição certa, { $misplaced } na posição errada. Mas quais? Tente de novo!
app-tip-none = Nenhum desses está no código. Isso já ajuda muito!
app-tip-reuse = Toque em um palpite anterior para partir dele e arraste os emojis para trocar a ordem.
app-tip-notes = Descartou um emoji? Segure para riscar. Tem certeza de uma posição? Segure para fixar.
app-tip-stuck = Travou? Toque em Dica, e eu coloco um emoji na posição certa.
app-hide-tips = Pular tutorial

## How to play

app-help = Como jogar
app-help-goal = Decifre o código secreto com o mínimo de palpites. A ordem importa, e nenhum emoji se repete.
app-help-code = Código
app-help-guess = Palpite
app-help-exact = 🍎 e 🍓 estão na posição certa.
app-help-misplaced = 🍇 está no código, mas na posição errada.
app-help-counts = Na partida, você só vê quantos, e não quais.
app-help-exact-only = A cada palpite, você só vê quantos emojis estão na posição certa.
app-help-points = Cada emoji vale 100 na posição certa e perde 20 a cada posição de distância.
app-help-blind = No modo cego, você só vê os resultados no fim da partida.
app-help-results = Seu resultado
app-help-par = A meta é o número de palpites de uma boa partida. Passou da meta? Ainda é vitória!
app-help-hint = A dica revela um emoji e sua posição, e conta como um palpite.
app-help-moves = Truques úteis
app-help-swap = Para trocar a ordem, arraste um emoji ou toque em duas posições. Toque duas vezes em uma posição para esvaziar.
app-help-reuse = Toque em um palpite anterior para partir dele.
app-help-check = Uma borda tracejada marca um palpite anterior que descarta o novo. “Mantenha 1 na posição e mova 2” quer dizer: repita exatamente três emojis dele, só um na mesma posição.
app-help-notes = Segure um emoji para riscar, ou uma posição para fixar nos próximos palpites. Com o botão Notas, basta um toque. Só você vê suas notas.
app-help-keyboard = Teclado
app-help-shortcuts = Letras ou números escolhem emojis; com Shift, riscam. Enter envia, Backspace apaga e ↑ copia seu último palpite.

## Hints and giving up

app-hint = Dica
app-hint-about = A dica revela um emoji e já o fixa na posição certa. Ela conta como um palpite no seu resultado.
app-hints-left =
    { $n ->
        [0] Acabaram as dicas desta partida.
        [1] Resta { $n } dica.
       *[other] Restam { $n } dicas.
    }
app-hint-take = Revelar um emoji
app-hint-unconfirmed = Não consegui confirmar sua dica. Se ela foi enviada, vai aparecer quando a conexão voltar.
app-hint-given = { $symbol } ({ $name }) está no código.
app-hint-spot = { $symbol } ({ $name }) vai na posição { $spot }.
app-give-up = Desistir
app-give-up-title = Desistir?
app-give-up-text = Você vê o código, e a partida conta como derrota.
app-give-up-vote = É uma votação. A partida acaba quando a maioria concordar.
app-vote = Votos para desistir: { $votes } de { $needed }
app-keep-playing = Continuar
app-replace-title = Recomeçar?
app-replace-text = Você tem uma partida em andamento. Desistir dela conta como derrota.
app-replace-confirm = Desistir e recomeçar
app-finish-first = Termine esta partida primeiro.

## Other players

app-you = Você
app-players = Jogadores
app-players-none = Ninguém mais deu palpite ainda
app-only-mine = Só os meus
app-guess-count =
    { $n ->
        [1] { $n } palpite
       *[other] { $n } palpites
    }
app-best-result = Melhor: { $result }
app-rival-cracked =
    { $n ->
        [1] { $name } decifrou em { $n } palpite
       *[other] { $name } decifrou em { $n } palpites
    }
app-rival-missed = { $name } não decifrou. Você consegue?
app-rival-next = { $name } recebe este código depois de você

## Comparing the daily puzzle with friends

app-friends = Amigos
app-compare = Comparar com { $name }
app-compare-result = Veja se você venceu { $name }
app-compare-short = Comparar
app-compare-about = Vocês veem o nome e o número de palpites do dia, nunca os palpites.
app-friend-added = Agora você compara resultados com { $name }!
app-friend-requested = Vocês vão poder comparar resultados assim que { $name } aceitar.
app-friend-own-list-full = Você chegou ao limite de { $limit } amigos. Remova alguém para dar lugar a { $name }.
app-friend-other-list-full = { $name } chegou ao limite de { $limit } amigos.
app-friend-unavailable = Esse convite não funciona mais.
app-friends-today = Enigma de hoje
app-lead-you = Você está na frente hoje!
app-lead-shared = Você divide a liderança!
app-lead-friend = { $name } lidera hoje
app-friend-playing = ainda jogando
app-friend-not-started = não jogou
# Days on which this player had the best result. It goes under their name, so keep it short.
app-days-won =
    { $n ->
        [1] { $n } vitória na semana
       *[other] { $n } vitórias na semana
    }
app-friends-all = Todos os amigos
app-friends-none-title = Seus amigos ganham de você?
app-friends-none = Compartilhe o enigma e veja, a cada dia, quem decifra com menos palpites.
app-friends-invite = Convidar amigos
app-friends-received = Pedidos de amizade
app-friends-suggestions = Você já jogou com
app-friends-sent = Esperando resposta
app-request-dismiss = Apagar pedido: { $name }
app-friends-manage = Gerenciar amigos
app-friend-remove = Remover
app-friend-remove-title = Remover dos amigos?
app-friend-remove-text = Você e { $name } deixam de comparar resultados. Eu não aviso a pessoa.
app-link-about = Quem tiver seu link pode comparar com você os resultados do dia (até { $limit } amigos).
app-link-replace = Trocar link
app-link-replace-title = Trocar seu link?
app-link-replace-text = Os links que você já compartilhou deixam de adicionar amigos. Quem está na sua lista continua nela.
app-link-replaced = Pronto! Seu próximo convite vai com o link novo.

## The race room

app-room-about = O código é o mesmo para todos. Vocês acompanham o progresso ao vivo, mas não os palpites.
app-room-create = Criar sala
app-room-have-code = Tem um código de sala?
app-room-code = Código da sala
app-room-code-needed = Digite o código da sala que você recebeu.
app-room-join = Entrar
app-room-invite = Convidar
app-room-invitation = Vamos ver quem decifra primeiro um código secreto de emojis!
app-room-alone = Convide seus amigos. Eles aparecem aqui assim que entrarem.
app-room-joined = { $name } entrou na sala.
app-room-summary =
    { $n ->
        [1] Sala { $code } · { $n } pessoa
       *[other] Sala { $code } · { $n } pessoas
    }
app-room-leave = Sair da sala
app-leave-title = Sair da sala?
app-leave-text = Você volta a jogar solo. Para entrar de novo, use o código da sala.
app-leave-cancel = Ficar
app-start = Começar
app-room-left = Você não está mais na sala { $code } e voltou a jogar solo.
app-race-last = Última corrida
app-race-won = Você venceu!
app-race-started = Começou a corrida na sua sala!
app-race-join = Entrar na corrida

## After a game

app-ended-won =
    { $n ->
        [1] De primeira. Incrível!
       *[other] Decifrou em { $n } palpites!
    }
app-ended-winner = { $name } decifrou primeiro
app-ended-gave-up = Fica para a próxima
app-ended-clock = Acabou o tempo
app-ended-out-of-guesses = Acabaram os palpites
app-ended-day-over = O dia acabou antes de você terminar
app-ended-other = Esta partida acabou
app-code-was = O código era
app-code-is = O código: { $names }
# It follows the player's result: "5 palpites · meta 6".
app-par = meta { $par }
app-streak-days =
    { $n ->
        [1] 1º dia da sequência
       *[other] Sequência de { $n } dias
    }
app-streak-so-far =
    { $n ->
        [1] Sequência de { $n } dia
       *[other] Sequência de { $n } dias
    }
app-streak-weeks =
    { $n ->
        [1] Uma semana inteira!
       *[other] { $n } semanas inteiras!
    }
app-streak-saved = Sequência salva!
app-play = Jogar
app-play-again = Jogar de novo
app-play-more = Jogar outra
app-next-level = Subir para { $level }
app-easier-level = Voltar ao { $level }
app-share = Compartilhar
app-challenge = Desafiar alguém
app-other-game = Você tem uma partida em andamento.
app-continue = Continuar
app-rematch = Revanche
app-rematch-pending = { $name } ainda não jogou seu último desafio.
app-rivals = Rivais
app-rivals-about = Placares e revanches
app-rivals-your-turn = Sua vez contra { $name }
app-rivals-open = Ver
app-rivals-play = Jogar o desafio
app-duel-won = Você venceu { $name }!
app-duel-lost = { $name } levou essa
app-duel-tied = Você empatou com { $name }!
app-duel-waiting = Agora é a vez de { $name }. Depois eu conto quem venceu.
app-duel-waiting-silent = Agora é a vez de { $name }. Ainda não posso mandar mensagens para você, então volte aqui para ver quem venceu.
app-allow-messages = Permitir mensagens
app-start-chat-first = Ainda não posso mandar mensagens para você. Abra nosso chat, toque em Começar e abra o jogo de novo.
app-duel-score = Placar geral:
app-duel-missed = não decifrou
app-duel-hints =
    { $n ->
        [1] + { $n } dica
       *[other] + { $n } dicas
    }
app-duel-ties =
    { $n ->
        [1] { $n } empate
       *[other] { $n } empates
    }
app-daily-everyone = Todo mundo hoje
# The caption of a chart. $players is $n with digit grouping.
app-daily-chart =
    { $n ->
        [1] Palpites usados · { $players } pessoa
       *[other] Palpites usados · { $players } pessoas
    }
app-player-count =
    { $n ->
        [1] { $players } pessoa
       *[other] { $players } pessoas
    }
app-daily-next = até o próximo enigma
app-my-groups = Meus grupos
app-daily-play-new = Jogar o enigma de hoje
app-remind = Lembrete diário
app-reminder-needs-access = Para receber lembretes, permita que o bot mande mensagens para você.
app-review = Análise
app-review-open = Ver análise
app-review-teaser = Dava para ter decifrado antes?
app-review-loading = O treinador está olhando sua partida…
app-review-details = Palpite a palpite
app-review-codes = Códigos possíveis: { $before } → { $after }
app-review-about = Técnica é o quanto você chegou perto dos melhores palpites. Sorte é o quanto os resultados ajudaram; a média é 50.
app-skill = Técnica
app-luck = Sorte
app-stats = Estatísticas
app-stats-played = Partidas
app-stats-cracked = Decifrados
app-stats-streak = Sequência
app-stats-best = recorde: { $best }
app-stats-distribution = Palpites por vitória
app-stats-empty = Decifre um código para estrear seu gráfico.
app-stats-without-groups = As partidas em grupo não contam aqui.
app-game-count =
    { $n ->
        [1] { $n } partida
       *[other] { $n } partidas
    }

## The streak calendar

app-calendar = Sequência diária
app-day-cracked = decifrou
app-day-frozen = sequência salva
app-day-skipped = não jogou

## Settings

app-settings = Ajustes
# $zone is a time zone, such as Europe/Paris.
app-reminder-time = Horário ({ $zone })
app-reminder-usual = Quando costumo jogar

## Screens that replace the game

app-outside-title = Abra no Telegram
app-outside-text = O Codemojex funciona dentro do Telegram. Abra seu chat com o bot e toque no botão de menu.
app-expired-title = Sua sessão expirou
app-expired-text = Feche o jogo e abra de novo. Seu progresso está salvo.
app-banned-title = Seu acesso foi bloqueado
app-banned-text = Você ainda pode exportar ou apagar seus dados: mande /privacy ao bot.
app-maintenance = Em manutenção
app-maintenance-text = Volto já! Sua partida está salva e abre aqui assim que eu terminar.
app-not-member-title = Só para membros
app-not-member-text = Esta partida é de um grupo em que você não está.
app-not-member-advice = Não está no grupo? Entre nele primeiro ou jogue solo.
app-link-title = Este link não funciona
app-gone-title = Não dá para abrir esta partida
app-forgotten-title = Seus dados foram apagados
app-forgotten-text = Se jogar de novo, você começa do zero.
app-wait-title = Calma aí!
app-wait-text = Foram muitas tentativas seguidas. Daqui a pouco eu tento de novo.
app-busy-title = Tem muita gente jogando
app-busy-text = Fique por aqui: assim que abrir uma vaga, você entra.
app-unreachable-title = Sem conexão com o jogo
app-unreachable-text = Confira sua internet. Vou continuar tentando.
app-unrecognized-title = Você está neste grupo?
app-slow-title = Ainda carregando
app-slow-text = Está demorando mais que o normal. Vou continuar tentando.
app-offline-title = Você está sem internet
app-offline-text = O jogo abre assim que a conexão voltar.
app-down-title = O servidor do jogo não responde
app-down-text = Sua conexão está boa. Vou continuar tentando.
app-broken-title = O jogo não conseguiu abrir
app-broken-text = Algo deu errado do meu lado. Tente de novo ou jogue no chat.
app-old-browser-title = Este navegador é muito antigo
app-old-browser-text = Atualize o sistema para usar o app, ou jogue no chat.
app-open-chat = Abrir o chat
app-try-again = Tentar de novo
app-no-connection = Sem conexão. Tente de novo.
app-failed = Não deu certo. Tente de novo.
app-failed-unreachable = Sem conexão com o jogo. Confira sua internet e tente de novo.
app-failed-down = O servidor do jogo não responde. Tente de novo daqui a pouco.
app-failed-wait = Foram muitas tentativas seguidas. Espere um pouco e tente de novo.
