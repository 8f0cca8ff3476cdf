### Challenges, in which a friend plays your code, and rematches.

challenge-begins = ⚔️ <b>{ $name } desafia você a decifrar o mesmo código!</b>
challenge-to-beat = Resultado a superar: { $result }.
challenge-uncracked = Quem desafiou não decifrou. Você consegue?
challenge-waits = ⚔️ Termine sua partida atual e depois toque no botão abaixo.
challenge-again = ⚔️ Começar desafio

duel-won = ⚔️ <b>Você venceu { $name }!</b>
duel-lost = ⚔️ <b>{ $name } levou essa.</b>
duel-drawn = ⚔️ <b>Você empatou com { $name }!</b>
duel-you = Você: { $result }
duel-other = { $name }: { $result }
score-guesses =
    { $n ->
        [1] { $n } palpite
       *[other] { $n } palpites
    }
score-hints =
    { $n ->
        [1] { $guesses } + { $n } dica
       *[other] { $guesses } + { $n } dicas
    }
duel-missed = não decifrou
duel-score = Você <b>{ $won } × { $lost }</b> { $name }
duel-draws =
    { $n ->
        [1] { $score } ({ $n } empate)
       *[other] { $score } ({ $n } empates)
    }

rematch-button = ⚔️ Revanche
rematch-with = ⚔️ Revanche: { $name }
rematch-started = ⚔️ <b>Revanche!</b> Você começa, e depois { $name } recebe o mesmo código.
rematch-sent = ⚔️ Desafio enviado para { $name }. Depois eu conto quem venceu.
rematch-offered = ⚔️ <b>{ $name } quer revanche!</b>
rematch-accept = ⚔️ Aceitar desafio
rematch-pending = ⏳ { $name } ainda não jogou seu último desafio. Depois eu conto como foi.

rivals = ⚔️ <b>Seus rivais</b>
rivals-none = Nenhum rival ainda. Termine uma partida solo e mande para alguém como desafio.

refused-no-such-challenge = Esse desafio não está mais disponível. Mande /new para começar a sua partida.
refused-code-known = Você já jogou com este código. Mande /new para receber outro.
