"""Membership of friends' rooms (`RoomKind.LINK`), which are joined with a code. A player belongs to at most one.

A room goes dormant for a member who has not used it for `DORMANT_AFTER`, or who pauses it. They remain a member, but
play solo until a game is started there or they open the room again.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from functools import cache
from typing import Any

from sqlalchemy import ColumnElement, Connection, bindparam, delete, exists, null, or_, select, update

from codemojex.game.refusals import NoSuchRoom
from codemojex.game.secret import RandomSource
from codemojex.play.people.players import Player, full_name
from codemojex.play.rooms.rooms import COLUMNS, Room, RoomKind, as_room
from codemojex.store import changes
from codemojex.store.engine import TryAgain
from codemojex.store.pipelining import together
from codemojex.store.predicates import IS_OPEN
from codemojex.store.records import fetch
from codemojex.store.schema import AnySelect, finishes, games, members, players, rooms
from codemojex.store.statements import in_list, upsert

# The characters used in codes. The easily confused 0, O, 1, I and L are left out.
CODE_ALPHABET = "23456789ABCDEFGHJKMNPQRSTUVWXYZ"
CODE_LENGTH = 6
DORMANT_AFTER = timedelta(hours=24)
_MAX_CODE_ATTEMPTS = 5
# The ``active_at`` of a member who has paused their room, so that any later use of the room ends the pause.
_PAUSED = datetime(1970, 1, 1, tzinfo=UTC)


@dataclass(frozen=True, slots=True)
class Member:
    """A member of a friends' room. The name is untrusted text and must be escaped."""

    player_id: int
    name: str


@dataclass(frozen=True, slots=True)
class RoomMembership:
    """A player's membership of a friends' room.

    Attributes:
        playing: the room has an open game.
        used_at: when the player last joined or opened the room, or started or finished a game there.
        paused: the player has since chosen to play solo.
    """

    room: Room
    playing: bool
    used_at: datetime
    paused: bool

    def is_dormant(self, now: datetime) -> bool:
        """Return whether the player plays solo: they paused the room, or have not used it for `DORMANT_AFTER`."""
        return self.paused or (not self.playing and now - self.used_at >= DORMANT_AFTER)


def get_or_create_room(tx: Connection, player: Player, now: datetime, rng: RandomSource) -> Room:
    """Return the player's friends' room, creating and joining one if they are in none."""
    _lock_player(tx, player.id)
    current_room = joined_room(tx, player.id)
    if current_room is not None:
        mark_active(tx, current_room, player.id, now)
        return current_room
    room = _create_room(tx, now, rng)
    _add_member(tx, room, player.id, now)
    return room


def may_be_code(text: str) -> bool:
    """Return whether ``text`` can be looked up as a code. A query with a NUL or a lone surrogate would fail."""
    return text.strip().isprintable()


def require_room(tx: Connection, code: str) -> Room:
    """Return the room with ``code``, which is case-insensitive, and lock it against deletion.

    Raises:
        NoSuchRoom: no room has this code.
    """
    row = tx.execute(_room_by_code_query(code.strip().upper())).one_or_none() if may_be_code(code) else None
    if row is None:
        raise NoSuchRoom(code)
    return as_room(row)


def join(tx: Connection, player: Player, code: str, now: datetime) -> Room:
    """Enter the room with ``code``, and leave the previous one. If `require_room` raises, nothing has changed."""
    room = require_room(tx, code)
    _lock_player(tx, player.id)
    current_room = joined_room(tx, player.id)
    if current_room is None or current_room.id != room.id:
        _remove_member(tx, player.id, now)
        _add_member(tx, room, player.id, now)
        if current_room is not None:
            _delete_if_unused(tx, current_room)
    else:
        mark_active(tx, room, player.id, now)
    return room


def mark_active(tx: Connection, room: Room, player_id: int, now: datetime) -> None:
    """Record that a member has used their room, which keeps it from being dormant for them."""
    conditions = members.c.room_id == room.id, members.c.player_id == player_id
    tx.execute(update(members).where(*conditions).values(active_at=now))


def pause(tx: Connection, player_id: int) -> None:
    """Make the player's friends' room dormant for them, if they are in one, even while it has an open game."""
    tx.execute(_PAUSE, {"player": player_id})


def end_pauses(tx: Connection, room: Room) -> None:
    """End the pause of every member of a room, so that they all take part in its new game."""
    conditions = members.c.room_id == room.id, members.c.active_at == _PAUSED
    tx.execute(update(members).where(*conditions).values(active_at=None))


def leave(tx: Connection, player: Player, now: datetime) -> Room | None:
    """Remove the player from their friends' room. Return that room, or None if they were not in one."""
    _lock_player(tx, player.id)
    current_room = joined_room(tx, player.id)
    if current_room is not None:
        _remove_member(tx, player.id, now)
        _delete_if_unused(tx, current_room)
    return current_room


def owned_room(tx: Connection, player_id: int) -> tuple[Room, list[Member]] | None:
    """Return the friends' room that a player owns, and its other members. The longest-standing member is the owner."""
    room = joined_room(tx, player_id)
    room_members = [] if room is None else current_members(tx, room.id)
    return (room, room_members[1:]) if room is not None and room_members[0].player_id == player_id else None


def remove_member(tx: Connection, player_id: int, now: datetime) -> None:
    """Remove a player from their friends' room. Call `change_code` too, or they can rejoin."""
    _lock_player(tx, player_id)
    _remove_member(tx, player_id, now)


def set_auto_start_size(tx: Connection, room: Room, friends: int | None) -> None:
    """Set the number of members at which a game starts automatically; None turns that off."""
    tx.execute(update(rooms).where(rooms.c.id == room.id).values(awaits=friends))


def change_code(tx: Connection, room: Room, rng: RandomSource) -> str:
    """Give a friends' room a new code, which invalidates the old one."""
    for _ in range(_MAX_CODE_ATTEMPTS):
        code = _draw_code(rng)
        if tx.execute(_SELECT_FRIEND_ROOMS.where(rooms.c.code == code)).first() is None:
            tx.execute(update(rooms).where(rooms.c.id == room.id).values(code=code, title=code))
            changes.note(tx, changes.room(room.id))
            return code
    raise TryAgain("cannot generate an unused room code")


def _draw_code(rng: RandomSource) -> str:
    """Generate a room code with both letters and digits, because all letters or all digits could look like a guess."""
    while True:
        code = "".join(rng.sample(CODE_ALPHABET, CODE_LENGTH))
        if not (code.isalpha() or code.isdigit()):
            return code


def _delete_if_unused(tx: Connection, room: Room) -> None:
    """Delete a friends' room that has no members and no games."""
    # A joining player locks this row, so wait for them: the check below must see their membership.
    tx.execute(select(rooms.c.id).where(rooms.c.id == room.id).with_for_update())
    is_used = or_(
        exists().where(members.c.room_id == room.id, _IS_CURRENT_MEMBER),
        exists().where(games.c.room_id == room.id),
    )
    if not tx.execute(select(is_used)).scalar_one():
        tx.execute(delete(members).where(members.c.room_id == room.id))
        tx.execute(delete(rooms).where(rooms.c.id == room.id))


def joined_room(tx: Connection, player_id: int) -> Room | None:
    """Return the friends' room that a player is in."""
    row = tx.execute(_SELECT_JOINED_ROOM, {"player": player_id}).one_or_none()
    return None if row is None else as_room(row)


def joined_room_ids(tx: Connection, player_ids: Collection[int]) -> dict[int, int]:
    """Return the id of the friends' room that each of these players is in, if any, in at most one statement."""
    rows = tx.execute(_SELECT_JOINED_ROOM_IDS, {"players": player_ids}) if player_ids else ()
    return {row.player_id: row.room_id for row in rows}


def membership(tx: Connection, player_id: int) -> RoomMembership | None:
    """Return the friends' room that a player is in, with the facts that decide whether it is dormant."""
    return together(_memberships, tx, player_id)


def _memberships(tx: Connection, player_ids: list[int]) -> list[RoomMembership | None]:
    found = {}
    for row in fetch(tx, _SELECT_MEMBERSHIPS, {"players": set(player_ids)}):
        used_at = max(at for at in (row.joined_at, row.active_at, row.played_at) if at is not None)
        found[row.player_id] = RoomMembership(
            as_room(row), row.playing, used_at, paused=row.active_at == _PAUSED
        )
    return [found.get(id) for id in player_ids]


def active_room(tx: Connection, player_id: int, now: datetime) -> Room | None:
    """Return the friends' room that a player is in, unless it is dormant for them."""
    current_membership = membership(tx, player_id)
    return (
        None if current_membership is None or current_membership.is_dormant(now) else current_membership.room
    )


def unpaused_room_id(player_id: ColumnElement[int]) -> ColumnElement[int]:
    """Return SQL for the id of the friends' room that a player is in. It is null if they have paused that room."""
    is_unpaused = members.c.active_at.is_distinct_from(_PAUSED)
    query = select(members.c.room_id).where(members.c.player_id == player_id, _IS_CURRENT_MEMBER, is_unpaused)
    return query.scalar_subquery()


def current_members(tx: Connection, room_id: int) -> list[Member]:
    """Return the members of a friends' room, in the order in which they joined."""
    return members_by_room(tx, [room_id]).get(room_id, [])


def members_by_room(tx: Connection, room_ids: Collection[int]) -> dict[int, list[Member]]:
    """Return the current members by room id, in at most one statement. Empty rooms are omitted."""
    room_members: dict[int, list[Member]] = {}
    for row in fetch(tx, _SELECT_CURRENT_MEMBERS, {"rooms": room_ids}) if room_ids else ():
        room_members.setdefault(row.room_id, []).append(
            Member(row.id, full_name(row.first_name, row.last_name))
        )
    return room_members


def member_chat_ids(tx: Connection, room_id: int) -> list[int]:
    """Return the members' private chat ids, which equal their player ids."""
    return [member.player_id for member in current_members(tx, room_id)]


_IS_CURRENT_MEMBER = members.c.left_at.is_(None)
_SELECT_CURRENT_MEMBERS = (
    select(members.c.room_id, players.c.id, players.c.first_name, players.c.last_name)
    .join(players, players.c.id == members.c.player_id)
    .where(in_list(members.c.room_id, "rooms"), _IS_CURRENT_MEMBER)
    .order_by(members.c.joined_at, players.c.id)
)
_SELECT_FRIEND_ROOMS: AnySelect = select(*COLUMNS).where(rooms.c.kind == RoomKind.LINK)
_SELECT_JOINED_ROOMS = _SELECT_FRIEND_ROOMS.join(members, members.c.room_id == rooms.c.id).where(
    _IS_CURRENT_MEMBER
)
_SELECT_JOINED_ROOM = _SELECT_JOINED_ROOMS.where(members.c.player_id == bindparam("player"))
_SELECT_JOINED_ROOM_IDS = select(members.c.player_id, members.c.room_id).where(
    in_list(members.c.player_id, "players"), _IS_CURRENT_MEMBER
)
_SELECT_MEMBERSHIPS = _SELECT_JOINED_ROOMS.where(in_list(members.c.player_id, "players")).add_columns(
    members.c.player_id,
    members.c.joined_at,
    members.c.active_at,
    exists().where(games.c.room_id == rooms.c.id, games.c.state == IS_OPEN).label("playing"),
    select(finishes.c.closed_at)
    .join(games, games.c.id == finishes.c.game_id)
    .where(games.c.room_id == rooms.c.id, finishes.c.player_id == members.c.player_id)
    .order_by(games.c.id.desc())
    .limit(1)
    .label("played_at"),
)


def _room_by_code_query(code: str) -> AnySelect:
    """Build a query that selects the room with this code and locks it against deletion."""
    return _SELECT_FRIEND_ROOMS.where(rooms.c.code == code).with_for_update(read=True, key_share=True)


def _lock_player(tx: Connection, player_id: int) -> None:
    """Lock the player's row, so that two joins from different processes are serialized."""
    tx.execute(select(players.c.id).where(players.c.id == player_id).with_for_update(key_share=True))


def _create_room(tx: Connection, now: datetime, rng: RandomSource) -> Room:
    for _ in range(_MAX_CODE_ATTEMPTS):
        code = _draw_code(rng)
        # The title must not be a person's name, which would remain after their data is deleted.
        values = {"kind": RoomKind.LINK, "title": code, "code": code, "created_at": now}
        id = tx.execute(_insert_room(tx.dialect.name), values).scalar_one_or_none()
        if id is not None:
            return Room(id, RoomKind.LINK, None, 0, code, code)
    raise TryAgain("cannot generate an unused room code")


def _add_member(tx: Connection, room: Room, player_id: int, now: datetime) -> None:
    values = {"room_id": room.id, "player_id": player_id, "joined_at": now}
    tx.execute(_upsert_member(tx.dialect.name), values)
    changes.note(tx, changes.player(player_id), changes.room(room.id))


def _remove_member(tx: Connection, player_id: int, now: datetime) -> None:
    conditions = members.c.player_id == player_id, _IS_CURRENT_MEMBER
    left_rooms = tx.execute(
        update(members).where(*conditions).values(left_at=now).returning(members.c.room_id)
    )
    changes.note(tx, changes.player(player_id), *map(changes.room, left_rooms.scalars()))


@cache
def _insert_room(dialect: str) -> Any:
    """Build a statement that inserts a room and returns its id. It returns no row if the code is already in use."""
    return upsert(dialect, rooms).on_conflict_do_nothing(index_elements=["code"]).returning(rooms.c.id)


@cache
def _upsert_member(dialect: str) -> Any:
    """Build a statement that adds a member to a room, or reactivates their earlier membership."""
    statement = upsert(dialect, members)
    rejoin_values = {"joined_at": statement.excluded.joined_at, "left_at": null(), "active_at": null()}
    return statement.on_conflict_do_update(index_elements=["room_id", "player_id"], set_=rejoin_values)


_PAUSE = (
    update(members)
    .where(members.c.player_id == bindparam("player"), _IS_CURRENT_MEMBER)
    .values(active_at=_PAUSED)
)
