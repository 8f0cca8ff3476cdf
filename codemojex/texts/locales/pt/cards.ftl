### A game's board.

card-title = 🔐 <b>Nível { $level }</b>
card-cracked = decifrado!
card-ended = fim de jogo
card-day = 📅 <b>Enigma do dia</b>, { $day } · { $level }
card-room = 👥 <b>Sala { $code }</b> · Nível { $level }
card-challenge = ⚔️ <b>Desafio</b> · Nível { $level }
card-over = O código era { $symbols }
card-until = ⏳ até { $time }
card-closes = ⏳ Fim deste enigma: { $left }.
card-streak =
    { $n ->
        [one] 🔥 Sequência de { $n } dia
       *[other] 🔥 Sequência de { $n } dias
    }
card-to-beat = ⚔️ Supere { $name }: { $result }
card-fingerprint = 🔒 Lacre do código: { $fingerprint }
card-weekend = 🌶️ No fim de semana, o enigma é bem mais difícil. Vá com calma!
card-hint-spot = { $symbol } na posição { $position }
card-hint-symbol = { $symbol } está no código
card-classic = { $total }/{ $most } · { $percent }%
card-pegs = { $exact } na posição certa, { $misplaced } na posição errada
card-blind = Palpite salvo.
card-late = tarde demais
card-legend-classic = Cada emoji vale 100 na posição certa e perde 20 a cada posição de distância.
card-legend-pegs = 🟢 posição certa · 🔶 posição errada
card-legend-blind = 🙈 Modo cego: os pontos só aparecem no final.
card-earlier = ◀ Anteriores
card-later = Seguintes ▶
card-last = ↩️ Anterior
card-hint = 💡 Dica
card-more = ⋯ Mais
card-help = ❓ Como jogar
card-names = 📖 Nomes
card-level = 🪜 Mudar nível
card-other-game = ⏸ Outra partida
card-give-up = 🏳️ Desistir
card-back = ◀ Voltar ao jogo

## The board, for a screen reader

aloud-newest = Palpite { $n }: { $result }
aloud-earlier = Palpites anteriores:
aloud-used = { $name }, em uso
