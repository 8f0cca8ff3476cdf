### Rooms, in which friends race to crack the same code.

invite =
    👥 <b>Sua sala: <code>{ $code }</code></b>
    Veja quem decifra o mesmo código primeiro! Seus amigos entram por este link ou com <code>/join { $code }</code>
    { $link }
room-invitation = Vamos ver quem decifra primeiro um código secreto de emojis!
room-here = Na sala: { $names }
room-busy = { $name } (jogando o enigma do dia)
room-auto-start = Para começar automaticamente quando todo mundo chegar, escolha o número de jogadores.
room-awaits = A partida começa quando houver { $n } pessoas na sala.
room-send = 💌 Convidar
room-start = ▶️ Começar
room-friends = 👥 { $n }
room-new-code = 🔑 Novo link
room-leave = 🚪 Sair da sala
room-open = 👥 Voltar à sala
room-put-out = ✖️ Remover { $name }
room-was-put-out = 🚪 Removeram você da sala. Agora você volta a jogar solo.
room-dormant = 💤 Faz tempo que você não joga na sala <code>{ $code }</code>, então esta partida é solo.
joined = 👥 <b>Você entrou na sala <code>{ $code }</code>!</b>
joined-with = Também por aqui: { $names }
joined-more = { $names } e mais { $n }
joined-alone = Por enquanto, só tem você aqui.
joined-playing = A corrida já começou. Dê seu primeiro palpite!
joined-idle = Quando todo mundo chegar, toque em Começar.
left = 👋 Você saiu da sala <code>{ $code }</code> e voltou a jogar solo.
refused-leaves-race = 🏁 Você está no meio de uma corrida. Quer abandoná-la e sair da sala?
left-none = Você não está em nenhuma sala. Mande /invite para criar uma.
member-joined = 👋 <b>{ $name }</b> entrou na sua sala.
member-joined-of = Na sala: { $here } de { $awaits } pessoas.
member-left = 👋 <b>{ $name }</b> saiu da sua sala.
