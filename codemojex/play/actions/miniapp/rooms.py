"""Use a friends' room in the Mini App."""

from __future__ import annotations

from codemojex.game.refusals import NotInRoom
from codemojex.play.actions import chats, friend_rooms
from codemojex.play.actions.action import action
from codemojex.play.actions.miniapp.access import in_private, snapshot
from codemojex.play.context import Context
from codemojex.play.rooms.game_options import Wishes
from codemojex.play.views.miniapp import rooms
from codemojex.play.views.miniapp.snapshots import GameSnapshot, RoomSnapshot


@action()
def enter(ctx: Context) -> RoomSnapshot:
    """Return the player's room, creating one if they are in none."""
    with in_private(ctx) as here:
        chats.register(here)
        friend_rooms.invite(here)
    return _room(ctx)


@action(cost=friend_rooms.join.cost)
def join(ctx: Context, code: str) -> RoomSnapshot:
    """Enter the room with this code, and leave the previous one.

    Raises:
        NoSuchRoom: no room has this code.
    """
    with in_private(ctx) as here:
        friend_rooms.join(here, code)
        chats.register(here)
    return _room(ctx)


@action()
def leave(ctx: Context) -> None:
    """Leave the player's room, if they are in one."""
    with in_private(ctx) as here:
        if here.find_player() is not None:
            friend_rooms.leave_room(here)


@action()
def start(ctx: Context, wishes: Wishes) -> GameSnapshot:
    """Start a game for everyone in the player's room, or resume its open one.

    Raises:
        NotInRoom: the player is in no room.
    """
    with in_private(ctx) as here:
        here.room()  # the game's results may be sent to this chat
        started = friend_rooms.start(here, wishes)
    if started is None:
        raise NotInRoom
    return snapshot(ctx, started.game.id)


def _room(ctx: Context) -> RoomSnapshot:
    return rooms.snapshots(ctx.tx, [ctx.actor.id])[ctx.actor.id]
