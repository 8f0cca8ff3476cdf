"""Handlers for ``/start`` and its deep links, ``/help``, ``/rules`` and ``/ping``."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import timedelta

from codemojex.bot import handlers
from codemojex.bot.commands import Menu, command
from codemojex.bot.filters import ANYONE
from codemojex.bot.handlers import challenges, contests, daily, friend_rooms, friends, handover
from codemojex.bot.handlers.games import play_solo
from codemojex.bot.turn import Turn
from codemojex.game.keyboards import THEMES
from codemojex.game.spelling import closest_match
from codemojex.play.actions import chats, games
from codemojex.play.actions.friend_rooms import join
from codemojex.play.actions.types import RateLimitKind, Touches
from codemojex.texts.deep_links import (
    ALERTS_PREFIX,
    GROUPS_PAYLOAD,
    RESUME_PAYLOAD,
    AppTarget,
    group_link,
    has_code,
    parse_app_target,
    parse_daily,
)
from codemojex.texts.greetings import HelpTab
from codemojex.texts.options import closest_name, option

_HELP_PAGES = {tab.value: tab for tab in HelpTab} | {"modes": HelpTab.SCORE, "friends": HelpTab.GROUPS}


def _greet_group(turn: Turn) -> None:
    sees_all_messages = bool(turn.bot.bot.can_read_all_group_messages) or chats.bot_sees_all(turn.ctx)
    turn.reply(
        turn.texts.greet_group(turn.bot.username, sees_all_messages),
        turn.texts.group_buttons(turn.ctx.now, turn.ctx.rules.tz),
    )


def _start_cost(payload: str) -> Sequence[RateLimitKind]:
    return join.cost if has_code(payload) else (RateLimitKind.COMMAND,)


def _touches(arguments: Sequence[str]) -> Touches:
    payload = arguments[0] if arguments else ""
    kind = (parse_app_target(payload) or AppTarget(payload)).kind
    if kind in ("room", "rematch") or payload.startswith(ALERTS_PREFIX):
        return Touches.OTHERS
    return Touches.PLAYER if kind in ("", "daily") else Touches.CHAT


@command("start", touches=_touches, menu=Menu.HIDDEN, senders=ANYONE, cost=_start_cost, after_guesses=True)
def start(turn: Turn) -> None:
    """Greet the player or the group, or follow the deep link that the player opened."""
    payload = turn.args[0] if turn.args else ""
    if payload.startswith(ALERTS_PREFIX):
        chats.accept_alerts(turn.ctx, payload)
    if turn.private:
        follow_link(turn, payload)
    elif not payload:
        # A payload comes from the link that adds the bot to a group. The bot has already greeted it on joining.
        _greet_group(turn)


def follow_link(turn: Turn, payload: str) -> None:
    """Open the game or the room that a link names. Otherwise greet the player."""
    if payload == GROUPS_PAYLOAD:  # this link is for leaving, so it registers nobody
        contests.leave(turn, "")
        return
    chats.register(turn.ctx)
    match parse_app_target(payload):
        case AppTarget("room", str(code)):
            friend_rooms.enter(turn, code)
        case AppTarget("challenge", str(code)):
            challenges.accept_challenge(turn, code)
        case AppTarget("daily"):
            if friend_token := parse_daily(payload):
                friends.offer_comparison(turn, friend_token)
            contests.warn_if_left_out(turn, payload)
            daily.play(turn)
        case AppTarget("solo"):
            play_solo(turn)
        case AppTarget("game", str(game_id)):
            handover.resume(turn, int(game_id))
        case AppTarget("rematch", str(game_id)):
            challenges.play_rematch(turn, int(game_id))
        case None if payload == RESUME_PAYLOAD:
            handover.resume(turn)
        case _:
            greet(turn)


def greet(turn: Turn) -> None:
    """Introduce the bot in a private chat."""
    person = turn.ctx.actor.person
    turn.reply(turn.texts.start(None if person is None else person.first_name), turn.texts.start_buttons())


@command("help", touches=Touches.PLAYER, menu=Menu.EVERYWHERE, order=210, senders=ANYONE)
def help_(turn: Turn) -> None:
    """Show a page of the help, by default how to play."""
    word = turn.words[0] if turn.args else ""
    tab = closest_match(word, _HELP_PAGES) or HelpTab.START
    is_playing = turn.private and games.current(turn.ctx) is not None
    buttons = turn.texts.help_buttons(
        tab, private=turn.private, playing=is_playing, add_to_group_url=group_link(turn.bot)
    )
    turn.show(turn.texts.help(tab, turn.menu, handlers.command_table().advanced()), buttons)


@command("rules", touches=Touches.CHAT, order=170, senders=ANYONE)
def rules(turn: Turn) -> None:
    """Show the rules, with the names of the symbols in the given theme or the current game."""
    named_option = option(closest_name(turn.args[0]) or turn.args[0]) if turn.args else None
    game = games.current(turn.ctx)
    if named_option is not None and named_option[1] in THEMES:
        text = turn.texts.rules(theme=named_option[1])
    else:
        text = turn.texts.rules(None if game is None else game.keyboard)
    turn.show(text, turn.texts.rules_buttons(playing=turn.private and game is not None))


@command("ping", touches=Touches.PLAYER, menu=Menu.ADVANCED, order=200, senders=ANYONE)
def ping(turn: Turn) -> None:
    """Report how long the message took to arrive."""
    delay = max(turn.ctx.now - turn.ctx.at, timedelta(0))
    turn.reply(turn.texts.ping(delay // timedelta(milliseconds=1)))
