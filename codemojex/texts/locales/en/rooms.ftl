### Rooms, in which friends race to crack the same code.

invite =
    👥 <b>Your room: <code>{ $code }</code></b>
    Race your friends to crack the same code! They can join with this link or with <code>/join { $code }</code>
    { $link }
room-invitation = Race me to crack a secret emoji code!
room-here = Players: { $names }
room-busy = { $name } (playing the daily puzzle)
room-auto-start = To start automatically when everyone's in, choose the number of players.
room-awaits = The game starts once { $n } players have joined.
room-send = 💌 Send invite
room-start = ▶️ Start game
room-friends = 👥 { $n }
room-new-code = 🔑 New link
room-leave = 🚪 Leave room
room-open = 👥 Back to the room
room-put-out = ✖️ Remove { $name }
room-was-put-out = 🚪 You were removed from the room. You're back to playing solo.
room-dormant = 💤 You haven't played in room <code>{ $code }</code> for a while, so this is a solo game.
joined = 👥 <b>You joined room <code>{ $code }</code>!</b>
joined-with = Also here: { $names }
joined-more = { $names } and { $n } more
joined-alone = You're the only one here so far.
joined-playing = The race is on. Make your first guess!
joined-idle = When everyone's here, tap Start game.
left = 👋 You left room <code>{ $code }</code>. You're back to playing solo.
refused-leaves-race = 🏁 You're in the middle of a race. Leave it and the room?
left-none = You're not in a room. Send /invite to create one.
member-joined = 👋 <b>{ $name }</b> joined your room.
member-joined-of = { $here } of { $awaits } players are here.
member-left = 👋 <b>{ $name }</b> left your room.
