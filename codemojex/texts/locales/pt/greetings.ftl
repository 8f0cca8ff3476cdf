### Greetings, help, the list of commands, and replies to messages that the bot cannot use.
###
### Brazilian Portuguese. This is a machine translation that no native speaker has reviewed.
###
### Glossary: code = código, crack = decifrar, guess = palpite, spot = posição, game = partida, board = tabuleiro,
### hint = dica, coach = treinador, coach's tip = conselho, review = análise, pin and lock = fixar, target = meta,
### streak = sequência, daily puzzle = enigma do dia, leaderboard = ranking, rating = rating, room = sala,
### challenge = desafio, rematch = revanche, friend = amigo.
### Singular forms use [1], because [one] includes 0 and Brazilians say "0 palpites".

player-nameless = Jogador { $digits }
chat-untitled = Este chat

about =
    Eu escolho um código secreto de emojis, e você decifra. A cada palpite, eu digo se você chegou perto.

    Jogue solo, com amigos ou em grupo. Todo dia tem um enigma novo!
about-short = Decifre o código secreto de emojis! Jogue solo, com amigos ou em grupo. Todo dia tem enigma novo.

start-named = 👋 Oi, <b>{ $name }</b>!
start-nameless = 👋 Oi!
start = Eu escolho um código secreto de emojis, e você tenta decifrar com o mínimo de palpites. Toque em Jogar e aprenda na prática!
start-add = 👥 Jogar em grupo
open-app = 📱 Abrir app
menu-button = Abrir app

## Buttons that suggest a next step

step-new = ▶️ Jogar
step-race = 🏁 Corrida
step-daily = 📅 Enigma do dia
step-help = ❓ Como jogar
step-board = 📋 Tabuleiro
step-resume = 📋 Voltar à sua partida
step-share = 💌 Compartilhar
step-invite = 👥 Nova sala
step-settings = ⚙️ Ajustes
step-rules = 📖 Nomes
step-levels = 🪜 Escolher nível

## Groups

greet = 👋 <b>Oi, pessoal!</b> Todo dia eu tenho um novo código secreto de emojis. Toquem em Enigma de hoje e vejam quem decifra com menos palpites.
greet-sees-all = 🏁 Ou toquem em Corrida para decifrar um código juntos agora. Deem palpites pelos botões ou mandando emojis.
greet-privacy = 🏁 Ou toquem em Corrida para decifrar um código juntos agora. Deem palpites pelos botões ou com /guess. Se eu virar admin, é só mandar os emojis.
greet-daily = 🔔 Publicar o enigma todo dia
greet-daily-once = { refused-admins-only } Mas aqui está o enigma de hoje!

## Help pages

help-tab-start = Como jogar
help-tab-playing = Palpites
help-tab-levels = Níveis
help-tab-score = Modos
help-tab-daily = Enigma do dia
help-tab-groups = Amigos e grupos
help-tab-commands = Comandos
help-start =
    <b>Como jogar</b>
    Decifre meu código secreto: toque nos emojis para montar um palpite e em ✅ para enviar. A ordem importa, e nenhum emoji se repete.

    Se o código é { $code }
    e seu palpite é { $guess }
    o resultado é { $result }

    { $exact } Posição certa: dois emojis ({ $right })
    { $misplaced } Posição errada: um emoji ({ $moved })

    O resultado mostra quantos, mas não quais. Continue tentando para descobrir!
help-playing =
    <b>Palpites</b>
    Toque nos emojis e depois em ✅, ou digite seu palpite. Tudo isto dá no mesmo:
    🍎🍌🍇🍓
    maçã banana uva morango
    mac ban uva mor
    abcd ou 1234 (na ordem dos botões)

    Travou? /hint revela um emoji e sua posição, e conta como um palpite.
    Tem certeza de uma posição? <code>/pin 3 🍌</code> mantém 🍌 na posição 3 nos próximos palpites.

    🔎 marca um palpite anterior que descarta o novo. “Mantenha 1 na posição e mova 2” quer dizer: repita exatamente três emojis dele, só um na mesma posição.
help-levels =
    <b>Níveis</b>
    { $levels }

    Você também pode escolher o modo, o tema e o tempo limite: <code>/new difícil pontos animais 15</code>
    Temas: { $themes }
    Tempo limite: de { $least } a { $most } minutos
help-score =
    <b>Modos</b>
    O modo define o que você vê depois de cada palpite.
    { $modes }

    A classificação segue o melhor palpite de cada pessoa. No empate, vence o que veio antes.
    Cada dica conta como um palpite. Nos modos pontos e cego, ela também tira { $cost } da sua pontuação.
help-daily =
    <b>Enigma do dia</b>
    O código é o mesmo para todo mundo e muda a cada dia.
    Seu resultado vale assim que você termina e nunca afeta seu rating.
    Jogue todo dia para criar uma sequência. Dá para pular um dia a cada sete sem que ela zere.

    Compartilhe seu resultado, sem spoilers: /share
    Quem abrir seu link pode comparar com você em um toque.
    Veja como seus amigos se saíram hoje: /friends
    Receba um lembrete: <code>/daily lembrete 20:00</code>
help-groups =
    <b>Com amigos</b>
    Compartilhe seu resultado do enigma do dia e veja em /friends quem precisou de menos palpites.
    Termine uma partida e toque em Compartilhar para desafiar alguém com o mesmo código. /rivals mostra quem está na frente.
    Ou crie uma sala com /invite e apostem corrida, cada um no seu chat. Para jogar solo entre as corridas, mande <code>/new solo</code>.

    <b>Em grupo</b>
    Me adicione a um grupo, e todo mundo tenta o mesmo código. Vence quem decifrar primeiro.
    Dê palpites pelos botões, com /guess ou respondendo ao tabuleiro. Eu ignoro as outras mensagens.
    Mande /daily lá para o torneio semanal: vence o dia quem usar menos palpites, e a semana quem vencer mais dias.
help-commands =
    <b>Todos os comandos</b>
    { $commands }

    <b>Avançados</b>
    { $advanced }

rules =
    <b>Regras</b>
    Descubra os emojis certos na ordem certa. Nenhum emoji se repete.
    Vence quem decifrar o código primeiro.
    /hint revela um emoji e sua posição. São duas dicas por partida, e cada uma conta como um palpite no seu resultado.
    Erros de digitação e repetições não gastam palpite.
    Mensagens editadas ou encaminhadas não contam.
rules-names = <b>Nomes dos emojis</b>
rules-theme = <b>{ $title }</b> (<code>/new { $theme }</code>)

## Commands. The synonyms are never shown: a player who types one is offered the command.

command-new = Começar uma partida
    .synonyms = jogar, jogo, novo, nova, novo jogo, nova partida, partida, começar, iniciar, recomeçar, bora
command-guess = Dar um palpite: <code>/guess 🍎🍌🍇🍓</code>
    .synonyms = palpite, chute, chutar, tentar, tentativa, resposta
command-board = Mostrar o tabuleiro
    .synonyms = tabuleiro, mostrar, continuar
command-pin = Fixar um emoji em uma posição: <code>/pin 3 🍌</code>
    .synonyms = fixar, travar
command-unpin = Soltar o emoji de uma posição: <code>/unpin 3</code>
    .synonyms = soltar, desafixar, destravar
command-hint = Revelar um emoji e sua posição
    .synonyms = dica, dicas, pista
command-coach = Pedir um conselho ou analisar a última partida
    .synonyms = treinador, conselho, análise, analisar
command-giveup = Desistir e ver o código
    .synonyms = desistir, desisto, eu desisto, parar, cancelar, encerrar
command-daily = Jogar o enigma do dia
    .synonyms = enigma, enigma do dia, hoje, diário, lembrete, lembrar
command-share = Compartilhar seu resultado ou desafiar alguém
    .synonyms = compartilhar, desafio, desafiar, duelo
command-invite = Criar uma sala para seus amigos
    .synonyms = sala, convidar, convite
command-join = Entrar na sala de alguém
command-leave = Sair da sala ou do enigma do dia
    .synonyms = sair
command-stats = Ver suas estatísticas e seu rating
    .synonyms = estatísticas, perfil, pontuação, sequência, histórico
command-top = Ver o ranking
    .synonyms = classificação, placar, líderes, melhores
command-verify = Conferir que o código não mudou
    .synonyms = verificar, conferir, prova
command-rules = Ver as regras e os nomes dos emojis
    .synonyms = regras, nomes
command-settings = Mudar os ajustes
    .synonyms = ajustes, configurações, configurar, opções, preferências, idioma, língua
command-privacy = Exportar ou apagar seus dados
    .synonyms = privacidade, exportar, apagar, excluir, dados
command-ping = Ver se estou online
command-help = Aprender a jogar
    .synonyms = ajuda, como jogar, como joga, comandos, instruções

ping = 🏓 Estou aqui! Sua mensagem levou { $ms } ms.
unknown-command = Não conheço o comando { $command }. Tente /help.
did-you-mean = Você quis dizer { $suggestion }?
news =
    📣 { $words }

    Para não receber mais novidades: <code>/settings news off</code>
maintenance = 🛠 Estou em manutenção. Respondo suas mensagens assim que voltar.
only-in-private = Isso só funciona no privado. Fale comigo em { $bot }.
only-in-private-nameless = Isso só funciona no privado comigo.

aside-edited = ✏️ Mensagens editadas não contam. Mande seu palpite em uma nova mensagem.
aside-anonymous = 🎭 Admins anônimos e canais não podem jogar. Mande os comandos e os palpites pela sua própria conta.
aside-no-text = 🙈 Só sei ler texto. Mande os emojis em uma mensagem normal.
aside-playing = Para dar um palpite, mande os emojis ou os nomes deles.
aside-elsewhere = Esta partida não usa { $symbols }.
aside-idle = Nenhuma partida em andamento. Vamos jogar?
