"""Routes to create, join and leave a friends' room, and to start its games."""

from __future__ import annotations

from aiohttp import web

from codemojex.game.keyboards import Level
from codemojex.miniapp import serializers
from codemojex.miniapp.bodies import Body
from codemojex.miniapp.call import Call
from codemojex.miniapp.responses import json_response, no_content
from codemojex.miniapp.routes.games import game_response
from codemojex.play.actions.miniapp import rooms
from codemojex.play.actions.miniapp.types import RoomSnapshot
from codemojex.play.actions.types import RequestedOptions


class NewRoomGame(Body):
    """The request body that starts a room's game. If the level is omitted, the room's default applies."""

    level: Level | None = None


async def enter_room(call: Call) -> web.Response:
    """Return the player's room, creating it if necessary."""
    return _room_response(call, await call.run(rooms.enter))


async def join_room(call: Call) -> web.Response:
    """Join a friend's room by its code."""
    return _room_response(call, await call.run(rooms.join, call.code(), call.confirmed_race()))


async def leave_room(call: Call) -> web.Response:
    """Leave the player's room, if they are in one."""
    await call.run(rooms.leave)
    return no_content()


async def start_room_game(call: Call) -> web.Response:
    """Start a game for everyone in the room, or resume the open one."""
    return game_response(call, await call.run(rooms.start, RequestedOptions(call.body(NewRoomGame).level)))


def _room_response(call: Call, room: RoomSnapshot) -> web.Response:
    return json_response({"room": serializers.room(room, call.language, call.services.bot)})
