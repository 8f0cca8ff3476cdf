### The daily puzzle.

daily-title = 📅 <b>Enigma do dia, { $day }</b> · { $places } emojis, o mesmo código para todo mundo
daily-title-big = 🌶️ <b>Enigma de fim de semana, { $day }</b> · { $places } emojis, o mesmo código para todo mundo
daily-now = Quer terminar depois? Mande /leave.
daily-cracked =
    { $n ->
        [1] 🏆 <b>Decifrou de primeira!</b>
       *[other] 🏆 <b>Decifrou em { $n } palpites!</b>
    }
daily-cracked-hinted = 🏆 <b>Decifrou em { $result }!</b>
daily-missed = 🏁 <b>Acabaram os palpites.</b> Boa sorte no próximo enigma!
daily-code = O código era <tg-spoiler>{ $symbols }</tg-spoiler>
daily-first = 🥇 Você foi a primeira pessoa a terminar hoje!
# The chart of all players' results. A bar is drawn before each of its rows.
daily-chart = 🌍 { NUMBER($n) } pessoas até agora:
daily-chart-range = { $least }–{ $n } palpites · { $percent }%
daily-chart-missed = não decifraram · { $percent }%
daily-chart-you = <b>{ $label }</b> ← você
daily-kept = 🧊 Sequência salva! Você pode pular um dia por semana.
daily-weeks =
    { $n ->
        [1] 🎉 Uma semana inteira!
       *[other] 🎉 { $n } semanas inteiras!
    }
daily-calendar = 🗓 Seus dias, uma semana por linha:
daily-next = ⏳ Próximo enigma: { $left }.
daily-next-now = 📅 Já tem enigma novo: /daily
daily-streak =
    { $n ->
        [0] 🔥 Nenhuma sequência no momento.
        [1] 🔥 Primeiro dia da sua sequência!
       *[other] 🔥 Sequência de { $n } dias!
    }
daily-best-streak =
    { $n ->
        [1] Seu recorde é de 1 dia.
       *[other] Seu recorde é de { $n } dias.
    }
daily-already = Você já terminou o enigma de hoje. Seu resultado está a caminho.
daily-left = 📅 Enigma do dia pausado. Você pode voltar a ele até o prazo acabar.
daily-left-for-good = 📅 Você saiu do enigma de { $day }. Esse dia já acabou, então não dá para voltar a ele.
in-daily = 📅 Você ainda está no enigma do dia. Termine primeiro ou mande /leave para ir já para a partida da sua sala.
daily-in-group = 📅 Sem spoilers aqui! Jogue o enigma do dia no privado comigo: { $link }
daily-remind-in-private = 🔔 Os lembretes são pessoais. Configure o seu em uma conversa privada comigo: { $link }
button-daily = ▶️ Jogar
button-in-chat = 💬 Jogar no chat
button-daily-in-chat = 💬 Enigma no chat
button-resume-daily = 📅 Continuar o enigma do dia
button-play-on = 🎲 Treinar
button-today = 📅 Enigma de hoje

## A group's daily post.

post-rules = Resolva no privado, sem spoilers. Vence o dia quem usar menos palpites, e a semana quem vencer mais dias.
post-how = Toque em Jogar para entrar no torneio: seus resultados aparecem aqui todo dia.
post-how-app = Toque em Jogar ou Abrir app para entrar no torneio: seus resultados aparecem aqui todo dia.
post-next = Toque em Jogar para resolver o enigma de hoje e entrar no torneio: seus resultados aparecem aqui todo dia.
post-join = 🏅 Só entrar
post-playing =
    { $n ->
        [1] ⏳ 1 pessoa ainda está jogando.
       *[other] ⏳ { $n } pessoas ainda estão jogando.
    }
post-yesterday =
    { $n ->
        [0] Código de ontem: { $symbols }
       *[other] Código de ontem: { $symbols } (decifrado por { $cracked } de { $n })
    }
post-over =
    📅 <b>O enigma de { $day } acabou.</b>
    O código era { $symbols }

## The time left until an event.

in-hours = em { $hours } h
in-hours-minutes = em { $hours } h { $minutes } min
in-minutes = em { $minutes } min
