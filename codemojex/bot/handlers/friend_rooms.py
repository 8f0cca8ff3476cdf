"""``/invite``, ``/join`` and ``/leave``."""

from __future__ import annotations

import re
from typing import Any

from codemojex.bot.commands import command, only_in_private
from codemojex.bot.deep_links import pasted_code, room_link
from codemojex.bot.turn import Turn
from codemojex.game.refusals import NoSuchRoom, UnknownArgument
from codemojex.play.actions import friend_rooms
from codemojex.play.actions.friend_rooms import Lobby
from codemojex.texts import Texts
from codemojex.texts.buttons import menu
from codemojex.texts.language import blocks

_MAX_REMOVE_BUTTONS = 20
_OFFERED_SIZES = range(2, 6)
_SIZE = re.compile(r"0|[1-9][0-9]?")
_PLAYER_ID = re.compile(r"[1-9][0-9]{0,15}")


@command("invite", order=100, in_groups=only_in_private)
def invite(turn: Turn) -> None:
    """Show the player's room and its link.

    The owner can change the code with ``new``, remove a member with ``out ID``, or give the number of
    members at which a game starts.
    """
    match turn.words:
        case []:
            result = friend_rooms.invite(turn.ctx)
        case ["new"]:
            result = friend_rooms.change_code(turn.ctx)
        case ["out", player_id] if _PLAYER_ID.fullmatch(player_id):
            result = friend_rooms.change_code(turn.ctx, remove=int(player_id))
        case [size] if _SIZE.fullmatch(size):
            result = friend_rooms.wait_for(turn.ctx, int(size))
        case _:
            raise UnknownArgument("/invite", turn.words[0])
    if isinstance(result, Lobby):
        _show_lobby(turn, result)
    elif result.left_daily:
        turn.reply(turn.texts.daily_left())


@command("join", order=110, in_groups=only_in_private, cost=friend_rooms.join.cost)
def join(turn: Turn) -> None:
    """Enter the room with the given code or link."""
    if not turn.args:
        raise NoSuchRoom("")
    enter(turn, pasted_code(turn.args[0]) or turn.args[0])


@command("leave", order=120, in_groups=only_in_private)
def leave(turn: Turn) -> None:
    """Leave the daily or the room of friends."""
    left = friend_rooms.leave(turn.ctx)
    turn.reply(turn.texts.daily_left() if left.daily else turn.texts.left(left.room))


def enter(turn: Turn, code: str) -> None:
    """Join a room, and say who is in it."""
    joined = friend_rooms.join(turn.ctx, code)
    turn.reply(turn.texts.joined(joined.room, joined.others, playing=joined.playing))


def _show_lobby(turn: Turn, lobby: Lobby) -> None:
    texts, code = turn.texts, lobby.room.code or lobby.room.title
    invitation = texts.invite(code, room_link(turn.bot, code))
    members = texts.in_room(lobby.present, lobby.in_daily, lobby.room.awaits, decides=lobby.owner)
    turn.show(blocks(invitation, members), _owner_buttons(texts, lobby) if lobby.owner else None)


def _owner_buttons(texts: Texts, lobby: Lobby) -> dict[str, Any]:
    sizes = [
        (texts.friends(size, chosen=True), "/invite 0")
        if size == lobby.room.awaits
        else (texts.friends(size), f"/invite {size}")
        for size in _OFFERED_SIZES
        if size > len(lobby.present)
    ]
    removals = [
        [(texts.put_out(member.name, member.player_id), f"/invite out {member.player_id}")]
        for member in lobby.present[1 : 1 + _MAX_REMOVE_BUTTONS]
    ]
    return menu(sizes, [(texts.new_code(), "/invite new")], *removals)
