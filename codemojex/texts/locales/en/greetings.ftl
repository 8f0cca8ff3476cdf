### Greetings, help, the list of commands, and replies to messages that the bot cannot use.

player-nameless = Player { $digits }
chat-untitled = This chat

about =
    I pick a secret code of emojis, and you crack it. After each guess, I tell you how close you are.

    Play solo, with friends or in a group. There's a new puzzle every day!
about-short = Crack the secret emoji code! Play solo, with friends or in a group. New puzzle every day.

start-named = 👋 Hi, <b>{ $name }</b>!
start-nameless = 👋 Hi!
start = I pick a secret code of emojis, and you crack it in as few guesses as you can. Tap Play and learn as you go!
start-add = 👥 Add to a group
open-app = 📱 Open app
menu-button = Open app

## Buttons that suggest a next step

step-new = ▶️ Play
step-race = 🏁 Race
step-daily = 📅 Daily
step-help = ❓ How to play
step-board = 📋 Show board
step-resume = 📋 Return to your game
step-share = 💌 Share
step-invite = 👥 New room
step-settings = ⚙️ Settings
step-rules = 📖 Emoji names
step-levels = 🪜 Choose a level

## Groups

greet = 👋 <b>Hi, everyone!</b> I have a new secret code of emojis every day. Tap Today's puzzle, and see who cracks it in the fewest guesses.
greet-sees-all = 🏁 Or tap Race to crack one code together right now. Guess with the buttons or just send emojis.
greet-privacy = 🏁 Or tap Race to crack one code together right now. Guess with the buttons or with /guess. Make me an admin, and you can just send emojis.
greet-daily = 🔔 Post the puzzle every day
greet-daily-once = { refused-admins-only } But here's today's puzzle!

## Help pages

help-tab-start = How to play
help-tab-playing = Guessing
help-tab-levels = Levels
help-tab-score = Modes
help-tab-daily = Daily puzzle
help-tab-groups = Friends & groups
help-tab-commands = All commands
help-start =
    <b>How to play</b>
    Crack my secret code: tap emojis to build a guess, then ✅ to send it. Order matters, and no emoji repeats.

    Say the code is { $code }
    and you guess { $guess }
    Your result is { $result }

    { $exact } Right spot: two emojis ({ $right })
    { $misplaced } Wrong spot: one emoji ({ $moved })

    A result shows how many, not which ones. Keep guessing to find out!
help-playing =
    <b>Guessing</b>
    Tap the emojis and then ✅, or type your guess. These all mean the same:
    🍎🍌🍇🍓
    apple banana grapes strawberry
    app ban gra str
    abcd or 1234 (in the order of the buttons)

    Stuck? /hint reveals an emoji and its spot, and counts as one guess.
    Sure of a spot? <code>/pin 3 🍌</code> keeps 🍌 in spot 3 of your next guesses.

    🔎 marks an earlier guess that rules out your new one. “Keep 1 in place and move 2” means: reuse exactly three of its emojis, only one in the same spot.
help-levels =
    <b>Levels</b>
    { $levels }

    You can also pick a mode, a theme and a time limit: <code>/new hard points animals 15</code>
    Themes: { $themes }
    Time limit: { $least } to { $most } minutes
help-score =
    <b>Modes</b>
    The mode decides what you see after each guess.
    { $modes }

    Players are ranked by their best guess. In a tie, the earlier guess wins.
    A hint counts as one guess. In points and blind modes, it also takes { $cost } off your score.
help-daily =
    <b>Daily puzzle</b>
    Everyone gets the same code, and there's a new one every day.
    Your result counts as soon as you finish, and never affects your rating.
    Play daily to build a streak. You can miss one day in seven without losing it.

    Share your result, spoiler-free: /share
    Friends who open your link can compare with you in one tap.
    See how your friends did today: /friends
    Get a reminder: <code>/daily remind 20:00</code>
help-groups =
    <b>With friends</b>
    Share your daily result, and /friends shows who needed the fewest guesses.
    Finish a game and tap Share to challenge a friend to the same code. /rivals shows who's ahead.
    Or open a room with /invite and race each other, each in your own chat. To play alone between races, send <code>/new solo</code>.

    <b>In a group</b>
    Add me to a group, and everyone works on the same code. The first to crack it wins.
    Guess with the buttons, with /guess, or by replying to the board. I ignore other messages.
    Send /daily there for a weekly contest: the fewest guesses win the day, and the most days win the week.
help-commands =
    <b>All commands</b>
    { $commands }

    <b>Advanced</b>
    { $advanced }

rules =
    <b>Rules</b>
    Find the right emojis in the right order. No emoji repeats.
    The first player to crack the code wins.
    /hint reveals an emoji and its spot. You get two hints per game, and each counts as one guess in your result.
    Typos and repeats don't use up a guess.
    Edited and forwarded messages don't count.
rules-names = <b>Emoji names</b>
rules-theme = <b>{ $title }</b> (<code>/new { $theme }</code>)

## Commands. The synonyms are never shown: a player who types one is offered the command.

command-new = Start a game
    .synonyms = play, game, new game, newgame, start, begin, restart, go
command-guess = Send a guess: <code>/guess 🍎🍌🍇🍓</code>
    .synonyms = try, answer, submit
command-board = Show the board
    .synonyms = status, show, continue, resume
command-pin = Keep an emoji in one spot: <code>/pin 3 🍌</code>
    .synonyms = lock
command-unpin = Unpin the emoji in a spot: <code>/unpin 3</code>
    .synonyms = unlock
command-hint = Reveal an emoji and its spot
    .synonyms = clue
command-coach = Get a tip, or review your last game
    .synonyms = review, tip, analyze, analysis
command-giveup = Give up and see the code
    .synonyms = give up, i give up, quit, stop, end, cancel, resign, surrender
command-daily = Play the daily puzzle
    .synonyms = today, puzzle, remind, reminder
command-share = Share your result or challenge a friend
    .synonyms = challenge, duel
command-invite = Open a room for your friends
    .synonyms = room, multiplayer
command-join = Join a friend's room
command-leave = Leave a room or the daily puzzle
    .synonyms = exit
command-stats = See your stats and rating
    .synonyms = statistics, profile, me, score, rating, streak, history
command-top = See the leaderboard
    .synonyms = ranking, rank, leaders, scores, best
command-verify = Check that the code never changed
    .synonyms = proof, seal, fingerprint
command-rules = See the rules and emoji names
    .synonyms = names, emojis
command-settings = Change settings
    .synonyms = options, preferences, config, language, lang
command-privacy = Export or delete your data
    .synonyms = export, delete, forget, data
command-ping = Check that I'm online
command-help = Learn how to play
    .synonyms = how to play, howto, menu, commands, info, about, tutorial

ping = 🏓 I'm here! Your message took { $ms } ms.
unknown-command = I don't know the command { $command }. Try /help.
did-you-mean = Did you mean { $suggestion }?
news =
    📣 { $words }

    To turn off announcements: <code>/settings news off</code>
maintenance = 🛠 I'm down for maintenance. I'll answer your messages as soon as I'm back.
only-in-private = That only works in a private chat. Message me at { $bot }.
only-in-private-nameless = That only works in a private chat with me.

aside-edited = ✏️ Edited messages don't count. Send your guess as a new message.
aside-anonymous = 🎭 Anonymous admins and channels can't play. Send commands and guesses from your own account.
aside-no-text = 🙈 I can only read text. Send your emojis as a regular message.
aside-playing = To guess, send emojis or their names.
aside-elsewhere = This game doesn't use { $symbols }.
aside-idle = No game in progress. Want to play?
