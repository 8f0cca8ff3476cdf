### Getting to know each other: greetings, help, the menu of commands, and what the bot cannot read.

player-nameless = Player { $digits }
chat-untitled = This chat

about =
    I hide a code of emojis, and you crack it: after each guess I tell you how many are in place and how many belong elsewhere.

    Play alone, with friends or in your group. And every day there is one code for everybody.
about-short = Crack the hidden code of emojis: alone, with friends, in groups, and a new one every day for everybody.

start-named = 👋 Hello, <b>{ $name }</b>!
start-nameless = 👋 Hello!
start = I hide a code of emojis. You guess, I tell you how many are right, and guess by guess you crack it.
start-add = 👥 Add to a group

## What to do next, on a button

step-new = ▶️ Play
step-daily = 📅 Daily
step-help = ❓ How it works
step-board = Show it
step-share = 💌 Share
step-invite = 👥 New room
step-settings = ⚙️ Settings
step-rules = 📖 Names

## Groups

greet = 👋 <b>Hello, everybody!</b> I hide a code of emojis, and whoever cracks it first wins.
greet-sees-all = I see every message here, so just send emojis to guess.
greet-privacy = Guess with the buttons, or with /guess and your emojis. Make me an admin, or switch my privacy mode off with @BotFather and add me again, and emojis alone are enough.

## Help, a page for each button

help-tab-start = How to play
help-tab-playing = Guessing
help-tab-levels = Levels
help-tab-score = Score
help-tab-daily = Daily
help-tab-groups = Groups & friends
help-tab-commands = Commands
help-start =
    <b>How to play</b>
    I hide a code of emojis, all different. You guess, and I tell you how many are right.

    Say the code is { $code }
    You guess { $guess }
    <b>2 in place, 1 elsewhere</b>

    { $right } stand where they belong, { $moved } belongs elsewhere, { $wrong } isn't in the code. Which is which you find out by guessing on.
help-playing =
    <b>Guessing</b>
    Tap the emojis and ✅, or write them. All the same:
    🍎🍌🍇🍓
    apple banana grapes strawberry
    app ban gra str
    abcd or 1234, as on the keyboard

    /pin 3 🍌 keeps an emoji in its place.
    /hint names one that is in the code.
help-levels =
    <b>Levels</b>
    { $levels }

    /new takes what you like, in any order: <code>/new hard points animals 15</code>
    Themes: { $themes }
    Minutes: { $least } to { $most }
help-score =
    <b>Score</b>
    <b>marks</b>: after a guess I tell you how many are in place, and how many belong elsewhere.
    <b>points</b>: I tell you points instead. In its place an emoji earns 100, elsewhere 20 less for each place it is off.
    <b>blind</b>: not a word until the end.

    For your rating a hint counts as a guess, and on a board it counts against you. Where there are points, it costs { $cost } of your best.
    Of equal guesses, the earlier one is ahead.
help-daily =
    <b>The daily</b>
    One code a day, the same for everybody: /daily.
    Days in a row are a streak, and one missed day in seven doesn't break it. /daily remind 20:00 reminds you once.
    /share shows your friends how it went without giving anything away.
help-groups =
    <b>In a group</b>
    Everybody cracks the same code, and all guesses stand on one board.
    Guess with emojis alone, with /guess and emojis or names, or with a reply to the board. Other talk is nobody's business.

    <b>With friends</b>
    /invite opens a room. Friends come in by its link or its code, and each plays in their own chat.
    /share passes a code that you have played on: can they do better?
help-commands =
    <b>Commands</b>
    { $commands }

rules =
    <b>The rules</b>
    A code has different emojis of the keyboard, in order. So has a guess.
    The first to get all of them in place wins.
    /hint names an emoji of the code, twice a game. Where there are points, it costs { $cost }.
    A guess that can't be one, or that you've tried before, costs nothing.
    Edited and forwarded messages never count.
rules-names = <b>The emojis by name</b>
rules-theme = <b>{ $title }</b> (<code>/new { $theme }</code>)

command-new = start a game
command-guess = guess in a group: /guess and your emojis
command-board = how the game stands
command-pin = keep an emoji in a place: /pin 3 🍌
command-unpin = free a place again: /unpin 3
command-hint = learn an emoji of the code, at a price
command-coach = what could be known, in a game and after it
command-giveup = end the game and see the code
command-daily = today's puzzle, the same for everybody
command-share = show friends how it went, and pass the code on
command-invite = play against friends
command-join = join friends by their code
command-leave = leave your friends' room
command-stats = your rating and your games
command-top = the best of the month
command-verify = check that I never changed the code
command-rules = the rules, and the emojis by name
command-settings = language, usual mode, screen reader
command-privacy = what I store, and how to delete it
command-ping = see whether I'm awake
command-help = how to play

ping = 🏓 I'm here: { $ms } ms.
unknown-command = I don't know { $command }. /help lists what I understand.
news =
    📣 { $words }

    No more of this: /settings news off
maintenance = 🛠 I'm being looked after and will be back soon. Nothing you send is lost: I answer as soon as I'm back.
only-in-private = That works in our private chat. Write to { $bot }.
only-in-private-nameless = That works in our private chat. Write to me there.

aside-edited = ✏️ An edited message doesn't count. Send your guess as a new one.
aside-anonymous = 🎭 I can't tell who you are: anonymous admins and channels can't play. Write as yourself, and your guess counts.
aside-no-text = 🙈 I read only text. Send your emojis as a message of their own.
aside-playing = That's no guess. Emojis or their names make one.
aside-elsewhere = { $symbols } isn't on this game's keyboard.
aside-idle = No game is on.
