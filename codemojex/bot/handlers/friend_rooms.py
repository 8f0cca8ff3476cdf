"""Rooms that friends join by a code: each plays in their own chat, against one secret."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from telegram import Message, Update, User

from codemojex.bot.deep_links import pasted_code, room_link
from codemojex.bot.filters import GROUP, PRIVATE, Handler, command, parts
from codemojex.bot.handlers import games as games_
from codemojex.bot.turn import Turn
from codemojex.game.calendar import local_day
from codemojex.game.refusals import NoSuchRoom, RoomNotYours, UnknownArgument
from codemojex.play.daily import daily
from codemojex.play.outbox.outbox import Draft
from codemojex.play.people import players
from codemojex.play.people.players import Player
from codemojex.play.rooms import game_options, members
from codemojex.play.rooms.game_options import Wishes
from codemojex.play.rooms.members import Member
from codemojex.play.rooms.rooms import Room
from codemojex.texts.buttons import menu
from codemojex.texts.language import blocks

_MOST_BUTTONS = 20
_COUNTS = range(2, 6)
_FRIENDS = re.compile(r"0|[2-9]|[1-4][0-9]|50")
_ID = re.compile(r"[1-9][0-9]{0,15}")


def invite(update: Update, turn: Turn) -> None:
    """Open a room, or show the one the person is in, with the link that leads there.

    Who decides in the room closes its door with `new`, and puts somebody out with `out` and their id: its code is
    another one afterwards. A number has a game begin as soon as so many are there, and 0 takes that back.
    """
    message, user = parts(update)
    player = turn.player(user)
    match [word.lower() for word in turn.args]:
        case ["new"]:
            room = _close_door(player, None, turn)
        case ["out", other] if _ID.fullmatch(other):
            room = _close_door(player, int(other), turn)
        case [number] if _FRIENDS.fullmatch(number):
            room = _wait_for(player, int(number), turn)
        case []:
            room = members.open_link(turn.tx, player, turn.now, turn.rules.dice)
            daily.end(turn.tx, player.id)
        case [word, *_]:
            raise UnknownArgument("/invite", word)
    present = members.present(turn.tx, room.id)
    if _begin_if_complete(message, user, room, present, turn):
        return
    today = local_day(message.date, turn.rules.tz)
    busy = daily.busy(turn.tx, [each.player_id for each in present], today)
    code, decides = room.code or room.title, present[0].player_id == player.id
    said = turn.texts.invite(code, room_link(message.get_bot(), code))
    here = turn.texts.in_room(present, busy, room.awaits, decides=decides)
    turn.show(message, blocks(said, here), _doors(room, present, turn) if decides else None)


def _doors(room: Room, present: Sequence[Member], turn: Turn) -> dict[str, Any]:
    """The buttons of who decides in a room: when a game begins, a new code, and one to put each of the others out."""
    counts = [
        (turn.texts.friends(count, chosen=True), "/invite 0")
        if count == room.awaits
        else (turn.texts.friends(count), f"/invite {count}")
        for count in _COUNTS
        if count > len(present)
    ]
    return menu(
        counts,
        [(turn.texts.new_code(), "/invite new")],
        *(
            [(turn.texts.put_out(other.name, other.player_id), f"/invite out {other.player_id}")]
            for other in present[1 : 1 + _MOST_BUTTONS]
        ),
    )


def _wait_for(player: Player, friends: int, turn: Turn) -> Room:
    """Have a game begin in a room as soon as so many are there; 0: when somebody says so.

    Raises:
        RoomNotYours: somebody else decides there.
    """
    owned = members.owned(turn.tx, player.id)
    if owned is None:
        raise RoomNotYours
    room = replace(owned[0], awaits=friends or None)
    members.wait_for(turn.tx, room, room.awaits)
    return room


def _begin_if_complete(
    message: Message, user: User, room: Room, present: Sequence[Member], turn: Turn
) -> bool:
    """Begin the game that waits for as many friends as are there by now; whether there was one."""
    if room.awaits is None or len(present) < room.awaits or turn.running(room) is not None:
        return False
    opener = players.known_player(turn.tx, present[0].player_id)
    if opener is None:
        return False
    options = game_options.complete_wishes(turn.tx, Wishes(), room, opener, turn.rules.usual)
    games_.begin(message, user, opener, room, options, turn)
    return True


def _close_door(player: Player, out: int | None, turn: Turn) -> Room:
    """Give a room a new code, and put somebody out of it who is there.

    Raises:
        RoomNotYours: somebody else decides there.
    """
    owned = members.owned(turn.tx, player.id)
    if owned is None:
        raise RoomNotYours
    room, others = owned
    if out in {other.player_id for other in others}:
        members.put_out(turn.tx, out, turn.now)
        turn.write(Draft(out, "put_out", {}, player_id=out))
    return replace(room, code=members.change_code(turn.tx, room, turn.rules.dice))


def join(update: Update, turn: Turn) -> None:
    """Enter the room with this code."""
    message, user = parts(update)
    if not turn.args:
        raise NoSuchRoom("")
    enter(message, user, pasted_code(turn.args[0]) or turn.args[0], turn)


def enter(message: Message, user: User, code: str, turn: Turn) -> None:
    """Enter a room, and show the game that is on there; those who are in it hear of it."""
    player = turn.player(user)
    before = members.joined(turn.tx, player.id)
    room = members.join(turn.tx, player, code, turn.now)
    daily.end(turn.tx, player.id)
    present = members.present(turn.tx, room.id)
    others = [member for member in present if member.player_id != player.id]
    game = turn.running(room)
    turn.reply(message, turn.texts.joined(room, others, playing=game is not None))
    if before is None or before.id != room.id:
        _tell(others, "joined", player, turn, here=len(present), awaits=room.awaits)
        _say_left(before, player, turn)
    if game is not None:
        games_.deal(game, player.id, turn)
    else:
        _begin_if_complete(message, user, room, present, turn)


def leave(update: Update, turn: Turn) -> None:
    """Go back to the own games: from the daily, else from the room."""
    message, user = parts(update)
    player = turn.player(user)
    if daily.begun(turn.tx, player.id) == local_day(message.date, turn.rules.tz):
        daily.end(turn.tx, player.id)
        turn.reply(message, turn.texts.daily_left())
        return
    room = members.leave(turn.tx, player, turn.now)
    turn.reply(message, turn.texts.left(room))
    _say_left(room, player, turn)


def go(player: Player, turn: Turn) -> None:
    """Leave the room somebody is in, if any, because they play elsewhere now."""
    room = members.leave(turn.tx, player, turn.now)
    if room is not None:
        turn.write(Draft(player.id, "text", {"text": turn.texts.left(room)}))
        _say_left(room, player, turn)


def only_in_private(update: Update, turn: Turn) -> None:
    """Say where that works."""
    message, _ = parts(update)
    turn.reply(message, turn.texts.only_in_private(message.get_bot().username))


def _say_left(room: Room | None, player: Player, turn: Turn) -> None:
    if room is not None:
        _tell(members.present(turn.tx, room.id), "left", player, turn)


def _tell(others: Sequence[Member], kind: str, player: Player, turn: Turn, **more: int | None) -> None:
    data = {"name": player.name, "id": player.id, **more}
    turn.write(*(Draft(other.player_id, kind, data, player_id=player.id) for other in others))


def handlers() -> list[Handler]:
    """Coming and going."""
    private = {"invite": invite, "join": join, "leave": leave}
    return [
        *(command(name, callback, PRIVATE) for name, callback in private.items()),
        *(command(name, only_in_private, GROUP) for name in private),
    ]
