### The Mini App. These messages are plain text, not HTML. The page formats them itself, so a message may contain
### only text and variables, optionally inside one selector on $n.

## The top bar and menus

app-title-solo = { $level } level
app-title-challenge = Challenge
app-title-room = Race · { $level }
app-title-group = Group · { $level }
app-guesses-left =
    { $n ->
        [0] No guesses left
        [one] { $n } guess left
       *[other] { $n } guesses left
    }
app-finished = Game over
app-cracked = Cracked!
app-closes-soon = closes soon
app-time-left = Time left:
app-reconnecting = Reconnecting…
app-games = Choose a game
app-menu = Menu
app-back = Back
app-close = Close
app-cancel = Cancel
app-not-now = Not now
app-loading = Loading…
app-load-again = Couldn't load this. Try again
app-solo = Solo
app-solo-about = Play at your own pace
app-daily = Daily puzzle
app-daily-new = The same code for everyone
app-daily-playing = Pick up where you left off
app-daily-finished = Done for today. See your result
app-race = Live race
app-race-about = Race friends to the same code
app-group = Group game
app-group-about = Everyone works on the same code and sees every guess. The first to crack it wins.
app-change-level = Change level
app-level = Level
app-level-size = Pick { $places } from { $keys } emojis
app-more = More
app-theme = Emojis
app-mode = Mode
app-play-in-chat = Play in chat
app-play-solo-in-chat = Play solo in chat
app-back-to-chat = Back to chat
app-mode-pegs = See how many emojis are right.
app-mode-classic = See only a score.
app-mode-blind = See no results until the end.
app-fingerprint = The code's seal
app-fingerprint-about = The code was fixed before your first guess. To check, send /verify to the bot after the game.

## The board

app-guesses = Guesses
app-guess = Guess { $number }: { $names }. { $result }.
app-feed-guess = { $name }: { $names }. { $result }.
app-start-from = Start from this guess
app-result-marks = { $exact } in the right spot, { $misplaced } in the wrong spot
app-result-exact = { $exact } in the right spot
app-result-points = { $points } of { $most } points
app-result-pending = Checking
app-result-late = Too late
app-result-hidden = Result hidden
app-right-spot = right spot
app-wrong-spot = wrong spot
app-legend-points = Score { $most } to crack the code
app-legend-blind = Results stay hidden until the end
app-waiting = You're out of guesses. You'll see the code when the game ends.
app-weekend = Weekend puzzles are much harder. Take your time!
app-draft = Your guess
app-draft-ready = Ready to submit: { $names }
# Results complete the sentence: "… would have scored 🟢1 🔶2, not 🟢0 🔶2". A group's guesses have no numbers.
app-check-fits = This fits every result so far.
app-check-draft = Can't be the code.
app-check-tried = You already tried this.
app-check-tried-group = This was already tried.
app-check-marks = From guess { $number }, { $advice }.
app-check-marks-marked = From the marked guess, { $advice }.
app-check-keep-move = keep { $keep } in place and move { $move }
app-check-then-drop = { $advice }, then drop the rest
app-check-keep = keep { $keep } in place and drop the rest
app-check-move = move { $move } and drop the rest
app-check-move-all = use the same emojis, and move each to a new spot
app-check-none = use none of its emojis
app-check-scored = It scored { $seen }.
app-check-score = Guess { $number } would have scored { $result }, not { $seen }.
app-check-score-marked = The marked guess would have scored { $result }, not { $seen }.
app-draft-full = Every spot is filled. Tap a spot to replace it.
app-draft-incomplete = Fill every spot first.
app-already-tried = You already tried that on guess { $number }.
app-still-sending = Still sending your last guess…
app-outage-guess-saved = Your guess is saved. I'll send it as soon as I can.
app-outage-retrying = Can't reach the game. I'll keep trying.
app-outage-maintenance = Down for maintenance. Your game is safe.
app-slot = Spot { $spot }: { $name }
app-slot-empty = Spot { $spot }: empty
app-slot-locked = Spot { $spot }: { $name }, locked
app-keys = Emojis
app-key-crossed-out = { $name }, crossed out
app-key-restored = { $name }, no longer crossed out
app-key-hinted = { $name }, in the code
app-key-hinted-spot = { $name }, goes in spot { $spot }
app-submit = Submit
app-erase = Delete
app-notes = Notes
app-notes-how = Tap an emoji to cross it out, or a spot to lock it. Tap Notes again when you're done.
app-is-locked = That one is locked. Hold its spot to unlock it.
app-lock-empty = Put an emoji in that spot first.

## Tips in a first game

app-tip-begin = I've hidden a code of { $n } different emojis. Tap any { $n } to make your first guess.
app-tip-submit = Looks good! Tap Submit to see how close you are.
app-tip-marks = { $exact } in the right spot, { $misplaced } in the wrong spot. But which ones? Guess again!
app-tip-none = None of those is in the code. That narrows it down a lot!
app-tip-reuse = Tap an earlier guess to start from it, then drag emojis to swap them.
app-tip-notes = Is an emoji not in the code? Hold it to cross it out. Sure of a spot? Hold it to lock it.
app-tip-stuck = Stuck? Tap Hint, and I'll put one emoji in its spot.
app-hide-tips = Hide tips

## How to play

app-help = How to play
app-help-goal = Crack the secret code in as few guesses as you can. Order matters, and no emoji repeats.
app-help-code = Code
app-help-guess = Guess
app-help-exact = 🍎 and 🍓 are in the right spot.
app-help-misplaced = 🍇 is in the code, but in the wrong spot.
app-help-counts = In a game you see only how many, not which ones.
app-help-exact-only = After each guess, you see only how many emojis are in the right spot.
app-help-points = An emoji scores 100 in the right spot, and 20 less for each spot it's off.
app-help-blind = In blind mode, you see no results until the game ends.
app-help-results = Your result
app-help-par = The target is the number of guesses that a good game takes. More than that is still a win!
app-help-hint = A hint reveals an emoji and its spot, and counts as one guess.
app-help-moves = Handy moves
app-help-swap = Drag an emoji, or tap two spots, to swap. Tap a spot twice to empty it.
app-help-reuse = Tap an earlier guess to start from it.
app-help-check = A dashed outline marks an earlier guess that rules out your new one. “Keep 1 in place and move 2” means: reuse exactly three of its emojis, only one in the same spot.
app-help-notes = Hold an emoji to cross it out, or a spot to lock it for your next guesses. The Notes button does the same with a tap. Only you see your notes.
app-help-keyboard = Keyboard
app-help-shortcuts = Letters or digits pick emojis, and with Shift they cross them out. Enter submits, Backspace deletes, and ↑ copies your last guess.

## Hints and giving up

app-hint = Hint
app-hint-about = A hint reveals one emoji and its spot, and locks it in place for you. It counts as one guess in your result.
app-hints-left =
    { $n ->
        [0] No hints left in this game.
        [one] { $n } hint left.
       *[other] { $n } hints left.
    }
app-hint-take = Reveal an emoji
app-hint-unconfirmed = I couldn't confirm your hint. If it went through, it will appear once we reconnect.
app-hint-given = { $symbol } ({ $name }) is in the code.
app-hint-spot = { $symbol } ({ $name }) goes in spot { $spot }.
app-give-up = Give up
app-give-up-title = Give up?
app-give-up-text = You'll see the code, and the game will count as a loss.
app-give-up-vote = This is a vote. The game ends when most of the players agree.
app-vote = Votes to give up: { $votes } of { $needed }
app-keep-playing = Keep playing
app-replace-title = Start over?
app-replace-text = You have a game in progress. Giving it up counts as a loss.
app-replace-confirm = Give up and start over
app-finish-first = Finish this game first.

## Other players

app-you = You
app-players = Players
app-players-none = No one else has guessed yet
app-only-mine = Only mine
app-guess-count =
    { $n ->
        [one] { $n } guess
       *[other] { $n } guesses
    }
app-best-result = Best: { $result }
app-rival-cracked =
    { $n ->
        [one] { $name } cracked it in { $n } guess
       *[other] { $name } cracked it in { $n } guesses
    }
app-rival-missed = { $name } couldn't crack it. Can you?
app-rival-next = { $name } gets this code after you

## Comparing the daily puzzle with friends

app-friends = Friends
app-compare = Compare with { $name }
app-compare-result = See if you beat { $name }
app-compare-short = Compare
app-compare-about = You'll see each other's name and daily score, but not the guesses.
app-friend-added = You're now comparing with { $name }!
app-friend-requested = You'll see each other's results once { $name } agrees too.
app-friend-own-list-full = You've reached the limit of { $limit } friends. Remove one to make room for { $name }.
app-friend-other-list-full = { $name } has reached the limit of { $limit } friends.
app-friend-unavailable = That invitation no longer works.
app-friends-today = Today's puzzle
app-lead-you = You're in the lead today!
app-lead-shared = You're tied for the lead!
app-lead-friend = { $name } leads today
app-friend-playing = still playing
app-friend-not-started = not played yet
# Days on which this player had the best result. It goes under their name, so keep it short.
app-days-won =
    { $n ->
        [one] { $n } win this week
       *[other] { $n } wins this week
    }
app-friends-all = All friends
app-friends-none-title = Can your friends beat you?
app-friends-none = Share the daily puzzle, and see who cracks it in the fewest guesses each day.
app-friends-invite = Invite friends
app-friends-received = Friend requests
app-friends-suggestions = You've played with
app-friends-sent = Waiting for an answer
app-request-dismiss = Delete request: { $name }
app-friends-manage = Manage friends
app-friend-remove = Remove
app-friend-remove-title = Remove this friend?
app-friend-remove-text = You and { $name } will stop seeing each other's results. I won't notify them.
app-link-about = Anyone with your link can compare daily results with you, up to { $limit } friends.
app-link-replace = Replace link
app-link-replace-title = Replace your link?
app-link-replace-text = The links that you've shared will stop adding friends. You'll keep the friends you have.
app-link-replaced = Done! Your next invitation will use the new link.

## The race room

app-room-about = Everyone gets the same code. You see each other's progress live, but not the guesses.
app-room-create = Create a room
app-room-have-code = Got a room code?
app-room-code = Room code
app-room-code-needed = Enter the room code that your friend gave you.
app-room-join = Join
app-room-invite = Invite
app-room-invitation = Race me to crack a secret emoji code!
app-room-alone = Invite your friends. They'll appear here as they join.
app-room-joined = { $name } joined the room.
app-room-summary =
    { $n ->
        [one] Room { $code } · { $n } player
       *[other] Room { $code } · { $n } players
    }
app-room-leave = Leave room
app-leave-title = Leave the room?
app-leave-text = You'll go back to playing solo. You can rejoin with the room code.
app-leave-cancel = Stay
app-start = Start game
app-room-left = You're no longer in room { $code }. You're back to playing solo.
app-race-last = Last race
app-race-won = You won!
app-race-started = The race is on in your room!
app-race-join = Join the race

## After a game

app-ended-won =
    { $n ->
        [1] First guess. Incredible!
       *[other] Cracked in { $n } guesses!
    }
app-ended-winner = { $name } cracked it first
app-ended-gave-up = Better luck next time
app-ended-clock = Time's up
app-ended-out-of-guesses = Out of guesses
app-ended-day-over = The day ended before you finished
app-ended-other = This game has ended
app-code-was = The code was
app-code-is = The code: { $names }
# The number of guesses to aim for. It follows the player's result: "5 guesses · target 6".
app-par = target { $par }
app-streak-days =
    { $n ->
        [1] Day 1 of your streak
       *[other] { $n }-day streak
    }
# On the board, before the player has finished today's puzzle.
app-streak-so-far = { $n }-day streak
app-streak-weeks =
    { $n ->
        [1] A full week!
       *[other] { $n } full weeks!
    }
app-streak-saved = Streak saved!
app-play = Play
app-play-again = Play again
app-play-more = Play another
app-next-level = Next level: { $level }
app-easier-level = Easier level: { $level }
app-share = Share
app-challenge = Send challenge
app-other-game = You have a game in progress.
app-continue = Continue
app-rematch = Rematch
app-rematch-pending = { $name } hasn't played your last challenge yet.
app-rivals = Rivals
app-rivals-about = Scores and rematches
app-rivals-your-turn = Your turn against { $name }
app-rivals-open = View
app-rivals-play = Play their code
app-duel-won = You beat { $name }!
app-duel-lost = { $name } wins this round
app-duel-tied = You tied with { $name }!
app-duel-waiting = Now it's { $name }'s turn. I'll let you know who wins.
app-duel-waiting-silent = Now it's { $name }'s turn. I can't message you yet, so check back here to see who wins.
app-allow-messages = Allow messages
app-start-chat-first = I can't message you yet. Open our chat and tap Start, then reopen the game.
app-duel-score = Total score:
app-duel-missed = not cracked
app-duel-hints =
    { $n ->
        [one] + { $n } hint
       *[other] + { $n } hints
    }
app-duel-ties =
    { $n ->
        [one] { $n } tie
       *[other] { $n } ties
    }
app-daily-everyone = Everyone today
# The caption of a chart. $players is $n with digit grouping.
app-daily-chart =
    { $n ->
        [one] Guesses needed · { $players } player
       *[other] Guesses needed · { $players } players
    }
app-player-count =
    { $n ->
        [one] { $players } player
       *[other] { $players } players
    }
app-daily-next = until the next puzzle
app-my-groups = My groups
app-daily-play-new = Play today's puzzle
app-remind = Remind me daily
app-reminder-needs-access = To get reminders, allow the bot to message you.
app-review = Review
app-review-open = Review my game
app-review-teaser = Could you have cracked it sooner?
app-review-loading = The coach is looking at your game…
app-review-details = Guess by guess
app-review-codes = Possible codes: { $before } → { $after }
app-review-about = Skill is how close you came to the best guesses. Luck is how helpful your results were; 50 is average.
app-skill = Skill
app-luck = Luck
app-stats = Stats
app-stats-played = Played
app-stats-cracked = Cracked
app-stats-streak = Day streak
app-stats-best = best: { $best }
app-stats-distribution = Guesses per win
app-stats-empty = Crack a code to start your chart.
app-stats-without-groups = Group games aren't counted here.
app-game-count =
    { $n ->
        [one] { $n } game
       *[other] { $n } games
    }

## The streak calendar

app-calendar = Daily streak
app-day-cracked = cracked
app-day-frozen = streak saved
app-day-skipped = not played

## Settings

app-settings = Settings
# $zone is a time zone, such as Europe/Paris.
app-reminder-time = Time ({ $zone })
app-reminder-usual = When I usually play

## Screens that replace the game

app-outside-title = Open this in Telegram
app-outside-text = Codemojex runs inside Telegram. Open your chat with the bot and tap its menu button.
app-expired-title = Your session has expired
app-expired-text = Close the game and open it again. Your progress is saved.
app-banned-title = You've been banned
app-banned-text = You can still export or delete your data: send /privacy to the bot.
app-maintenance = Down for maintenance
app-maintenance-text = Back soon! Your game is safe, and it will open here as soon as I'm ready.
app-not-member-title = Members only
app-not-member-text = This game belongs to a group that you're not in.
app-not-member-advice = Not in the group? Join it first, or play solo.
app-link-title = This link doesn't work
app-gone-title = Can't open this game
app-forgotten-title = Your data has been deleted
app-forgotten-text = If you play again, you'll start fresh.
app-wait-title = Not so fast!
app-wait-text = Too many tries in a row. I'll try again for you shortly.
app-busy-title = Lots of people are playing
app-busy-text = Stay here, and I'll let you in as soon as there's room.
app-unreachable-title = Can't reach the game
app-unreachable-text = Check your connection. I'll keep trying.
app-unrecognized-title = Are you in this group?
app-slow-title = Still loading
app-slow-text = This is taking longer than usual. I'll keep trying.
app-offline-title = You're offline
app-offline-text = The game will open as soon as you're back online.
app-down-title = The game's server isn't responding
app-down-text = Your connection is fine. I'll keep trying.
app-broken-title = The game couldn't start
app-broken-text = Something went wrong on my side. Try again, or play in the chat.
app-old-browser-title = This browser is too old
app-old-browser-text = Update your device's system to use the app, or play in the chat.
app-open-chat = Open the chat
app-try-again = Try again
app-no-connection = No connection. Please try again.
app-failed = That didn't work. Please try again.
app-failed-unreachable = Can't reach the game. Check your connection and try again.
app-failed-down = The game's server isn't responding. Please try again soon.
app-failed-wait = Too many tries in a row. Wait a moment and try again.
