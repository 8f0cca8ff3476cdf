"""``/share``, challenge links, and inline queries."""

from __future__ import annotations

import re
from collections.abc import Sequence
from enum import StrEnum
from typing import Any

from telegram import Message, Update, User

from codemojex.bot.deep_links import bot_link, challenge_link, challenge_payload, daily_link
from codemojex.bot.filters import parts
from codemojex.bot.handlers import friend_rooms, games
from codemojex.bot.turn import Turn
from codemojex.game.calendar import day_before, local_day
from codemojex.game.refusals import GameRunning, NothingToShare, UnknownArgument
from codemojex.play.daily import daily as daily_
from codemojex.play.daily.daily import SharedDaily
from codemojex.play.outbox.buttons import Offers
from codemojex.play.people.players import known_player
from codemojex.play.rooms import challenges
from codemojex.play.rooms.challenges import FinishedGame
from codemojex.texts.markup import Html

_MOST_ROWS = 12  # of a picture: the last guesses
_GAME = re.compile(r"[1-9][0-9]{0,17}")


class ShareFormat(StrEnum):
    """How a result is shown."""

    MARKS = "marks"
    WORDS = "words"
    PICTURE = "picture"


def share(update: Update, turn: Turn) -> None:
    """Show how a game went, with a button that sends it to a friend.

    It is the game that is named; else today's puzzle, yesterday's, or the last game, whichever is finished.
    """
    message, user = parts(update)
    look, game_id = _asked(turn.args)
    found: SharedDaily | FinishedGame | None
    if game_id is None:
        day = local_day(message.date, turn.rules.tz)
        found = daily_.shared(turn.tx, user.id, day)
        found = found or daily_.shared(turn.tx, user.id, day_before(day))
        found = found or challenges.finished(turn.tx, user.id)
    else:
        found = challenges.finished(turn.tx, user.id, game_id)
        if found is None:
            raise NothingToShare
    if found is None:
        turn.reply(message, turn.texts.share_not_yet())
        return
    link = (
        daily_link(message.get_bot())
        if isinstance(found, SharedDaily)
        else _link_of(message, user, found, turn)
    )
    _show(message, found, link, look, turn)


def _asked(words: Sequence[str]) -> tuple[ShareFormat | None, int | None]:
    """How to show it, if that is said, and which game is named."""
    look: ShareFormat | None = None
    game_id: int | None = None
    for word in words:
        if word.lower() in set(ShareFormat):
            look = ShareFormat(word.lower())
        elif _GAME.fullmatch(word):
            game_id = int(word)
        else:
            raise UnknownArgument("/share", word)
    return look, game_id


def _show(
    message: Message, found: SharedDaily | FinishedGame, link: str, asked: ShareFormat | None, turn: Turn
) -> None:
    texts, look = turn.texts, asked or ShareFormat.MARKS
    said = texts.shared(found, words=look is not ShareFormat.MARKS)
    markup = texts.share_menu(said, link, None if isinstance(found, SharedDaily) else found.game.id, look)
    if look is ShareFormat.PICTURE:
        data = {"text": Html(f"{said}\n{link}"), "card": _card(found, turn), "markup": markup}
        turn.tell(message, "picture", data)
    elif asked is None:  # the button was below something that is to stay
        turn.reply(message, Html(f"{said}\n{link}"), markup)
    else:
        turn.show(message, Html(f"{said}\n{link}"), markup)


def _card(found: SharedDaily | FinishedGame, turn: Turn) -> dict[str, Any]:
    """What the picture shows, see `outbound.pictures`."""
    if isinstance(found, SharedDaily):
        places, limit, note = found.places, found.limit, turn.texts.short_day(found.day)
    else:
        places, limit, note = found.game.places, found.game.guess_limit, ""
    rows = found.guesses[-_MOST_ROWS:]
    return {"rows": rows, "places": places, "limit": limit, "cracked": found.cracked, "note": note}


def _link_of(message: Message, user: User, found: FinishedGame, turn: Turn) -> str:
    """What opens the same code, where one may pass it on; else the bot."""
    if not found.alone:
        return bot_link(message.get_bot())
    player = turn.player(user)
    code = challenges.code_of(turn.tx, player, found.game, turn.now, turn.rules.dice)
    return challenge_link(message.get_bot(), code)


def accept_challenge(message: Message, user: User, code: str, turn: Turn) -> None:
    """Begin the code that a friend has passed on, in a game of one's own."""
    player = turn.player(user)
    room = turn.room(message.chat)
    try:
        challenge = challenges.accept(turn.tx, player, room, code, turn.now, turn.rules.dice)
    except GameRunning:
        again = turn.texts.challenge_again(challenge_payload(code))
        turn.reply(message, turn.texts.challenge_waits(), again)
        return
    # As with any link, one goes where it leads.
    daily_.end(turn.tx, player.id)
    friend_rooms.go(player, turn)
    turn.reply(message, turn.texts.challenged(challenge))
    games.deal(challenge.game, player.id, turn, fresh=True)


def offer(update: Update, turn: Turn) -> None:
    """What somebody may send to any chat by the bot's name: their last code, their puzzle of the day, today's."""
    query = update.inline_query
    if query is None:
        return
    bot, texts, user = query.get_bot(), turn.texts, query.from_user
    day = local_day(turn.now, turn.rules.tz)
    offers: list[dict[str, Any]] = []
    player = known_player(turn.tx, user.id)
    if player is not None:
        found = challenges.finished(turn.tx, player.id)
        if found is not None and found.alone:
            code = challenges.code_of(turn.tx, player, found.game, turn.now, turn.rules.dice)
            offers.append(texts.offer_game(found, challenge_link(bot, code)))
        puzzle = daily_.shared(turn.tx, player.id, day)
        if puzzle is not None:
            offers.append(texts.offer_daily(puzzle, daily_link(bot)))
    offers.append(texts.offer_puzzle(daily_link(bot)))
    turn.effects.answers.append(Offers(query.id, offers))
