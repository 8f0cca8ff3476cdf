### Settings, and what is stored.

menu-back = ◀ Back
settings = ⚙️ <b>Settings</b>
settings-group = ⚙️ <b>Settings of this group</b>
settings-tap = Tap what you'd like to change.
settings-of-admins = Admins of the group can change them.
setting = ⚙️ <b>{ $name }</b>
setting-is = { $name }: { $word }
setting-chosen = ✓ { $word }
setting-changed = ✅ { $what }

## Each setting: its name, what it is about, and its words where they do not speak for themselves

setting-language = Language
setting-language-about = The language I speak here.
language-auto = as in Telegram
setting-mode = Mode
setting-mode-about =
    What I tell after a guess, in games that /new opens without a mode.
    marks: how many are in place, and how many belong elsewhere
    points: what the guess earned, and no more
    blind: nothing until the end
mode-classic = points
mode-pegs = marks
mode-blind = blind
setting-name = Name on /top
setting-name-about = Whether everybody's board, /top global, shows your name to strangers.
setting-name-shown = shown
setting-name-hidden = hidden
setting-reader = Screen reader
setting-reader-about = With a screen reader on, everything is said in words: names for emojis, and no bars.
setting-reader-off = off
setting-reader-on = on
setting-news = News
setting-news-about = Now and then whoever runs me has something to tell everybody. Switched off, you don't get it.
setting-news-on = on
setting-news-off = off
setting-level = Level
setting-level-about = How hard games are that /new opens without a level.
setting-clock = Clock
setting-clock-about = How long a game lasts. For another time: <code>/settings clock 45</code>, in minutes.
setting-clock-n = { $n } min
setting-theme = Emojis
setting-theme-about = What the codes are made of, unless /new says otherwise.
setting-start = Who starts
setting-start-about = Who may start a game here.
setting-start-everybody = all
setting-start-admins = admins
setting-next = Next round
setting-next-about = Whether another round begins by itself, a minute after the last one. After a round that nobody played there is none.
setting-next-off = /new
setting-next-on = auto
setting-daily = Daily at
setting-daily-about =
    At this hour I post the puzzle of the day here, with who has finished it, and the day after its code.
    For another time: <code>/settings daily 19:30</code>. My clock shows { $clock } now.
setting-daily-off = never
setting-coach = Coach
setting-coach-about = Whether /coach may help within a game, each player by their own guesses and in private. After a game it always does.
setting-coach-off = afterwards
setting-coach-on = any time
setting-quiet = Quiet
setting-quiet-about = In quiet mode I say nothing beside the card of a game and its end: no replies to guesses, no reactions, no hints. Commands are answered as ever.
setting-quiet-off = no
setting-quiet-on = yes
setting-pin = Pin the game
setting-pin-about = Whether I pin the card of a game while it is on. For that I have to be an admin who may pin messages.
setting-pin-on = yes
setting-pin-off = no
setting-clean = Clean-up
setting-clean-about = Whether I delete guesses once they stand on the card of the game. For that I have to be an admin who may delete messages.
setting-clean-off = no
setting-clean-on = yes

privacy =
    🔏 <b>What I store about you</b>
    your Telegram id, name, username and language
    when you wrote to me last, and for three days which messages I have seen
    your guesses, hints, pins and votes, and the games they belong to
    your settings, streak, points and places on the boards
    the rooms you were in
    what I told you, and what waits to be sent to you
    messages I couldn't process

    Nothing else, and nobody else gets it. Your name stands on the boards of the games and groups you play in. On everybody's board (/top global) it stands if you say so: /settings name shown.
    /privacy export sends you all of it as a file.
    /privacy forget deletes it.
privacy-ask =
    ⚠️ <b>Shall I forget you?</b>
    Your name, settings, streak and places are deleted, and your guesses no longer say whose they were. A game you play alone is given up. It can't be undone.

    <code>/privacy forget yes</code> does it.
privacy-button-forget = Forget me
privacy-button-keep = Keep everything
privacy-kept = Nothing was deleted.
privacy-forgotten = ✅ <b>You are forgotten.</b> If you ever write to me again, we start anew; only in a game of several that is still on, you go on with the guesses you had left.
privacy-exported = 🔏 Everything I store about you.
privacy-exported-more = 🔏 What I store about you, part { $part }. More follows.
privacy-exported-last = 🔏 What I store about you, part { $part }. That's all of it.
privacy-begun-export = 🔏 I'm putting together what I store about you. It comes as a file; as several, if you have played a lot.
privacy-begun-forget = 🔏 I'm deleting what I store about you, and whatever you do until then. I'll tell you when it's done.
privacy-goes-on =
    { $n ->
        [0] ⏳ I'm at it: you are next.
        [1] ⏳ I'm still at it: one entry so far.
       *[other] ⏳ I'm still at it: { $n } entries so far.
    }

## Words after /new, in the order of preference; each is one word

option-first = first
option-easy = easy
option-normal = normal
option-hard = hard
option-expert = expert
option-pegs = marks, pegs
option-classic = points, classic
option-blind = blind
option-fruit = fruit, fruits
option-animals = animals
option-food = food
option-nature = nature
option-travel = travel
option-things = things
