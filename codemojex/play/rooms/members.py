"""Link rooms: friends join by a code and each play in their own chat. A person is in one at a time."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from functools import cache
from typing import Any

from sqlalchemy import Connection, bindparam, delete, exists, null, or_, select, update

from codemojex.game.refusals import NoSuchRoom
from codemojex.game.secret import Dice
from codemojex.play.people.players import Player, full_name
from codemojex.play.rooms.rooms import COLUMNS, Room, RoomKind, as_room
from codemojex.store.engine import TryAgain
from codemojex.store.schema import AnySelect, games, members, players, rooms
from codemojex.store.statements import upsert

# Without what is taken for something else: 0 and O, 1, I and L.
ALPHABET = "23456789ABCDEFGHJKMNPQRSTUVWXYZ"
CODE_LENGTH = 6
_DRAWS = 5


@dataclass(frozen=True, slots=True)
class Member:
    """Somebody in a link room. The name is shown literally, so escape it."""

    player_id: int
    name: str


def open_link(tx: Connection, player: Player, now: datetime, dice: Dice) -> Room:
    """The link room ``player`` is in; a new one, which they join, when they are in none."""
    _lock(tx, player.id)
    present = joined(tx, player.id)
    if present is not None:
        return present
    room = _open(tx, now, dice)
    _enter(tx, room, player.id, now)
    return room


def join(tx: Connection, player: Player, code: str, now: datetime) -> Room:
    """Enter the room with ``code``, in whatever case it was typed, and leave the one before.

    Raises:
        NoSuchRoom: no room has this code; the person stays where they were.
    """
    row = tx.execute(_coming_in(code.strip().upper())).one_or_none()
    if row is None:
        raise NoSuchRoom(code)
    room = as_room(row)
    _lock(tx, player.id)
    present = joined(tx, player.id)
    if present is None or present.id != room.id:
        _go(tx, player.id, now)
        _enter(tx, room, player.id, now)
        if present is not None:
            _close_unused(tx, present)
    return room


def leave(tx: Connection, player: Player, now: datetime) -> Room | None:
    """Leave the link room ``player`` is in; that room, None when they were in none."""
    _lock(tx, player.id)
    present = joined(tx, player.id)
    if present is not None:
        _go(tx, player.id, now)
        _close_unused(tx, present)
    return present


def owned(tx: Connection, player_id: int) -> tuple[Room, list[Member]] | None:
    """The link room in which a person decides, and the others there: who has been in it the longest does."""
    room = joined(tx, player_id)
    here = [] if room is None else present(tx, room.id)
    return (room, here[1:]) if room is not None and here[0].player_id == player_id else None


def put_out(tx: Connection, player_id: int, now: datetime) -> None:
    """Have somebody leave the link room they are in; with `change_code`, or they come in again."""
    _lock(tx, player_id)
    _go(tx, player_id, now)


def wait_for(tx: Connection, room: Room, friends: int | None) -> None:
    """Have a game begin in a link room as soon as so many are there; None: only when somebody says so."""
    tx.execute(update(rooms).where(rooms.c.id == room.id).values(awaits=friends))


def change_code(tx: Connection, room: Room, dice: Dice) -> str:
    """A new code for a link room; nobody comes in by the one before."""
    for _ in range(_DRAWS):
        code = _draw(dice)
        if tx.execute(_LINK.where(rooms.c.code == code)).first() is None:
            tx.execute(update(rooms).where(rooms.c.id == room.id).values(code=code, title=code))
            return code
    raise TryAgain("every code that was drawn belongs to a room already")


def _draw(dice: Dice) -> str:
    """A code with letters and digits: typed without a command, either alone may be a guess."""
    while True:
        code = "".join(dice.sample(ALPHABET, CODE_LENGTH))
        if not (code.isalpha() or code.isdigit()):
            return code


def _close_unused(tx: Connection, room: Room) -> None:
    """Delete a link room that nobody is in and nobody has played in."""
    # Whoever is about to come in has the row, and is seen after that.
    tx.execute(select(rooms.c.id).where(rooms.c.id == room.id).with_for_update())
    used = or_(
        exists().where(members.c.room_id == room.id, _PRESENT), exists().where(games.c.room_id == room.id)
    )
    if not tx.execute(select(used)).scalar_one():
        tx.execute(delete(members).where(members.c.room_id == room.id))
        tx.execute(delete(rooms).where(rooms.c.id == room.id))


def joined(tx: Connection, player_id: int) -> Room | None:
    """The link room a person is in."""
    row = tx.execute(_JOINED, {"player": player_id}).one_or_none()
    return None if row is None else as_room(row)


def present(tx: Connection, room_id: int) -> list[Member]:
    """Who is in a link room, in the order in which they came."""
    query = (
        select(players.c.id, players.c.first_name, players.c.last_name)
        .join(members, members.c.player_id == players.c.id)
        .where(members.c.room_id == room_id, _PRESENT)
        .order_by(members.c.joined_at, players.c.id)
    )
    return [Member(row.id, full_name(row.first_name, row.last_name)) for row in tx.execute(query)]


def chats_of(tx: Connection, room_id: int) -> list[int]:
    """The private chats of those who are in a link room; Telegram gives each the id of its person."""
    return [member.player_id for member in present(tx, room_id)]


_PRESENT = members.c.left_at.is_(None)
_LINK: AnySelect = select(*COLUMNS).where(rooms.c.kind == RoomKind.LINK)
_JOINED = _LINK.join(members, members.c.room_id == rooms.c.id).where(
    members.c.player_id == bindparam("player"), _PRESENT
)


def _coming_in(code: str) -> AnySelect:
    """The room with a code, which stays for as long as the transaction does."""
    return _LINK.where(rooms.c.code == code).with_for_update(read=True, key_share=True)


def _lock(tx: Connection, player_id: int) -> None:
    """Hold the person's row: two joins of one person, in two processes, happen one after the other."""
    tx.execute(select(players.c.id).where(players.c.id == player_id).with_for_update(key_share=True))


def _open(tx: Connection, now: datetime, dice: Dice) -> Room:
    for _ in range(_DRAWS):
        code = _draw(dice)
        # The title is no person's name: it would outlive their wish to be forgotten.
        values = {"kind": RoomKind.LINK, "title": code, "code": code, "created_at": now}
        id = tx.execute(_found(tx.dialect.name), values).scalar_one_or_none()
        if id is not None:
            return Room(id, RoomKind.LINK, None, 0, code, code)
    raise TryAgain("every code that was drawn belongs to a room already")


def _enter(tx: Connection, room: Room, player_id: int, now: datetime) -> None:
    values = {"room_id": room.id, "player_id": player_id, "joined_at": now}
    tx.execute(_come(tx.dialect.name), values)


def _go(tx: Connection, player_id: int, now: datetime) -> None:
    here = members.c.player_id == player_id, _PRESENT
    tx.execute(update(members).where(*here).values(left_at=now))


@cache
def _found(dialect: str) -> Any:
    """A room with a code of its own; no row comes back where the code is taken."""
    return upsert(dialect, rooms).on_conflict_do_nothing(index_elements=["code"]).returning(rooms.c.id)


@cache
def _come(dialect: str) -> Any:
    """Come into a room, for the first time or again."""
    coming = upsert(dialect, members)
    again = {"joined_at": coming.excluded.joined_at, "left_at": null()}
    return coming.on_conflict_do_update(index_elements=["room_id", "player_id"], set_=again)
