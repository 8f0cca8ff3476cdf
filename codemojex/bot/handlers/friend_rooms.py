"""Handlers for ``/invite``, ``/join`` and ``/leave``."""

from __future__ import annotations

import re

from codemojex.bot.commands import command, only_in_private
from codemojex.bot.handlers import contests
from codemojex.bot.handlers.leaving import race_confirmation
from codemojex.bot.turn import Turn
from codemojex.game.refusals import NoSuchRoom, UnknownArgument
from codemojex.play.actions import friend_rooms
from codemojex.play.actions.friend_rooms import LeaveResult, Lobby
from codemojex.play.actions.games import Resumed, Started
from codemojex.play.actions.types import Touches
from codemojex.texts.deep_links import pasted_code, room_link, room_payload
from codemojex.texts.language import join_paragraphs

_ROOM_SIZE = re.compile(r"0|[1-9][0-9]?")
_PLAYER_ID = re.compile(r"[1-9][0-9]{0,15}")


@command("invite", touches=Touches.OTHERS, order=100, in_groups=only_in_private, after_guesses=True)
def invite(turn: Turn) -> None:
    """Show the player's room and its link, or ``start`` a game there.

    The room's owner can also pass ``new`` to change the room code, ``out ID`` to remove a member, or a number
    to start a game automatically once the room has that many members.
    """
    result: Lobby | Started | Resumed | None
    match turn.words:
        case []:
            result = friend_rooms.invite(turn.ctx)
        case ["start"]:
            result = friend_rooms.start(turn.ctx)
        case ["new"]:
            result = friend_rooms.change_code(turn.ctx)
        case ["out", player_id] if _PLAYER_ID.fullmatch(player_id):
            result = friend_rooms.change_code(turn.ctx, remove=int(player_id))
        case [size] if _ROOM_SIZE.fullmatch(size):
            result = friend_rooms.wait_for(turn.ctx, int(size))
        case _:
            raise UnknownArgument("/invite", turn.words[0])
    match result:
        case None:
            turn.reply(turn.texts.leave_confirmation(None), turn.texts.step_buttons("invite"))
        case Lobby():
            _show_lobby(turn, result)
        case Started(left_daily=True):
            turn.reply(turn.texts.daily_paused(), turn.texts.daily_paused_button())


@command(
    "join",
    touches=Touches.OTHERS,
    order=110,
    in_groups=contests.offer_to_join,
    cost=friend_rooms.join.cost,
    after_guesses=True,
)
def join(turn: Turn) -> None:
    """Enter the room with the given code or link."""
    if not turn.args:
        raise NoSuchRoom("")
    enter(turn, pasted_code(" ".join(turn.args)) or pasted_code("".join(turn.args)) or turn.args[0])


@command("leave", touches=Touches.OTHERS, order=120, in_groups=contests.offer_to_leave, after_guesses=True)
def leave(turn: Turn) -> None:
    """Leave the daily puzzle or the friends' room. The room's button passes ``room``, so it never pauses the daily."""
    with race_confirmation(turn, "/leave room") as race_id:
        result = friend_rooms.leave(turn.ctx, room_only=turn.words[:1] == ["room"], confirmed_race=race_id)
        _report_leaving(turn, result)


def _report_leaving(turn: Turn, result: LeaveResult) -> None:
    if result.past_day is not None:
        turn.reply(*turn.texts.daily_left_for_good(result.past_day))
    elif result.daily:
        turn.reply(turn.texts.daily_paused(), turn.texts.daily_paused_button())
    elif result.room is None:
        turn.reply(turn.texts.leave_confirmation(None), turn.texts.step_buttons("invite"))
    else:
        turn.show(turn.texts.leave_confirmation(result.room), turn.texts.step_buttons("play"))


def enter(turn: Turn, code: str) -> None:
    """Join a room, and reply with its members."""
    with race_confirmation(turn, f"/start {room_payload(code.upper())}") as race_id:
        result = friend_rooms.join(turn.ctx, code, race_id)
        text = turn.texts.joined(result.room, result.others, playing=result.playing)
        turn.reply(text, turn.texts.joined_buttons(playing=result.playing))


def show_room(turn: Turn) -> None:
    """Show the player's room and its link, as ``/invite`` does."""
    if isinstance(result := friend_rooms.invite(turn.ctx), Lobby):
        _show_lobby(turn, result)


def _show_lobby(turn: Turn, lobby: Lobby) -> None:
    texts, code = turn.texts, lobby.room.code or lobby.room.title
    link = room_link(turn.bot, code)
    members = texts.in_room(lobby.members, lobby.daily_player_ids, lobby.room.awaits, is_owner=lobby.is_owner)
    buttons = texts.lobby_buttons(link, lobby.members, lobby.room.awaits, owner=lobby.is_owner)
    turn.show(join_paragraphs(texts.invite(code, link), members), buttons)
