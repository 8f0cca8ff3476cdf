"""Read friends' rooms as their members see them."""

from __future__ import annotations

from collections.abc import Collection

from sqlalchemy import Connection, select

from codemojex.play.rooms.members import members_by_room
from codemojex.play.views.miniapp.snapshots import RoomMember, RoomSnapshot
from codemojex.store.predicates import IS_OPEN
from codemojex.store.records import fetch
from codemojex.store.schema import games, members, rooms
from codemojex.store.statements import in_list


def snapshots(tx: Connection, player_ids: Collection[int]) -> dict[int, RoomSnapshot]:
    """Return each player's friends' room, by player id. Players without a room are omitted."""
    rows = fetch(tx, _SELECT_JOINED_ROOMS, {"players": player_ids}) if player_ids else []
    room_members_by_id = members_by_room(tx, {row.id for row in rows})
    # Build each room's member list only once, so that the cost stays low when all members of a large room request it.
    names = {
        id: [RoomMember(member.name, you=False) for member in room_members]
        for id, room_members in room_members_by_id.items()
    }
    indexes = {
        member.player_id: index
        for room_members in room_members_by_id.values()
        for index, member in enumerate(room_members)
    }
    snapshots_by_player = {}
    for row in rows:
        room_members, index = names[row.id].copy(), indexes[row.player_id]
        room_members[index] = RoomMember(room_members[index].name, you=True)
        snapshots_by_player[row.player_id] = RoomSnapshot(
            row.id, row.code, index == 0, tuple(room_members), row.game_id
        )
    return snapshots_by_player


_SELECT_OPEN_GAME_ID = select(games.c.id).where(games.c.room_id == rooms.c.id, games.c.state == IS_OPEN)
_SELECT_JOINED_ROOMS = (
    select(members.c.player_id, rooms.c.id, rooms.c.code, _SELECT_OPEN_GAME_ID.label("game_id"))
    .join(rooms, rooms.c.id == members.c.room_id)
    .where(in_list(members.c.player_id, "players"), members.c.left_at.is_(None))
)
