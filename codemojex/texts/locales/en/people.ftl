### A player's rating and games in numbers, and the boards of the best.

stats = 📊 <b>Your games</b>
stats-of = 📊 <b>{ $name }</b>
stats-none = Nothing has counted yet. /new starts a game.
stats-rating = ⭐ Rating <b>{ $rating }</b>
stats-provisional =
    { $n ->
        [1] ⭐ Rating <b>{ $rating }</b>, provisional for one more game
       *[other] ⭐ Rating <b>{ $rating }</b>, provisional for { $n } more games
    }
stats-up = 📈 up { $by } in ten games
stats-down = 📉 down { $by } in ten games
stats-cracked = 🎯 Codes cracked: { $n } of { $games } ({ $percent } %)
stats-fastest =
    { $n ->
        [1] ⚡ Fastest: one guess ({ $level })
       *[other] ⚡ Fastest: { $n } guesses ({ $level })
    }
stats-together =
    { $n ->
        [1] 👥 In groups: first in { $first } of one game
       *[other] 👥 In groups: first in { $first } of { $n } games
    }
stats-took =
    { $n ->
        [1] Cracked with one guess: { $games }
       *[other] Cracked with { $n } guesses: { $games }
    }
stats-missed = Not cracked: { $games }
stats-totals = 🧮 <b>All games</b>: { $points }
stats-games =
    { $n ->
        [1] { $n } game
       *[other] { $n } games
    }
stats-wins =
    { $n ->
        [1] { $n } win
       *[other] { $n } wins
    }
stats-guesses =
    { $n ->
        [1] { $n } guess
       *[other] { $n } guesses
    }
stats-cracks =
    { $n ->
        [1] { $n } code cracked
       *[other] { $n } codes cracked
    }
stats-best = Best game: { $best }
stats-average = Average: { $average }
stats-button-games = 📜 Last games
stats-button-top = 🏆 The best

played = 📜 <b>Your last games</b>
played-of = 📜 <b>{ $name }: the last games</b>
played-cracked =
    { $n ->
        [1] ✅ one guess
       *[other] ✅ { $n } guesses
    }
played-missed = ❌ not cracked
played-newer = ◀ Newer
played-older = Older ▶
played-back = 📊 Back
replay = 🎬 <b>{ $about }</b>
replay-none = I can't show that game: you haven't played it, or it isn't over. /stats games has your last ones.

top-unnamed = 🎭 Secret player
top-title = 🏆 <b>{ $scope } · { $period }</b>
top-global = Everybody
top-here = This group
top-today = today
top-week = this week
top-month = this month
top-last = last month
top-all = all time
top-by-points = 🧮 <b>Points</b>
top-points =
    { $n ->
        [1] { $n } point
       *[other] { $n } points
    }
top-no-points = No points yet. Start a game with /new.
top-none = No ratings yet. To get one, finish ten games: solo, with friends (/invite) or the /daily.
top-none-here = No game has ended here in that time. /new starts one.
top-wins = 🥇 { $n }
top-mine = You: { $place }
top-how = 🥇 counts who was first in a game here. The number is a rating: it comes from games in which each has only their own guesses, alone, with friends (/invite) and the /daily. With a “?” it is provisional.

ranked = ⭐ <b>Your rating is settled: { $rating }.</b> You have a place on everybody's board now. May others read your name there?
ranked-yes = Yes, show my name
ranked-no = No, stay anonymous

rules-rating =
    <b>Rating</b>
    It goes by how many guesses you need, compared with a careful player on the same level. It begins at { $start } and is settled after { $games } games.
    What counts: games alone, in a room of friends, and the daily. A hint counts as a guess, and giving up alone is a loss. Whatever others end costs you nothing that wasn't lost already.
    Each level lifts you only so far: the way to the top is up the levels, not through many games.
    In a group everybody sees all guesses; there /top counts who was first.
    /top also adds up points: your best guess in each game, minus hints. Giving up earns none.
