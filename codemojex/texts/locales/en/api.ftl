### Errors in the Mini App, named api-REASON. A refusal that is not listed here uses its chat message.

api-other = That didn't work. Please try again.
api-auth-missing = Open this game from Telegram to play.
api-auth-invalid = I couldn't sign you in. Close the game and open it again from Telegram.
api-auth-expired = Your session has expired. Close the game and open it again.
api-unavailable = The game is unavailable right now. Please try again in a moment.
api-server-full = The game is very busy right now. Please try again in a moment.
api-too-many-streams = The game is open in too many windows. Close one to continue here.
api-forgotten = Your data has been deleted. Open the game again to start over.
api-under-maintenance = 🛠 I'm down for maintenance. Please come back soon.
api-banned = You've been banned from this game. You can still export or delete your data in our chat.
api-too-much =
    { $n ->
        [one] Not so fast! Try again in { $n } second.
       *[other] Not so fast! Try again in { $n } seconds.
    }
api-too-fast = Not so fast! Wait a moment before your next guess.
api-not-a-member = This game is only for members of the group. If you've just joined, send /board@{ $bot } in the group, then try again.
api-muted = You can't play in this group while you're muted there.
api-member-unrecognized = I can't tell yet that you're in this group. Tap an emoji on the group's board, or send /board@{ $bot } in the group, then try again.
api-membership-unknown = I couldn't check that you're in this group. Tap an emoji on the group's board, or send /board@{ $bot } in the group, then try again.
api-no-such-group = That link no longer works. Use the button on the group's latest board.
api-no-such-game = I can't find that game.
api-not-your-game = You're not in that game.
api-no-game = No game in progress.
api-game-over = That game is over.
api-day-over = That daily puzzle has ended. Today's is waiting for you!
api-game-running = Finish your current game first.
api-nothing-to-give-up = There's no game to give up.
api-daily-not-given-up = You can't give up on the daily puzzle, but you can switch to another game.
api-nothing-to-review = There's nothing to review in this game yet.
api-unknown-argument = I don't know your time zone. You can set the reminder in our chat instead.
api-code-known = You've already played this code.
api-no-such-challenge = That challenge is no longer available.
api-bad-position = This game doesn't have that many spots.
api-pin-taken = That emoji is already locked to another spot.
api-nothing-to-share = You can share a game once you've finished it.

## Shown instead of a name that looks blank.

api-nameless = Player
