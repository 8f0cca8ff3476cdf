### Results to share with friends. They never show a symbol of the code.

share-button = 💌 Compartilhar
share-send = 📤 Enviar para alguém
share-marks = 🟢 Emojis
share-picture = 🖼 Imagem
share-words = 📝 Texto
share-not-yet = Nada para compartilhar ainda. Tente o enigma de hoje: /daily
refused-nothing-to-share = Só posso compartilhar partidas que você terminou. Mande /share para ver seu último resultado.

## The first line of a result: Codemojex #335 · 4/10 + 1 hint · 🔥 3 days

share-daily-title = Codemojex #{ $number }
share-group = partida em grupo
share-streak =
    { $n ->
        [1] 🔥 1 dia
       *[other] 🔥 { $n } dias
    }

## The result in words.

share-cracked =
    { $n ->
        [1] Decifrei de primeira!
       *[other] Decifrei em { $n } palpites!
    }
share-cracked-hinted = Decifrei em { $result }!
share-missed = Esse me pegou!
share-group-first = Decifrei para o nosso grupo no { $n }º palpite!
share-group-cracked = Nosso grupo decifrou no { $n }º palpite!
share-group-missed = Esse pegou o grupo inteiro!

## The line above the link.

share-challenge = ⚔️ Tente o mesmo código. Será que você ganha de mim?
share-challenge-lost = ⚔️ Tente o mesmo código. Você consegue decifrar?
share-play = Você consegue decifrar um código de emojis?
share-daily-compare = 📅 Será que você ganha de mim? Jogue o enigma de emojis de hoje e vamos comparar.
share-daily-lost = 📅 O enigma de emojis de hoje me pegou. Você consegue decifrar?
share-daily-past = 📅 Todo dia tem um enigma de emojis novo. Jogue e vamos comparar.
share-daily = 📅 Você consegue decifrar o código de emojis de hoje?

## Inline mode.

offer-game = Desafiar alguém com seu último código
offer-daily = Compartilhar seu resultado do dia
offer-puzzle = Chamar alguém para o enigma do dia
offer-puzzle-what = Um código novo por dia, o mesmo para todo mundo
offer-accept = Aceitar desafio
offer-play = Jogar
