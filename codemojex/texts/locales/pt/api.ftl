### Errors in the Mini App, named api-REASON. A refusal that is not listed here uses its chat message.

api-other = Não deu certo. Tente de novo.
api-auth-missing = Abra este jogo pelo Telegram para jogar.
api-auth-invalid = Não consegui identificar você. Feche o jogo e abra de novo pelo Telegram.
api-auth-expired = Sua sessão expirou. Feche o jogo e abra de novo.
api-unavailable = O jogo está fora do ar. Tente de novo daqui a pouco.
api-server-full = O jogo está lotado agora. Tente de novo daqui a pouco.
api-too-many-streams = O jogo está aberto em muitas janelas. Feche uma para continuar aqui.
api-forgotten = Seus dados foram apagados. Abra o jogo de novo para recomeçar.
api-under-maintenance = 🛠 Estou em manutenção. Volte daqui a pouco!
api-banned = Seu acesso ao jogo foi bloqueado. Você ainda pode exportar ou apagar seus dados no nosso chat.
api-too-much =
    { $n ->
        [1] Calma! Tente de novo em { $n } segundo.
       *[other] Calma! Tente de novo em { $n } segundos.
    }
api-too-fast = Calma! Espere um pouco antes do próximo palpite.
api-not-a-member = Esta partida é só para membros do grupo. Se você acabou de entrar, mande /board@{ $bot } no grupo e tente de novo.
api-muted = Você não pode jogar neste grupo enquanto não puder mandar mensagens nele.
api-member-unrecognized = Ainda não sei se você está neste grupo. Toque em um emoji no tabuleiro do grupo ou mande /board@{ $bot } lá e tente de novo.
api-membership-unknown = Não consegui confirmar que você está neste grupo. Toque em um emoji no tabuleiro do grupo ou mande /board@{ $bot } lá e tente de novo.
api-no-such-group = Esse link não funciona mais. Use o botão do tabuleiro mais recente do grupo.
api-no-such-game = Não encontrei essa partida.
api-not-your-game = Você não está nessa partida.
api-no-game = Nenhuma partida em andamento.
api-game-over = Essa partida já acabou.
api-day-over = Esse enigma já acabou. O de hoje está esperando você!
api-game-running = Termine sua partida atual primeiro.
api-nothing-to-give-up = Não há partida para desistir.
api-daily-not-given-up = Não dá para desistir do enigma do dia, mas você pode trocar de partida.
api-nothing-to-review = Ainda não há o que analisar nesta partida.
api-unknown-argument = Não sei qual é o seu fuso horário. Você pode ativar o lembrete no nosso chat.
api-code-known = Você já jogou com este código.
api-no-such-challenge = Esse desafio não está mais disponível.
api-bad-position = Esta partida não tem tantas posições.
api-pin-taken = Esse emoji já está fixado em outra posição.
api-nothing-to-share = Termine a partida para poder compartilhar.

## Shown instead of a name that looks blank.

api-nameless = Jogador
