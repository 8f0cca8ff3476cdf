"""Handlers for ``/stats`` and ``/top``."""

from __future__ import annotations

import re

from codemojex.bot.commands import Menu, command
from codemojex.bot.filters import ANYONE
from codemojex.bot.turn import Turn
from codemojex.game.keyboards import Level
from codemojex.game.refusals import UnknownArgument
from codemojex.play.actions import records
from codemojex.play.actions.types import PERSONAL_SETTINGS, Period, Touches
from codemojex.texts import options
from codemojex.texts.markup import Html

_CHAT, _GLOBAL = "chat", "global"
_NUMBER = re.compile(r"[1-9][0-9]{0,17}")


@command("stats", touches=Touches.PLAYER, menu=Menu.PRIVATE, order=140, after_guesses=True)
def stats(turn: Turn) -> None:
    """Show the player's statistics. ``games [PAGE]`` lists their past games, and ``game ID`` shows one of them."""
    texts = turn.texts
    match turn.words:
        case ["games"]:
            _show_history(turn, 1)
        case ["games", page] if _NUMBER.fullmatch(page):
            _show_history(turn, int(page))
        case ["game", game_id] if _NUMBER.fullmatch(game_id):
            replay = records.replay(turn.ctx, int(game_id))
            turn.show(texts.no_replay() if replay is None else texts.replay(*replay), texts.replay_buttons())
        case _:
            level = _read_level(turn)
            view = records.statistics(turn.ctx)
            turn.show(
                texts.stats(view, level, _sender_name(turn)),
                texts.stats_buttons(view, level, private=turn.private),
            )


@command(
    "top",
    touches=Touches.PLAYER,
    aliases=["leaderboard"],
    menu=Menu.GROUPS,
    order=130,
    senders=ANYONE,
    after_guesses=True,
    completions={"": (tuple(Period),)},
)
def top(turn: Turn) -> None:
    """Show the leaderboard of the group, or the global one. The arguments may come in any order."""
    in_group = not turn.private
    period, is_chat_only, name = Period.MONTH, in_group, None
    for argument, word in zip(turn.args, turn.words, strict=True):
        if word in (_CHAT, _GLOBAL):
            is_chat_only = in_group and word == _CHAT
        elif word in set(Period):
            period = Period(word)
        elif word in PERSONAL_SETTINGS["name"].words:
            is_chat_only, name = False, word
        else:
            raise UnknownArgument(turn.command, argument, (*Period, _CHAT, _GLOBAL))
    leaders = records.leaderboard(turn.ctx, period, of_chat=is_chat_only, name=name)
    group = turn.message.chat.title if is_chat_only else None
    text = turn.texts.top(leaders.ratings, group, period, leaders.points, leaders.viewer, leaders.week)
    if leaders.is_unused:
        turn.show(*turn.texts.top_without_races(text, leaders.week))
    else:
        viewer = leaders.viewer
        turn.show(
            text, turn.texts.top_buttons(period, in_group=in_group, group_only=is_chat_only, viewer=viewer)
        )


def _show_history(turn: Turn, page: int) -> None:
    history = records.history(turn.ctx, page)
    buttons = turn.texts.history_buttons(history.games, history.page, more=history.has_more)
    turn.show(turn.texts.history(history.games, _sender_name(turn), tz=turn.ctx.rules.tz), buttons)


def _read_level(turn: Turn) -> Level | None:
    words = turn.words
    if not words:
        return None
    option = options.option(words[0])
    if len(words) > 1 or option is None or option[0] != "level":
        raise UnknownArgument(turn.command, words[-1], (*Level, "games"))
    return Level(option[1])


def _sender_name(turn: Turn) -> Html | None:
    """Return the sender's name in a group, where it shows whose statistics these are; None in a private chat."""
    user = turn.message.from_user
    return None if turn.private or user is None else turn.texts.name(user.full_name, user.id)
