### Replies to invalid guesses and commands.

-free = That didn't use up a guess.

## Guesses

refused-not-six = A guess needs { $places } emojis, and you sent { $count }. { -free }
refused-empty = To guess, pick { $places } of this game's emojis.
refused-not-a-name =
    { $n ->
        [1] I don't know an emoji called “{ $names }”. { -free }
       *[other] I don't know these emoji names: “{ $names }”. { -free }
    }
refused-too-long = That's too long for a guess. Just send { $places } emojis.
refused-unknown = This game doesn't use { refused-unknown-place }. { -free }
refused-unknown-many = This game doesn't use { $emojis }. { -free }
refused-unknown-place = { $shown } (spot { $position })
refused-repeated = Emojis can't repeat, and { $symbol } is in spots { $first } and { $position }. { -free }
refused-forwarded = ↪️ Forwarded messages don't count. Type your guess instead.
refused-no-game = No game in progress. Start one with /new.
refused-daily-paused = 📅 You still have a daily puzzle to finish.
refused-game-over = That game is over. Start another with /new.
refused-out-of-guesses =
    { $n ->
        [1] You've used your only guess in this game.
       *[other] You've used all { $n } guesses in this game.
    }
refused-already-tried = You already tried that on guess { $number }. { -free }
refused-already-tried-points = You already tried that and got { $total } points. { -free }
refused-already-tried-pegs = You already tried that: { $exact } in the right spot, { $misplaced } in the wrong spot. { -free }
refused-too-fast =
    { $n ->
        [1] Not so fast! The limit is one guess per second. That one didn't count, so send it again.
       *[other] Not so fast! The limit is { $n } guesses per second. That one didn't count, so send it again.
    }
refused-too-slow =
    { $n ->
        [1] Not so fast! The limit is one guess per second. That one didn't count, so send it again.
       *[other] Not so fast! The limit is one guess every { $n } seconds. That one didn't count, so send it again.
    }
refused-already-solved = You've already cracked this puzzle. There's a new one every day!
refused-day-over = The day is over, so the puzzle for { $day } has ended. Play today's with /daily.
refused-stale-draft = That guess was already sent. Use the buttons on the latest board.

## Access

refused-banned = You've been banned from this game. You can still export or delete your data with /privacy.
refused-too-much = Not so fast! Wait a moment and try again.
refused-forgotten = I have no data about you. To start playing, send /new or /daily.
refused-not-a-player = To play, send messages as yourself, not anonymously or as a channel.
refused-admins-only = Only admins can change this group's settings.
refused-opened-by-admins = Only admins can start games in this group.
refused-room-not-yours = Only the room's longest-standing member can do that.

## Starting and ending games

refused-game-running = A game is already in progress. See it with /board, or end it with /giveup.
refused-game-running-alone = You already have a game in progress. Keep playing, or give up and start a new one?
refused-game-running-here = A game is already in progress. Start yours when it ends?
button-instead = Give up and start over
button-next = ⏭ Play it next
refused-nothing-to-give-up = There's no game to give up. Start one with /new.
refused-not-yours-to-give-up = Make a guess first, then you can vote to give up.
refused-daily-not-given-up = You can't give up on the daily puzzle, but you can /leave it to play something else.
refused-vote-counted = You've already voted. Votes so far: { $n } of { $needed }.
refused-bad-option =
    I don't know the option “{ $option }”. Try something like <code>/new hard marks animals 15</code>.
    Level: { $levels }
    Mode: { $modes }
    Theme: { $themes }
    Time limit: { $least } to { $most } minutes
refused-one-level = Pick one level: { $first } or { $option }?
refused-one-mode = Pick one mode: { $first } or { $option }?
refused-one-theme = Pick one theme: { $first } or { $option }?
refused-one-clock = Pick one time limit: { $first } or { $option } minutes?
refused-bad-minutes = “{ $option }” isn't a valid time limit. Choose { $least } to { $most } minutes, like <code>/new 15</code>.

## Hints and pins

refused-hint-just-given = You've just had a hint. For another, wait a moment and tap again.
refused-topic-unknown = This button is too old for me to tell which topic it's in. Send { $command } here instead.
refused-no-hints-left =
    { $n ->
        [1] You've used your only hint in this game.
        [2] You've used both hints in this game.
       *[other] You've used all { $n } hints in this game.
    }
refused-not-filling =
    { $n ->
        [0] Every spot is pinned. Send any { $places } of this game's emojis to submit your pins, or clear them with /unpin.
        [1] Send one emoji for the unpinned spot, or all { $places }. You sent { $count }. { -free }
       *[other] Send { $n } emojis for the unpinned spots, or all { $places }. You sent { $count }. { -free }
    }
refused-bad-position = There's no spot “{ $position }”. Choose 1 to { $places }, like <code>/pin 3 🍌</code>.
refused-not-one-symbol = Pin one emoji at a time, like <code>/pin 3 🍌</code>. You sent { $count }.
refused-not-on-keyboard = This game doesn't use { $shown }.
refused-pin-taken = { $symbol } is already pinned to spot { $position }. Send <code>/unpin { $position }</code> first.

## Other commands

refused-unknown-argument = I don't understand “{ $argument }”. Just send { $command }.
refused-other-argument = I don't understand “{ $argument }”. After { $command }, you can add: { $known }.
refused-no-such-room = I can't find room “{ $code }”. Check the room code with your friend.
refused-no-code = Which room? Add the room code your friend gave you, like <code>/join K7XM2P</code>.
refused-not-a-setting = I don't know that setting or value. See them all in /settings.
refused-words = { $others } or { $last }
refused-other = You can't do that right now. Try /help.

## Errors for a secret code given on the command line

secret-not-six = the code must have { $places } different emojis at this level, but it has { $count }.
secret-no-length = the code must have { $least } to { $most } different emojis, but it has { $count }.
secret-too-long = the code is too long; it must be a short row of emojis with no repeats.
secret-unknown =
    { $n ->
        [1] { $places } is not in the { $theme } theme at level { $level }; choose from { $symbols }.
       *[other] { $places } are not in the { $theme } theme at level { $level }; choose from { $symbols }.
    }
secret-repeated = emojis must not repeat, but { $symbol } is in spots { $first } and { $position }.
