# Replaces a group's board when it is sent again further down. It may stay pinned.
board-moved = ⬇️ O tabuleiro agora está mais abaixo no chat. Toque em /board para ver.

## The weekly contest.

contest-join = 🏅 Entrar no torneio
contest-joined = 🏅 Você entrou! Todo dia este grupo vê seu nome e quantos palpites e dicas você usou, onde quer que jogue. Uma dica conta como um palpite. Para sair, mande <code>/daily leave</code>.
contest-day-won =
    { $n ->
        [1] 👑 <b>{ $names }</b> venceu ontem com { $score }.
       *[other] 👑 <b>{ $names }</b> venceram ontem com { $score }.
    }
contest-day-won-on =
    { $n ->
        [1] 👑 <b>{ $names }</b> venceu em { $day } com { $score }.
       *[other] 👑 <b>{ $names }</b> venceram em { $day } com { $score }.
    }
contest-with-hints = { $score }, contando as dicas
contest-week-won =
    { $n ->
        [1] 🏆 <b>{ $names }</b> venceu a semana passada com { $wins }!
       *[other] 🏆 <b>{ $names }</b> venceram a semana passada com { $wins } cada!
    }
contest-streak =
    { $n ->
        [one] 🔥 Sequência do grupo: { $n } dia
       *[other] 🔥 Sequência do grupo: { $n } dias
    }
contest-more = { $names } e mais { NUMBER($n) }
contest-paused = 💤 Faz uma semana que ninguém joga, então vou pausar estes posts até alguém jogar ou mandar /daily.
contest-title = 🏅 <b>Torneio do enigma do dia · esta semana</b>
contest-no-wins = Ainda não há vitórias: cada dia conta quando termina. Jogue com /daily.
contest-no-races = 🏁 Que tal uma corrida agora? Mande /new.
contest-standing =
    { $n ->
        [1] 📊 { $group }: ninguém terminou antes de você.
       *[other] 📊 { $group }: por enquanto, { $rank }.
    }
contest-your-group = Seu grupo
contest-listed = 👥 Seu resultado é compartilhado com { $groups }.
contest-first-result =
    { $is_listed ->
        [1] 🏅 Você entrou no torneio de lá.
       *[0] 🏅 Você entrou no torneio de { $groups }.
    } Seu resultado conta todo dia, onde quer que você jogue. Para sair, toque em Meus grupos.
contest-lapsing = ⏳ Ainda está em { $groups }? Toque em Jogar no post diário de lá para continuar no torneio.
contest-left-out = 🏅 Você não está no torneio do grupo. Para entrar, volte ao grupo e toque em Jogar no enigma do dia.
contest-posted = 📅 O enigma de hoje já está publicado aqui. Toque em Jogar nele.
contest-groups = 👥 Meus grupos
contest-menu = 👥 Estes grupos mostram seus resultados diários ou suas vitórias. Se sair de um torneio, você perde as vitórias nele, mas continua no grupo.
contest-leave = Sair do torneio: { $group }
contest-left = Você saiu do torneio. O grupo não vê mais seus resultados.
contest-not-member = Você não está no torneio deste grupo.
contest-none = Você não está em nenhum torneio. Para entrar em um, mande /daily no grupo.
contest-lapsed = 👥 Faz 30 dias que não vejo você em <b>{ $group }</b>, então parei de mostrar seus resultados lá. Para voltar, toque em Jogar no post diário do grupo.
contest-offer-play = 📅 Sem spoilers aqui! Resolva o enigma de hoje no privado. { post-how }
    .button = { button-daily }
contest-offer-join = 🏅 Entre no torneio deste grupo, e seu resultado aparece aqui todo dia, onde quer que você jogue.
    .button = { contest-join }
contest-offer-leave = Se sair do torneio deste grupo, você deixa de aparecer nele e perde suas vitórias.
    .button = Sair do torneio
contest-offer-schedule = 📅 Um admin pode escolher quando eu publico o enigma do dia aqui, ou desligar os posts.
    .button = ⚙️ Post diário
