"""What somebody has achieved, and who is best."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace

from telegram import Chat, Message, Update, User

from codemojex.bot.filters import IN_DISGUISE, PERSON, Handler, command, command_of, parts
from codemojex.bot.turn import Turn
from codemojex.game.calendar import local_day
from codemojex.game.keyboards import Level
from codemojex.game.refusals import UnknownArgument
from codemojex.play.results.periods import EVERYBODY
from codemojex.play.rooms import preferences
from codemojex.play.rooms.preferences import PERSONAL
from codemojex.play.views import leaderboards
from codemojex.play.views import stats as stats_
from codemojex.play.views.leaderboards import LeaderBoard, Period
from codemojex.play.views.points import points_board
from codemojex.texts import options
from codemojex.texts.markup import Html

_HERE, _EVERYWHERE = "chat", "global"
_NUMBER = re.compile(r"[1-9][0-9]{0,17}")
_LAST_PAGE = 1_000


def stats(update: Update, turn: Turn) -> None:
    """A player's rating and games in numbers, their last games, or one of these."""
    message, user = parts(update)
    turn.player(user)
    match [word.lower() for word in turn.args]:
        case ["games"]:
            _games(message, user, turn, 1)
        case ["games", page] if _NUMBER.fullmatch(page):
            _games(message, user, turn, min(int(page), _LAST_PAGE))
        case ["game", id] if _NUMBER.fullmatch(id):
            _replay(message, user, turn, int(id))
        case words:
            level = _level(command_of(update), words)
            view = stats_.stats(turn.tx, user.id, local_day(message.date, turn.rules.tz))
            whose = _whose(message, user, turn)
            said = turn.texts.stats(view, level, whose, bars=not turn.texts.in_words)
            turn.show(message, said, turn.texts.stats_buttons(view, level))


def _games(message: Message, user: User, turn: Turn, page: int) -> None:
    found, more = stats_.history(turn.tx, user.id, page)
    said = turn.texts.played(found, _whose(message, user, turn))
    turn.show(message, said, turn.texts.played_buttons(found, page, more=more))


def _replay(message: Message, user: User, turn: Turn, game_id: int) -> None:
    found = stats_.replay(turn.tx, user.id, game_id)
    said = turn.texts.no_replay() if found is None else turn.texts.replay(*found)
    turn.show(message, said, turn.texts.replay_buttons())


def _level(name: str, words: Sequence[str]) -> Level | None:
    """The level that is asked for.

    Raises:
        UnknownArgument: a word is none.
    """
    if not words:
        return None
    found = options.option(words[0])
    if len(words) > 1 or found is None or found[0] != "level":
        raise UnknownArgument(name, words[-1], (*Level, "games"))
    return Level(found[1])


def _whose(message: Message, user: User, turn: Turn) -> Html | None:
    """The name of a player whose numbers others read, too."""
    return None if message.chat.type == Chat.PRIVATE else turn.texts.name(user.full_name, user.id)


def top(update: Update, turn: Turn) -> None:
    """The best of a period: of this group, or of everybody."""
    message, user = parts(update)
    chat = message.chat
    asked = read_top(command_of(update), turn.args, grouped=chat.type != Chat.PRIVATE)
    if asked.named is not None and message.sender_chat is None:
        turn.player(user)
        preferences.choose(turn.tx, user.id, PERSONAL["name"], asked.named)
    about = asked.period, message.date, turn.rules.tz, user.id
    if not asked.period.has_ratings:
        ratings = LeaderBoard(())
    elif asked.here:
        ratings = leaderboards.board_of_group(turn.tx, chat.id, *about)
    else:
        ratings = leaderboards.board_of_everybody(turn.tx, *about)
    today = local_day(message.date, turn.rules.tz)
    points = points_board(turn.tx, chat.id if asked.here else EVERYBODY, asked.period, today, user.id)
    said = turn.texts.top(ratings, chat.title if asked.here else None, asked.period, points)
    buttons = turn.texts.top_buttons(asked.period, grouped=chat.type != Chat.PRIVATE, here=asked.here)
    turn.show(message, said, buttons)


@dataclass(frozen=True, slots=True)
class BoardRequest:
    """What the words after ``/top`` ask for.

    Attributes:
        here: the board of this chat, not everybody's.
        named: `shown` or `hidden`, what becomes of the name of whoever asks; None: it stays as it is.
    """

    here: bool
    period: Period = Period.MONTH
    named: str | None = None


def read_top(name: str, words: Sequence[str], *, grouped: bool) -> BoardRequest:
    """Which board is meant; the words may come in any order. In private there is none but that of everybody.

    Args:
        name: the command, for the refusal.

    Raises:
        UnknownArgument: a word says nothing of that.
    """
    asked = BoardRequest(here=grouped)
    for word in words:
        low = word.lower()
        if low in (_HERE, _EVERYWHERE):
            asked = replace(asked, here=grouped and low == _HERE)
        elif low in {each.value for each in Period}:
            asked = replace(asked, period=Period(low))
        elif low in PERSONAL["name"].words:
            asked = replace(asked, here=False, named=low)
        else:
            raise UnknownArgument(name, word, (*Period, _HERE, _EVERYWHERE))
    return asked


def handlers() -> list[Handler]:
    """Numbers, and boards of the best."""
    return [
        command("stats", stats),
        command("top", top, PERSON | IN_DISGUISE),
        # What many other bots call it.
        command("leaderboard", top, PERSON | IN_DISGUISE),
    ]
