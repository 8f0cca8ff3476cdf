### Starting and playing a game.

## A new game

new-title = Decifre o código: { $places } emojis diferentes, na ordem certa.
new-classic = Cada palpite vale pontos. Quanto mais perto, mais pontos.
new-pegs = O resultado diz quantos emojis você acertou, mas não quais.
new-blind = Você só vê os resultados no fim da partida.
new-keyboard = <b>Escolha { $places } destes { $n } emojis, em ordem:</b>
new-instead = 🔄 Aí vai um código novo.
new-next = ⏭ <b>Próximo nível: { $level }.</b> Começa um minuto depois do fim desta partida.
levels = 🪜 <b>Escolha um nível</b>
level-mode = Modo: { $mode }
level = <b>{ $name }</b>: escolha { $places } entre { $size } emojis

## Results

result-classic = { $symbols }  { $total }/{ $most } · { $percent }%
result-pegs = { $symbols } 🟢{ $exact } 🔶{ $misplaced }
result-blind = { $symbols }  palpite salvo
result-crack = 🎉 <b>É esse o código!</b>
result-best = melhor: { $best }
result-best-now = ✨ o melhor até agora
result-left =
    { $n ->
        [1] resta { $n } palpite
       *[other] restam { $n } palpites
    }
result-none-left = acabaram os palpites
result-late = { $symbols } chegou tarde: o código já tinha sido decifrado.
rank = { $n }º lugar entre { $of }
guess-safe =
    { $n ->
        [1] 🛟 Seu palpite está salvo. O resultado já vem.
       *[other] 🛟 Seus palpites estão salvos. Os resultados já vêm.
    }

## Drafts and pins

composer = Seu palpite: { $slots }
composer-copied = { $slots } Toque em um emoji destacado para tirar do palpite.
composer-pins = 📌 { $places }
composer-pin = { $symbol } na posição { $position }
check-fits = 👌 Combina com todos os resultados até agora.
check-draft = Não pode ser o código.
check-tried = Você já tentou isso.
check-tried-group = Isso já foi tentado.
check-typed = Esse não podia ser o código.
check-brief = O palpite { $n } já tinha descartado esse.
check-row = nº { $n }
check-marks = Do palpite { $n }, { $advice }.
check-marks-symbols = De { $symbols }, { $advice }.
check-keep-move = mantenha { $keep } na posição e mova { $move }
check-then-drop = { $advice }; descarte o resto
check-keep = mantenha { $keep } na posição e descarte o resto
check-move = mova { $move } e descarte o resto
check-move-all = use os mesmos emojis, todos em outra posição
check-none = não use nenhum emoji
check-scored = Deu { $seen }.
check-score = O palpite { $n } teria dado { $result }, e não { $seen }.
check-score-symbols = { $symbols } teria dado { $result }, e não { $seen }.
pins = 📌 Fixados: { $slots }
pins-rest =
    { $n ->
        [0] Todas as posições estão fixadas. Toque em ✅ para enviar este palpite ou mande /unpin para mudar.
        [1] Mande só o emoji que falta. O que está fixado vale mesmo se você mandar os { $places }.
       *[other] Mande só os { $n } emojis que faltam. O que está fixado vale mesmo se você mandar os { $places }.
    }
pins-none = Nada fixado. Para manter 🍌 na posição 3 em todos os palpites, mande <code>/pin 3 🍌</code>.
pins-cleared = 📌 Pronto. Todas as posições estão livres.
perhaps = Isso é um palpite? Toque no botão para enviar.
accepted = Palpite enviado: { $symbols }
not-your-game = Você não está nessa partida. Mande /new para começar a sua.
refused-key-reused = Esse palpite se misturou com um anterior e não contou. Mande de novo.
refused-hint-out-of-order = Uma dica de cada vez. Pegue a anterior primeiro.
refused-not-in-room = Você não está em nenhuma sala. Crie uma ou entre na de alguém.
refused-review-failed = Não consegui analisar esta partida. Tente mais tarde.
button-failed = Não deu certo. Tente de novo.

## Giving up

vote = { $n } de { $needed } votos para desistir.
vote-none = Agora ninguém está votando para desistir.
vote-button = 🏳️ Desistir { $votes }/{ $needed }
vote-how = Mande /giveup para votar também.
vote-named = 🏳️ <b>{ $name }</b> quer desistir.
giveup-ask = 🏳️ Desistir e ver o código?
giveup-yes = Desistir
giveup-no = Continuar
giveup-done = 🏳️ Tudo bem.
giveup-kept = 💪 Vamos lá!

## Tips in a player's first game. Of the last guess, $keep emojis are in the right spot, $move are in the wrong
## spot ($found in all), and $replace are not in the code.

guide-begin = 👉 Toque em { $n } emojis quaisquer e depois em ✅. Se preferir, digite.
guide-none = 👉 Nenhum desses emojis está no código. Tente outros.
guide-order = 👉 Emojis certos, ordem errada! Mude todos de posição.
guide-swap = 👉 Emojis certos! Mantenha { $keep } na posição e reordene os outros { $move }.
guide-rest = 👉 O código tem só { $found } desses, então também precisa ter { $symbols }.
guide-in = 👉 Seus resultados mostram que o código tem { $symbols }. Continue usando.
guide-out = 👉 Seus resultados mostram que o código não tem { $symbols }. Deixe de fora.
guide-keep = 👉 Tente manter { $keep } na posição e substituir { $replace }.
guide-move = 👉 Tente mudar { $move } de posição e substituir { $replace }.
guide-mix = 👉 Tente manter { $keep } na posição, mover { $move } e substituir { $replace }.
guide-skipped = 👍 Tutorial desativado.
guide-skip = Pular tutorial
guide-stuck = 🤔 Travou? Toque em Dica, e eu coloco um emoji na posição certa.
