### Комнаты, в которых друзья наперегонки разгадывают один код.

invite =
    👥 <b>Твоя комната: <code>{ $code }</code></b>
    Разгадывайте один код наперегонки! Друзья могут войти по ссылке или командой <code>/join { $code }</code>
    { $link }
room-invitation = Кто быстрее разгадает код из эмодзи? Заходи!
room-here = Игроки: { $names }
room-busy = { $name } (решает загадку дня)
room-auto-start = Выбери число игроков, и игра начнётся сама, когда все соберутся.
room-awaits = Игра начнётся, когда вас будет { $n }.
room-send = 💌 Пригласить
room-start = ▶️ Начать игру
room-friends = 👥 { $n }
room-new-code = 🔑 Новая ссылка
room-leave = 🚪 Выйти
room-open = 👥 Вернуться в комнату
room-put-out = ✖️ Исключить: { $name }
room-was-put-out = 🚪 Тебя исключили из комнаты. Теперь ты играешь в одиночку.
room-dormant = 💤 Тебя давно не было в комнате <code>{ $code }</code>, поэтому эта игра одиночная.
joined = 👥 <b>Ты в комнате <code>{ $code }</code>!</b>
joined-with = С тобой: { $names }
joined-more = { $names } и ещё { $n }
joined-alone = Пока здесь только ты.
joined-playing = Гонка началась. Делай первую попытку!
joined-idle = Когда все соберутся, нажми «Начать игру».
left = 👋 Ты больше не в комнате <code>{ $code }</code> и играешь в одиночку.
refused-leaves-race = 🏁 Гонка ещё идёт. Бросить её и выйти из комнаты?
left-none = Ты сейчас не в комнате. Создай свою: /invite.
member-joined = 👋 <b>{ $name }</b> теперь в твоей комнате.
member-joined-of = Собралось { $here } из { $awaits }.
member-left = 👋 <b>{ $name }</b> покидает комнату.
