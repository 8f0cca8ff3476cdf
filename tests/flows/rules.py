"""Every rule of the game and every trap of Telegram, with the flows that play it.

A flow is named by its file and its sentence: "alone: the clock ends the game" is
``test_alone.py::test_the_clock_ends_the_game``. ``test_rules.py`` holds both to it: each flow named here exists,
and each flow there is stands here.
"""

from __future__ import annotations

RULES: dict[str, tuple[str, ...]] = {
    # -- symbols, guesses, scores ----------------------------------------------------------------
    "Levels: 4 places of 6 symbols, 5 of 8, 6 of 8, 6 of 12, 6 of 18; there are several themes.": (
        "modes: codes keyboards and guesses are those of the level",
        "modes: every theme can be played",
    ),
    "The secret has distinct symbols, as many as its level has places, drawn by dice.": (
        "modes: every theme can be played",
        "modes: known dice draw the same secret again",
    ),
    "The commitment is shown first, secret and nonce after; /verify recomputes it and says how to by hand.": (
        "alone: the commitment shown at the start is that of the secret shown at the end",
        "alone: verify proves it and its command prints the same",
        "alone: an open game cannot be verified",
    ),
    "As many distinct symbols of the keyboard; anything else is refused with reason and position, and costs nothing.": (
        "alone: what is no guess is refused with the reason and costs nothing",
        "alone: a guess may be written in many ways",
    ),
    "A symbol earns 100 less 20 for each place it is off; 540 and 580 cannot occur.": (
        "scores: a guess earns what the vectors say",
        "scores: 540 and 580 never come about",
    ),
    "classic tells total, percent, best and rank, never a mark for a position.": (
        "alone: a guess is answered with its points and the best so far",
        "modes: classic tells points and never a mark for a position",
    ),
    "pegs tells how many are exactly right and how many misplaced.": (
        "modes: pegs counts what is right and what is misplaced",
        "groups: the board shows what the mode shows",
    ),
    "pegs tells no points, at the end neither.": ("modes: the end of a pegs game tells pegs and no points",),
    "blind tells nothing until the end.": (
        "modes: blind says nothing until the end",
        "levels: a solo blind game reveals its scores at the end",
    ),
    "/new begins at the first level, then at the last one played, in pegs; a group too.": (
        "levels: a newcomer begins at the first level and goes on at the one they played last",
        "levels: a group begins at the first level too and what somebody plays there is not their own",
        "levels: a fixed secret decides the level",
    ),
    "Level and mode are chosen by buttons, or by words in the player's language.": (
        "levels: levels and modes are chosen with buttons",
        "levels: the words are those of the players language too",
    ),
    # -- friends ---------------------------------------------------------------------------------
    "A finished game is passed on by a link that opens the same sealed code; both are told who did better.": (
        "sharing: a friend plays the same sealed code and both are told how it went",
        "sharing: nobody gets a code twice and a challenge waits for the game that is on",
        "sharing: who was forgotten challenges nobody",
    ),
    "Results are shared in marks by shape, in words, or as a picture with its words as caption.": (
        "sharing: a result is sent to a friend in marks in words or as a picture",
    ),
    "In any chat the bot's name offers one's last code, one's day and today's puzzle.": (
        "sharing: in any chat the bot offers ones last code ones day and todays puzzle",
    ),
    # -- help ------------------------------------------------------------------------------------
    "Pins fill their positions in later guesses; the merged guess is checked; they end with the game.": (
        "aids: pins fill their positions",
        "aids: a merged guess is checked",
        "aids: a pin that cannot be is refused",
        "aids: unpin frees a place or all",
        "aids: pins end with the game",
    ),
    "After a game the coach says how many codes were possible before and after each guess, and what it was worth.": (
        "coach: the coach helps in a game and looks back at it",
        "coach: a blind game leaves nothing to know",
        "coach: a question that the queue has lost is answered and only once",
    ),
    "Within a game it says how many are left and one thing that follows; not in the daily, in rooms or in groups.": (
        "coach: the coach helps in a game and looks back at it",
        "coach: after the daily play on and the coach lead to the game that is open",
        "coach: whoever plays against others is coached afterwards",
    ),
    "A hint names a symbol of the secret, twice a game, for 60 of the final best each.": (
        "aids: two hints name two symbols of the secret and cost sixty each",
        "aids: in a group a hint is told in private",
    ),
    # -- the end ---------------------------------------------------------------------------------
    "A crack ends the game; the earliest admitted one wins, later guesses are too late.": (
        "alone: six right end the game and show secret and nonce",
        "modes: a crack wins in every mode",
        "aids: a crack wins whatever the hints",
        "groups: bo cracks it",
        "groups: the earliest crack wins and later guesses are too late",
        "groups: who was typing when the game ended is told that it came too late",
        "groups: six emojis long after a game are nobodys business",
        "groups: after a game other words are nobodys business",
    ),
    "The clock ends it.": (
        "alone: the clock ends the game",
        "alone: a guess after the clock ran out is refused",
        "groups: the clock ends a game and its buttons go",
    ),
    "/giveup ends it: alone once that is sure, together by a majority, in which an admin has a vote.": (
        "alone: giving up alone asks once and then ends the game",
        "groups: a majority gives up",
        "groups: an admin has one vote and ends alone what nobody else plays",
        "groups: without guesses who opened it ends it and nobody else",
        "links: a room gives up by majority and everybody is told",
        "links: who has been there the longest puts somebody out and the old code is dead",
    ),
    "Rank: best total, then the earlier guess, then the player; nobody is placed without points.": (
        "groups: ranks go by best then by who was first",
        "aids: a player without points is not placed",
    ),
    # -- rooms -----------------------------------------------------------------------------------
    "Alone there is no clock, and one game at a time, which may give way to another.": (
        "levels: who is in a game already may have the other one instead",
        "levels: in a group nobody ends the game of all but theirs can be next",
        "alone: a game alone has no clock and twelve guesses",
        "alone: there is one game at a time",
        "modes: options come in any order and what is none is explained",
    ),
    "In a group there are 15 minutes and 30 guesses each; each topic is a room.": (
        "groups: a group has fifteen minutes and thirty guesses each",
        "groups: two groups play side by side",
        "people: somebody who joins later plays along",
        "topics: each topic has a game of its own",
    ),
    "Friends join by code or link; they see names and bests, never each other's guesses.": (
        "links: friends play one secret in their own chats",
        "links: members see names and bests and never a guess of another",
        "links: a code is typed or followed",
        "links: a wrong code is refused",
        "links: who leaves plays alone again",
        "links: a room has twelve guesses each and fifteen minutes",
        "links: a game begins by itself when enough friends are there",
    ),
    "The card is pinned while its game is on, and guesses are tidied away where a group wants that.": (
        "settings: the card is pinned and guesses go where the bot may and the group wants it",
    ),
    "The next round of a group begins by itself, if it wants that, until nobody plays one.": (
        "schedules: the next round begins by itself until nobody plays one",
        "schedules: a round that somebody began meanwhile is the next one",
        "schedules: anybody may end a round that began by itself and nobody plays",
        "schedules: a group that the bot was put out of is due for nothing",
    ),
    "The daily is posted at an hour in the topic where it was set, with who has finished it; its code the day after.": (
        "schedules: the daily is posted in its topic at an hour with who has finished and the day after its code",
        "schedules: the daily of a group outlives a closed topic a removed bot and a supergroup",
    ),
    "Nobody can try the same twice in a game: it costs nothing, and tells again what the mode tells.": (
        "modes: the same guess again costs nothing and tells what its mode tells",
        "modes: the same guess again before its score is known is refused too",
        "groups: the same guess again is refused to whoever made it alone",
    ),
    "One guess a second; a flood is told once.": ("alone: a flood is slowed down and told once",),
    "Commands, buttons, codes, exports and mistakes have a pace, too; a flood is told once.": (
        "floods: commands and chatter are slowed down and told once",
        "floods: who has been quiet may go on",
        "floods: what waited at telegram is no flood",
        "floods: codes of rooms cannot be tried one after the other",
        "floods: exports have a pace of their own",
        "floods: what is no guess is explained some times only",
        "floods: taps are slowed down told once and each is answered",
        "floods: a flood delays nobody else",
        "floods: people who write as their group do not share a pace with those of another",
        "floods: commands for another bot cost nothing here",
    ),
    # -- the daily -------------------------------------------------------------------------------
    "One game a day for everybody: same secret, easy (on Saturdays and Sundays normal), 10 guesses, pegs.": (
        "daily: everybody has the same secret ten guesses and pegs",
        "daily: on saturdays and sundays it is bigger",
        "daily: a crack does not end it for the others",
        "daily: who has not finished is not told the secret before the day is over",
        "daily: it closes ten minutes after its day and who was not through is told the code",
        "daily: in a group there is a link and the link begins it",
        "daily: it cannot be given up",
        "daily: who has finished it plays on alone",
        "daily: a game that is refused leaves guesses with the puzzle",
        "daily: a new game takes the guesses and says so",
        "daily: a game that friends begin meanwhile says that guesses are for the puzzle",
    ),
    "The day is the local date of the message's own time, also on days of 23 and 25 hours.": (
        "daily: a message of yesterday counts for yesterday while it may be on its way",
        "daily: after that it is told that the day is over",
        "daily: a message of today is not for the puzzle of yesterday",
        "daily: who was through with it is not told the next day that it is over",
        "daily: a day of 23 or 25 hours is a day",
    ),
    "Streaks, and a share text without spoilers.": (
        "daily: a day after the other makes a streak and days left out end it",
        "daily: a day with all guesses used is finished too",
        "daily: what is shared has no symbol of the keyboard and only once it is finished",
    ),
    "Who finishes sees their own code behind a spoiler, a calendar of five weeks, and when the next one comes.": (
        "streaks: who finishes hears how it went and when the next one comes",
        "streaks: who has lost sees the code at once and nobody else does",
        "streaks: daily shows it again with the calendar",
    ),
    "One missed day in seven does not break a streak.": ("streaks: a missed day is forgiven once in seven",),
    "One reminder, at the player's hour, that ends by itself.": (
        "streaks: who comes back is asked once and reminded once a day",
        "streaks: reminders end after three that nobody answers",
        "streaks: a reminder comes at the players own hour or not at all",
        "streaks: who has blocked the bot is not reminded",
        "streaks: what is no time is explained",
        "streaks: the words after daily are those of the players language too",
    ),
    # -- boards, settings, words -----------------------------------------------------------------
    "A rating goes by guesses used and level, settles with ten games, and nobody loses it by what others end.": (
        "seasons: fewer guesses and harder codes are worth more and giving up alone is a loss",
        "seasons: in a group nobodys rating moves and the board counts who was first",
    ),
    "Everybody's board shows who agreed; whoever is first on it is asked once.": (
        "seasons: a rating settles with ten games and then they are asked once whether to be named",
    ),
    "/board, /top by scope and month, /stats with guesses by level and the last games.": (
        "seasons: boards go by months and change in place",
        "seasons: points and totals are shown in russian",
        "seasons: stats show the guesses of each level and the last games",
        "seasons: nobody sees an open game or one of others by its number",
    ),
    "/settings by buttons: what a person, a group or a topic chooses.": (
        "settings: a person chooses their language whatever telegram says",
        "settings: a person chooses the mode of games without one",
        "settings: a menu shows what is set and each button leads to what it can be",
        "settings: a group chooses what a bare new opens and a topic for itself",
        "settings: a group may leave it to its admins to begin games",
        "settings: in a group admins choose and nobody else",
        "settings: what cannot be set is said",
    ),
    "/privacy: what is stored, export, forget me.": (
        "privacy: it is said what is stored",
        "privacy: everything is handed over as a file",
        "privacy: forgetting asks first",
        "privacy: who is forgotten leaves their guesses behind without a name",
        "privacy: a game alone is given up and the button does it",
        "privacy: who comes back begins anew",
        "privacy: being forgotten brings no new guesses and no new hints",
        "privacy: who is forgotten in a group goes on with the guesses they had left",
    ),
    "/help, /rules with the names of the symbols, /ping.": (
        "settings: ping rules and help answer",
        "settings: rules without a game name the symbols of every theme at a press",
    ),
    "English and Russian, plural forms right.": (
        "russian: a game alone from the greeting to the proof",
        "russian: numbers have the right form",
        "russian: a refusal is in russian",
        "russian: a group speaks the language of who brought the bot",
        "russian: everybody in a room is told in their own language",
    ),
    "The composer: symbols six a row, the guess so far, delete, clear, submit, pins shown.": (
        "composer: a guess is put together with buttons",
        "composer: the buttons are the keyboard in even rows and three to change and send",
        "composer: the message shows the guess so far and the last symbol or all can be taken back",
        "composer: a symbol in the guess already and an unfinished guess change nothing",
        "composer: pins are shown and filled in",
        "composer: in a group everybody has a guess of their own and nobody sees it",
    ),
    "A stale version never counts twice; every press is answered.": (
        "composer: a second tap on submit is answered and counts once",
        "composer: buttons of an earlier guess are old",
        "composer: buttons of a game that is over change nothing",
    ),
    "One living card a game and chat, with all guesses and the keys; out of sight it is sent anew.": (
        "cards: all guesses stand on one card that stays in sight",
        "cards: the card comes back when it is asked for",
        "cards: nothing superseded stays with keys",
        "scores: results that wait for one chat are told at once",
    ),
    "In a group the newest guesses, earlier pages, and all of them at the end; in a room a strip for each player.": (
        "cards: in a group every guess is a page away and all are shown at the end",
        "cards: friends in a room see each others progress at once",
        "cards: fifty who play at once see each guess soon and within telegrams budget",
    ),
    "The end says what comes next by buttons.": (
        "cards: the end leaves the card without keys and says what comes next",
    ),
    "In a group one board message, edited at most once in 3 s, and a reaction.": (
        "groups: one board message shows every guess and nobody is answered one by one",
        "groups: a guess gets a reaction",
        "groups: a long board stays one message",
        "budgets: a board is edited at most once in three seconds",
    ),
    # -- what a player sees ----------------------------------------------------------------------
    "The welcome has [Play] [Daily] [How it works] [Add to a group]; help is in tabs; refusals show the next step.": (
        "welcome: the greeting is short and its buttons lead on",
        "welcome: help is one message with a page for each button",
        "welcome: who is refused is shown the next step",
    ),
    "The first game is led by the hand for three guesses; it can be skipped, and comes once.": (
        "welcome: the first game is led by the hand and then let go",
        "welcome: who knows the game skips the tips",
    ),
    "Input for everybody: names, beginnings, letters, numbers, words around a guess, pasted links.": (
        "welcome: a guess in words counts in private",
        "welcome: talk costs nothing and a guess within it is asked about",
        "welcome: an unknown name is told and costs nothing",
        "welcome: in a group words are guesses only where they are meant for the game",
        "welcome: a pasted link is followed whatever it opens",
    ),
    "A screen-reader mode: no bars, results in words, buttons with names.": (
        "welcome: for a screen reader everything is in words",
    ),
    # -- who may act -----------------------------------------------------------------------------
    "Who is banned is told so once and plays nowhere; the others go on.": (
        "gate: the banned are told so once and the others play on",
    ),
    "An operator can tell everybody something, and anybody can have that switched off.": (
        "broadcasts: a broadcast reaches everybody once who wants news",
    ),
    "During maintenance updates wait, and who writes is told so once.": (
        "gate: what is sent during maintenance is dealt with afterwards",
    ),
    "Edited messages never count; one hint says so.": (
        "strangers: an edited message never counts and is told once",
        "strangers: an edited guess is not guessed again",
    ),
    "Channel posts and linked-channel forwards are ignored.": (
        "strangers: channel posts and what a linked channel forwards are ignored",
    ),
    "Anonymous admins and people writing as a channel cannot score; they are told once.": (
        "strangers: an anonymous admin cannot score and is told once",
        "strangers: an anonymous admin may end a game that nobody plays",
        "strangers: who writes as a channel cannot score",
    ),
    "Forwarded guesses do not count; bots do not play.": (
        "strangers: a forwarded guess does not count",
        "strangers: another bot does not play",
    ),
    "A group that becomes a supergroup keeps its game, scores and settings.": (
        "people: a group that becomes a supergroup keeps its game and its settings",
        "people: a group that becomes a supergroup is not greeted again",
        "people: a migration that is learnt of while sending keeps the game too",
    ),
    "Who blocks the bot is unreachable until they write again.": (
        "people: who blocks the bot is left alone until they write again",
        "people: a block in the middle of a room delays nobody",
        "aids: who blocked the bot is charged for no hint that cannot be told",
        "people: a bot thrown out leaves the game and comes back to it",
    ),
    "With privacy mode on, /guess and replies to the board work, and the greeting says how to switch it.": (
        "groups: the bot greets a group and says how to guess",
        "groups: with privacy mode on the greeting says how to switch it off",
        "groups: with privacy mode on the command and replies to the board count",
        "groups: the board says what works here",
        "groups: a bot that was made an admin says that six emojis are enough",
    ),
}

TRAPS: dict[str, tuple[str, ...]] = {
    "The same message has been reported under two update ids.": (
        "strangers: the same message twice is one guess",
    ),
    "A lone dice emoji arrives as a dice, without text.": ("strangers: a lone dice is passed over",),
    "Unknown update kinds arrive with everything None.": (
        "strangers: an update of a kind nobody knows holds nobody up",
    ),
    "A chain of joiners must cost nothing.": ("strangers: two thousand joiners cost nothing",),
    "A reply in General has no usable thread id.": (
        "topics: general is a room too and is answered without a thread",
        "topics: a reply in general is played in general",
    ),
    "A private chat may have topics.": (
        "topics: the topics of a private chat are one room and each answers what was asked there",
    ),
    "Old callback messages have no text; answers may come too late; data is whatever somebody sent.": (
        "composer: a press on a message too old to be seen is answered",
        "composer: an answer that comes too late harms nobody",
        "composer: data that no button had is answered and changes nothing",
        "composer: nobody plays in a game of others",
        "composer: a draft is its players alone",
        "composer: buttons of settings and privacy are not anybodys to forge",
        "links: a link that nobody made leads nowhere",
        "links: who has left a room plays in it no more",
    ),
    "Names are anything: markup, bidi controls, nothing at all.": (
        "people: a name is shown literally",
        "people: a blank name is told apart by its last four digits",
    ),
    "Ids go beyond 32 bits.": ("people: ids beyond 32 bits go all the way",),
    "Commands name the bot, or another one; most of what a group says is for nobody.": (
        "groups: a command may name the bot",
        "groups: what people say to each other is none of the bots business",
    ),
    "Budgets are per chat: one chat's trouble delays no other.": (
        "budgets: sixty guesses at once are all scored and shown and a guess elsewhere is answered at once",
        "budgets: a flood wait of one chat delays no other",
        "budgets: an answer that is lost is repeated once at most",
    ),
    "Nothing a player can see, no job and no log line carries an open game's secret.": (
        "leaks: a long random session in all modes gives nothing away",
        "leaks: a leak that is planted is found wherever it is",
        "leaks: what is told after the end is no leak",
    ),
}
