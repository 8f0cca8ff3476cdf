### Comparing the daily puzzle with friends.

friends-button = 👥 Amigos
friends-title = 👥 <b>O enigma de hoje entre amigos</b>
friends-none = Ninguém por aqui ainda. Mande seu link para os amigos e veja quem decifra o código de cada dia com menos palpites.
friend-you = <b>Você</b>
friend-missed = não decifrou
friend-playing = ainda jogando
friend-not-started = ainda não jogou
friends-week = 🏅 Vitórias na semana: { $results }
friends-received =
    { $n ->
        [1] 🤝 { $names } quer comparar resultados com você.
       *[other] 🤝 { $names } querem comparar resultados com você.
    }
friends-sent = 📨 Esperando a resposta de { $names }.

## Under the reader's own result. $results is a list such as "Bo 5 · You 6 · Cy still playing".

friends-today = 👥 Amigos: { $results }
friends-today-alone = 👥 Hoje você jogou antes de todos os seus amigos.
friends-tip = 💌 Compartilhe seu resultado. Quem abrir pode comparar com você todo dia.

## In a reminder. $result is score-guesses, followed by any hints.

reminder-friend-cracked = 👥 { $name } decifrou o código de hoje: { $result }. Você faz melhor?
reminder-friends-more =
    { $n ->
        [1] Mais um amigo também decifrou.
       *[other] Mais { $n } amigos também decifraram.
    }
reminder-friend-won = 👑 { $name } venceu ontem: { $result }. Agora é com você!
reminder-you-won = 👑 Você venceu ontem. Vai repetir a dose?

## The day's one message about friends. $outcome is one of the five phrases that follow report-finished.

report-joined = 🤝 <b>{ $name }</b> entrou pelo seu link!
report-joined-and-finished = 🤝 <b>{ $name }</b> entrou e { $outcome }.
report-finished = 📅 <b>{ $name }</b> { $outcome }.
report-beat-you = venceu você: { $theirs } contra { $yours }
report-lost = ficou atrás de você: precisou de { $theirs }, e você só de { $yours }
report-tied = empatou com você em { $theirs }
report-cracked = decifrou o código de hoje com { $result }
report-missed = não conseguiu decifrar o código de hoje
report-your-turn = Agora é com você!
report-more-joined =
    { $n ->
        [1] Mais uma pessoa entrou hoje.
       *[other] Mais { $n } pessoas entraram hoje.
    }
report-last = Vou pausar estes avisos até você terminar outro enigma do dia ou abrir /friends.
report-stop = 🔕 Desativar estes avisos

## Adding and removing friends.

friend-offer =
    👋 <b>{ $name }</b> chamou você para o enigma de hoje.
    Quer comparar resultados todo dia? Vocês veem só o nome e o número de palpites, nunca os palpites em si.
friend-added = 🤝 Agora você compara resultados com <b>{ $name }</b>!
friend-you-won = 🏆 <b>Você venceu { $name }: { $yours } contra { $theirs }!</b>
friend-requested = 📨 Vocês vão poder comparar resultados assim que <b>{ $name }</b> aceitar.
friend-own-list-full = Você chegou ao limite de { $limit } amigos. Remova alguém para dar lugar a { $name }.
friend-other-list-full = { $name } chegou ao limite de { $limit } amigos. Mas você pode convidar os seus!
friend-unavailable = Esse convite não funciona mais. Peça um link novo a quem convidou você.
friends-edit = Toque em um nome para parar de comparar. Vocês deixam de ver os resultados um do outro, e eu não aviso a pessoa.
friend-removed = Removi <b>{ $name }</b> da sua lista.
friend-link =
    💌 <b>Seu link</b>
    { $link }

    Quem abrir pode comparar com você os resultados do enigma do dia (até { $limit } amigos). A pessoa vê seu nome e o número de palpites, nunca os palpites em si.
friend-link-replaced = 🔄 Seus links antigos não adicionam mais amigos. Quem já estava na sua lista continua nela.
friends-button-add = 🤝 Comparar com { $name }
friends-button-result = 🤝 Veja se você venceu { $name }
friends-button-rival = 🤝 Comparar todo dia
friends-button-invite = ➕ Convidar
friends-button-edit = ✖️ Remover…
friends-button-replace = 🔄 Trocar link

command-friends = Comparar o enigma de hoje com amigos
    .synonyms = amigos, amigo, amigas, amiga, comparar
