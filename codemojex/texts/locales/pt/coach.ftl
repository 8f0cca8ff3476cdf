### The coach: tips during a game, and reviews after it.

## Tips

coach-ask =
    🔎 Quer um conselho para esta partida (nível <b>{ $level }</b>)?
    Eu conto os códigos possíveis e mostro uma coisa que seus resultados já provam.
    Se a partida vale rating, com o conselho ele não poderá subir.
coach-yes = Quero, sim
coach-no = Não precisa
coach-declined = 💪 Você consegue!
coach-counting = 🔎 Deixa eu pensar…
coach-private = 🔎 Vou responder no privado.
coach-start-first = 🔎 Só dou conselhos no privado. Abra um chat comigo, mande /start e peça de novo.
coach-waits = 🔎 Dê um palpite primeiro, para eu ter por onde começar.
coach-fails = 🔎 Ops, algo deu errado. Peça de novo.
coach-left =
    { $n ->
        [1] 🔎 Resta <b>só um código</b> possível.
       *[other] 🔎 Restam <b>{ NUMBER($n) } códigos</b> possíveis.
    }
coach-in = { $symbol } com certeza está no código.
coach-out = { $symbol } não pode estar no código.
coach-some =
    { $n ->
        [1] Entre { $symbols }, exatamente um está no código.
       *[other] Entre { $symbols }, exatamente { $n } estão no código.
    }
coach-placed = { $symbol } só pode estar na posição { $place }.
coach-unplaced = { $symbol } não pode estar na posição { $place }.
coach-nothing = Ainda não tenho um conselho. Tente mais um palpite.

## The lesson that opens a review

coach-lesson-solvable =
    🔎 <b>Dava para ter decifrado no palpite { $number }.</b>
    Àquela altura, só restava um código possível.
coach-lesson-sooner =
    🔎 <b>Você chegou lá!</b>
    Dava para ter vencido no palpite { $number }: àquela altura, só restava um código possível.
coach-lesson-won =
    🔎 <b>Você chegou lá!</b>
    Para a próxima: o palpite { $number } não tinha como ser o código.
coach-lesson-almost =
    🔎 <b>Faltou só um palpite!</b>
    Depois do último, só restava um código possível.
coach-lesson-impossible = 🔎 <b>O palpite { $number } não tinha como ser o código.</b>
coach-lesson-consistent = 🔎 <b>Lógica afiada!</b> Todos os palpites batiam com os resultados anteriores.
coach-lesson-progress = 🔎 <b>Mandou bem!</b> A cada palpite você chegou mais perto.
coach-lesson-lucky = 🔎 <b>Decifrou de primeira!</b> Eram { NUMBER($before) } códigos possíveis.
coach-lesson-narrowed = 🔎 <b>Você reduziu os códigos possíveis de { NUMBER($before) } para { NUMBER($after) }.</b>

## The rest of a review

coach-after-each = Códigos possíveis antes → depois de cada palpite:
coach-guess = <b>{ $number }.</b> { $symbols } { NUMBER($before) } → { NUMBER($after) }
coach-guess-cracked = <b>{ $number }.</b> { $symbols } 🎉
coach-hint = 💡 Antes deste palpite, uma dica mostrou { $symbol } na posição { $place }.
coach-hint-symbol = 💡 Antes deste palpite, uma dica mostrou que { $symbol } estava no código.
coach-hint-after = 💡 Depois deste palpite, uma dica mostrou { $symbol } na posição { $place }.
coach-hint-symbol-after = 💡 Depois deste palpite, uma dica mostrou que { $symbol } estava no código.
coach-first = Para começar, qualquer palpite serve.
coach-only = Era o único código possível.
coach-hit = Você acertou em cheio entre { NUMBER($n) } códigos possíveis!
coach-ruled-out =
    { $n ->
        [1] Já dava para descartar { $symbols }.
       *[other] Já dava para descartar { $symbols }.
    }
coach-and = { $others } e { $last }
coach-not-there = Já dava para descartar { $symbol } na posição { $place }.
coach-against = Não batia com o resultado do palpite { $number }.
coach-against-hint = O palpite não batia com a dica sobre { $symbol }.
coach-fitted = O palpite batia com tudo o que você sabia.
coach-useful = Mesmo assim, foi um teste útil.
coach-best = { $symbols } era um palpite mais forte e batia com todos os resultados.
coach-best-only = Só restava { $symbols }.
# $symbols is a guess that could not be the code. It leaves $n possible codes on average.
coach-probe =
    { $n ->
        [1] { $symbols } não podia vencer, mas era um teste melhor: em geral, deixaria um único código possível.
       *[other] { $symbols } não podia vencer, mas era um teste melhor: deixaria só uns { NUMBER($n) } códigos possíveis.
    }

## Refusals

refused-nothing-to-review = Você ainda não terminou nenhuma partida para eu analisar. Comece uma com /new.
refused-not-coached-daily = Nada de conselhos no enigma do dia! Peça uma análise quando terminar.
refused-not-coached-link = Nada de conselhos contra amigos! Peça uma análise depois da partida.
refused-not-coached-group = Neste grupo, só dou conselhos depois da partida. Um admin pode mudar isso em /settings.
refused-mode-not-coached = Não há treinador neste modo. Experimente o modo { $modes }.
