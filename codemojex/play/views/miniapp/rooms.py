"""Read friends' rooms as their members see them."""

from __future__ import annotations

from collections.abc import Collection

from sqlalchemy import Connection, select

from codemojex.play.people.players import full_name
from codemojex.play.rooms.members import members_by_room
from codemojex.play.views.miniapp.snapshots import RaceResult, RoomMember, RoomSnapshot
from codemojex.store.merging import merged
from codemojex.store.predicates import IS_OPEN
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, games, members, players, rooms
from codemojex.store.statements import in_list


@merged
def snapshots(tx: Connection, player_ids: Collection[int]) -> dict[int, RoomSnapshot]:
    """Return each player's friends' room, by player id. Players without a room are omitted."""
    rows = fetch(tx, _SELECT_JOINED_ROOMS, {"players": player_ids}) if player_ids else []
    room_members_by_id = members_by_room(tx, {row.id for row in rows})
    # Build each room's member list only once, so that the cost stays low when all members of a large room request it.
    names = {
        id: [RoomMember(member.player_id, member.name, you=False) for member in room_members]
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
        room_members[index] = RoomMember(row.player_id, room_members[index].name, you=True)
        snapshots_by_player[row.player_id] = RoomSnapshot(
            row.id, row.code, index == 0, tuple(room_members), row.game_id, _last_race(row)
        )
    return snapshots_by_player


def _last_race(row: AnyRow) -> RaceResult | None:
    if row.race_id is None:
        return None
    winner = None if row.first_name is None else full_name(row.first_name, row.last_name)
    return RaceResult(row.race_id, winner, row.winner_id, won=row.winner_id == row.player_id)


_RACE = games.alias("race")
_SELECT_LAST_CLOSED_GAME_ID = (
    select(games.c.id)
    .where(games.c.room_id == rooms.c.id, games.c.closed_at.is_not(None))
    .order_by(games.c.id.desc())
    .limit(1)
    .correlate(rooms)
)
_IS_LAST_RACE = (_RACE.c.id == _SELECT_LAST_CLOSED_GAME_ID.scalar_subquery()) & (
    _RACE.c.closed_at >= members.c.joined_at
)
_SELECT_OPEN_GAME_ID = select(games.c.id).where(games.c.room_id == rooms.c.id, games.c.state == IS_OPEN)
_SELECT_JOINED_ROOMS = (
    select(members.c.player_id, rooms.c.id, rooms.c.code, _SELECT_OPEN_GAME_ID.label("game_id"))
    .add_columns(_RACE.c.id.label("race_id"), _RACE.c.winner_id, players.c.first_name, players.c.last_name)
    .select_from(members)
    .join(rooms, rooms.c.id == members.c.room_id)
    .outerjoin(_RACE, _IS_LAST_RACE)
    .outerjoin(players, players.c.id == _RACE.c.winner_id)
    .where(in_list(members.c.player_id, "players"), members.c.left_at.is_(None))
)
