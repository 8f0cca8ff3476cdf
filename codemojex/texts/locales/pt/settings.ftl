### Settings and privacy.

menu-back = ◀ Voltar
menu-more = Mais ajustes…
settings = ⚙️ <b>Ajustes</b>
settings-group = ⚙️ <b>Ajustes do grupo</b>
settings-tap = Toque no que quiser mudar.
settings-of-admins = Só admins do grupo podem mudar os ajustes.
settings-typed = 🎭 Admins anônimos não podem usar estes botões, mas podem mandar:
setting = ⚙️ <b>{ $name }</b>
setting-is = { $name }: { $word }
setting-chosen = ✓ { $word }
setting-changed = ✅ { $what }

## Each setting has a name, a description and labels for its values

setting-language = Idioma
setting-language-about = Escolha o idioma que eu uso aqui.
language-auto = igual ao Telegram
setting-mode = Modo
setting-mode-about =
    Escolha o que você vê depois de cada palpite nas próximas partidas.
    { $modes }
mode-is = <b>{ $name }</b>: { $about }
mode-classic = pontos
    .about = só a pontuação. Cada emoji vale 100 na posição certa e perde 20 a cada posição de distância.
mode-pegs = marcas
    .about = quantos emojis estão na posição certa e quantos estão na posição errada.
mode-blind = cego
    .about = nada até o fim da partida.
setting-name = Nome no ranking
setting-name-about = Escolha se os outros veem seu nome no ranking global.
setting-name-shown = visível
setting-name-hidden = oculto
setting-reader = Leitor de tela
setting-reader-about = Ative para receber os resultados por extenso, com o nome de cada emoji.
setting-reader-off = não
setting-reader-on = sim
setting-check = Conferir meu palpite
setting-check-about = Veja se o palpite combina com os resultados anteriores: antes de enviar, ou depois, se você digitar. Não custa nada.
setting-check-on = sim
setting-check-off = não
setting-friends = Avisos de amigos
setting-friends-about = Receba uma mensagem por dia quando amigos entrarem ou terminarem o enigma do dia.
setting-friends-on = sim
setting-friends-off = não
setting-news = Novidades
setting-news-about = Receba novidades do jogo de vez em quando.
setting-news-on = sim
setting-news-off = não
setting-level = Nível
setting-level-about = Escolha o nível padrão das próximas partidas.
setting-clock = Tempo limite
setting-clock-about = Escolha quanto dura uma partida ou digite os minutos: <code>/settings clock 45</code>
setting-clock-n = { $n } min
setting-theme = Tema
setting-theme-about = Escolha os emojis padrão das próximas partidas.
setting-start = Quem começa
setting-start-about = Escolha quem pode começar uma partida neste grupo.
setting-start-everybody = todos
setting-start-admins = admins
setting-next = Início automático
setting-next-about = Começo uma partida nova um minuto depois do fim da anterior. Se uma partida ficar sem palpites, faço uma pausa.
setting-next-off = não
setting-next-on = sim
setting-daily = Post diário
setting-daily-about =
    Escolha quando eu publico o enigma do dia aqui. O post mostra quem já terminou e revela o código no dia seguinte.
    Você também pode digitar um horário: <code>/settings daily 19:30</code>. No meu fuso, agora são { $clock }.
setting-daily-auto = se alguém jogar
setting-daily-off = não
setting-coach = Treinador
setting-coach-about = Escolha quando dá para usar /coach. Os conselhos são privados e só consideram os palpites de quem pediu.
setting-coach-off = só no final
setting-coach-on = sempre
setting-quiet = Modo silencioso
setting-quiet-about = No modo silencioso, não respondo nem reajo aos palpites. Continuo atualizando o tabuleiro, anunciando quem venceu e atendendo aos comandos.
setting-quiet-off = não
setting-quiet-on = sim
setting-pin = Fixar tabuleiro
setting-pin-about = Deixo o tabuleiro fixado durante a partida. Preciso da permissão de admin para fixar mensagens.
setting-pin-on = sim
setting-pin-off = não
setting-clean = Apagar palpites
setting-clean-about = Para manter o chat limpo, apago os palpites assim que entram no tabuleiro. Preciso da permissão de admin para apagar mensagens.
setting-clean-off = não
setting-clean-on = sim

## Privacy

privacy =
    🔏 <b>O que eu guardo sobre você</b>
    • Seu ID do Telegram, nome, nome de usuário e idioma
    • Quando você me escreveu pela última vez e quais mensagens recebi nos últimos três dias
    • Suas partidas, palpites, dicas, emojis fixados, notas e votos
    • Seus ajustes, fuso horário, sequência, pontos e colocações no ranking
    • As salas em que você entrou, seus amigos e seus links de amizade
    • Os torneios de grupo em que você entrou, os posts diários pelos quais jogou e suas vitórias lá nos últimos 15 dias. Esses grupos veem esses resultados
    • Em quais grupos vi você, ou de quais você saiu, nos últimos 30 dias. Se você saiu ou teve as mensagens bloqueadas, guardo isso por esse prazo mesmo que apague seus dados
    • As mensagens que mandei ou vou mandar para você
    • As mensagens que não consegui processar

    É só isso, e não compartilho com ninguém. Os outros jogadores veem seu nome nas partidas e nos grupos em que você joga, e seus amigos também veem como você se saiu no enigma do dia. Seu nome só aparece no ranking global se você ativar isso em /settings.

    Baixar seus dados: <code>/privacy export</code>
    Apagar seus dados: <code>/privacy forget</code>
    Os dados apagados podem continuar nos backups até que outros mais novos os substituam. As mensagens que já mandei continuam nas conversas. Se você já recebeu um banimento, guardo seu ID mesmo que apague seus dados.
privacy-ask =
    ⚠️ <b>Apagar seus dados?</b>
    Isso apaga seu nome, ajustes, amigos, sequência e colocações no ranking, torna anônimos seus palpites antigos e encerra qualquer partida solo em andamento. Não dá para desfazer.

    Para confirmar, toque no botão ou mande <code>/privacy forget yes</code>.
privacy-button-export = Baixar meus dados
privacy-button-forget = Apagar dados
privacy-button-keep = Manter dados
privacy-kept = Nada foi apagado.
privacy-kept-new = Seus dados atuais ficam guardados. Não consigo recuperar o que você apagou antes.
privacy-forgotten = ✅ <b>Seus dados foram apagados.</b> Se voltar, você começa do zero, mas os palpites do enigma de hoje e de partidas com outros não terminadas ainda contam, e não dá para repetir esse enigma nem um desafio.
privacy-exported = 🔏 Aqui está tudo o que eu guardo sobre você.
privacy-exported-more = 🔏 Aqui está a parte { $part } dos seus dados. Já vem mais.
privacy-exported-last = 🔏 Aqui está a última parte dos seus dados (parte { $part }).
privacy-begun-export = 🔏 Estou preparando seus dados. Você vai receber um arquivo, ou vários se já jogou muito.
privacy-begun-forget = 🔏 Estou apagando seus dados, incluindo o que você fizer até eu terminar. Aviso quando acabar.
privacy-goes-on =
    { $n ->
        [0] ⏳ Recebi seu pedido e já vou começar.
        [1] ⏳ Ainda estou cuidando disso: um registro processado até agora.
       *[other] ⏳ Ainda estou cuidando disso: { $n } registros processados até agora.
    }

## Options that players type after /new. Each is a single word; the first one is shown, and the rest are synonyms.

option-first = inicial, primeiro, iniciante
option-easy = fácil
option-normal = normal, médio
option-hard = difícil
option-expert = expert, especialista
option-pegs = marcas, pinos
option-classic = pontos, clássico
option-blind = cego, cegas
option-fruit = frutas, fruta
option-animals = animais, bichos
option-food = comida, comidas
option-nature = natureza
option-travel = viagem, viagens
option-things = objetos, coisas
