### Settings and privacy.

menu-back = ◀ Back
menu-more = More settings…
settings = ⚙️ <b>Settings</b>
settings-group = ⚙️ <b>Group settings</b>
settings-tap = Tap a setting to change it.
settings-of-admins = Only group admins can change these.
settings-typed = 🎭 Anonymous admins can't use these buttons, but can send:
setting = ⚙️ <b>{ $name }</b>
setting-is = { $name }: { $word }
setting-chosen = ✓ { $word }
setting-changed = ✅ { $what }

## Each setting has a name, a description and labels for its values

setting-language = Language
setting-language-about = Choose the language that I use here.
language-auto = same as Telegram
setting-mode = Mode
setting-mode-about =
    Choose what you see after each guess in new games.
    { $modes }
mode-is = <b>{ $name }</b>: { $about }
mode-classic = points
    .about = just a score. An emoji earns 100 in the right spot, and 20 less for each spot it's off by.
mode-pegs = marks
    .about = how many emojis are in the right spot, and how many are in the wrong spot.
mode-blind = blind
    .about = nothing until the game ends.
setting-name = Name on leaderboard
setting-name-about = Choose whether other players see your name on the global leaderboard.
setting-name-shown = shown
setting-name-hidden = hidden
setting-reader = Screen reader
setting-reader-about = Turn this on to get results in words, with each emoji written out by name.
setting-reader-off = off
setting-reader-on = on
setting-check = Check my guess
setting-check-about = See whether your guess fits the earlier results: before you submit it, or afterwards if you type it. It's free.
setting-check-on = on
setting-check-off = off
setting-friends = Friends' results
setting-friends-about = Get one message a day when friends join you or finish the daily puzzle.
setting-friends-on = on
setting-friends-off = off
setting-news = Announcements
setting-news-about = Get occasional news about the game.
setting-news-on = on
setting-news-off = off
setting-level = Level
setting-level-about = Choose the default level for new games.
setting-clock = Time limit
setting-clock-about = Choose how long a game lasts, or type any number of minutes: <code>/settings clock 45</code>
setting-clock-n = { $n } min
setting-theme = Theme
setting-theme-about = Choose the default emojis for new games.
setting-start = Who can start
setting-start-about = Choose who can start a game in this group.
setting-start-everybody = anyone
setting-start-admins = admins
setting-next = Auto-start
setting-next-about = Start a new game automatically, a minute after the last one ends. This pauses when a game gets no guesses.
setting-next-off = off
setting-next-on = on
setting-daily = Daily post
setting-daily-about =
    Choose when I post the daily puzzle here. The post shows who has finished it, and reveals the code the next day.
    You can also type a time: <code>/settings daily 19:30</code>. In my time zone, it's { $clock } now.
setting-daily-auto = when someone plays
setting-daily-off = off
setting-coach = Coach
setting-coach-about = Choose when players can use /coach. Tips are private and use only the player's own guesses.
setting-coach-off = after games
setting-coach-on = anytime
setting-quiet = Quiet mode
setting-quiet-about = In quiet mode, I don't reply or react to guesses. I still update the board, announce the winner and answer commands.
setting-quiet-off = off
setting-quiet-on = on
setting-pin = Pin the board
setting-pin-about = Pin the board during each game. I need admin permission to pin messages.
setting-pin-on = on
setting-pin-off = off
setting-clean = Delete guesses
setting-clean-about = Keep the chat tidy by deleting guesses once they're on the board. I need admin permission to delete messages.
setting-clean-off = off
setting-clean-on = on

## Privacy

privacy =
    🔏 <b>What I store about you</b>
    • Your Telegram ID, name, username and language
    • When you last wrote to me, and which messages I've received in the last three days
    • Your games, guesses, hints, pins, notes and votes
    • Your settings, time zone, streak, points and rankings
    • The rooms you've joined, your friends and your friend links
    • The group contests you've joined, the daily posts you've played from, and your wins there in the last 15 days. Those groups see these results
    • Which groups I've seen you in, or seen you leave, in the last 30 days. A record that you left or were muted stays that long even if you delete your data
    • Messages I've sent you or am about to send
    • Messages I couldn't process

    That's all, and I don't share it with anyone. Other players see your name in the games and groups you play in, and your friends also see how you did in the daily puzzle. Your name only appears on the global leaderboard if you turn that on in /settings.

    Download your data: <code>/privacy export</code>
    Delete your data: <code>/privacy forget</code>
    Deleted data can remain in backups until newer ones replace them. Messages I've already sent stay in their chats. If you've ever been banned, I keep your ID even after a deletion.
privacy-ask =
    ⚠️ <b>Delete your data?</b>
    This deletes your name, settings, friends, streak and rankings, makes your past guesses anonymous, and ends any solo game in progress. It can't be undone.

    To confirm, tap the button or send <code>/privacy forget yes</code>.
privacy-button-export = Download my data
privacy-button-forget = Delete my data
privacy-button-keep = Keep my data
privacy-kept = Nothing was deleted.
privacy-kept-new = Your current data stays. I can't bring back anything you deleted earlier.
privacy-forgotten = ✅ <b>Your data has been deleted.</b> If you come back, you'll start fresh, but guesses used in today's puzzle or an unfinished multiplayer game still count, and you can't replay that puzzle or a challenge.
privacy-exported = 🔏 Here's everything I store about you.
privacy-exported-more = 🔏 Here's part { $part } of your data. More is on the way.
privacy-exported-last = 🔏 Here's the last part of your data (part { $part }).
privacy-begun-export = 🔏 I'm preparing your data. You'll get one file, or several if you've played a lot.
privacy-begun-forget = 🔏 I'm deleting your data, including anything you do before I finish. I'll let you know when it's done.
privacy-goes-on =
    { $n ->
        [0] ⏳ I've got your request and will start on it shortly.
        [1] ⏳ Still working on it: one record processed so far.
       *[other] ⏳ Still working on it: { $n } records processed so far.
    }

## Options that players type after /new. Each is a single word; the first one is shown, and the rest are synonyms.
## Players may type the options of every language, so a word must not name another option in any of them.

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
