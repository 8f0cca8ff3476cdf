"""The Mini App's actions on friends' rooms: create, join or leave a room, and start a game in it."""

from __future__ import annotations

from codemojex.game.refusals import NotInRoom
from codemojex.play.actions import chats, friend_rooms
from codemojex.play.actions.action import action
from codemojex.play.actions.miniapp.access import in_private, snapshot
from codemojex.play.context import Context
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.play.views.miniapp import rooms
from codemojex.play.views.miniapp.snapshots import GameSnapshot, RoomSnapshot


@action()
def enter(ctx: Context) -> RoomSnapshot:
    """Return the player's room, creating one if they are in none."""
    with in_private(ctx) as private_ctx:
        chats.register(private_ctx)
        friend_rooms.invite(private_ctx)
    return _room_snapshot(ctx)


@action(cost=friend_rooms.join.cost)
def join(ctx: Context, code: str, confirmed_race: int | None = None) -> RoomSnapshot:
    """Enter the room with this code, and leave the previous one.

    Raises:
        NoSuchRoom, LeavesRace: see `friend_rooms.join`.
    """
    with in_private(ctx) as private_ctx:
        friend_rooms.join(private_ctx, code, confirmed_race)
        chats.register(private_ctx)
    return _room_snapshot(ctx)


@action()
def leave(ctx: Context) -> None:
    """Leave the player's room, if they are in one. The page has already asked them to confirm."""
    with in_private(ctx) as private_ctx:
        if private_ctx.find_player() is not None:
            friend_rooms.leave_room(private_ctx)


@action()
def start(ctx: Context, requested_options: RequestedOptions) -> GameSnapshot:
    """Start a game for everyone in the player's room, or resume its open one.

    Raises:
        NotInRoom: the player is in no room.
    """
    with in_private(ctx) as private_ctx:
        private_ctx.room()  # the game's results may be sent to this chat
        result = friend_rooms.start(private_ctx, requested_options)
    if result is None:
        raise NotInRoom
    return snapshot(ctx, result.game.id)


def _room_snapshot(ctx: Context) -> RoomSnapshot:
    return rooms.snapshots(ctx.tx, [ctx.actor.id])[ctx.actor.id]
