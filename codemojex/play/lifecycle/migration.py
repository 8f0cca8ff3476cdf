"""Move a group's data to its new chat id when it becomes a supergroup.

Telegram reports this in up to three ways, in any order and more than once. Everything moves in one transaction, and an
open game continues. Guesses keep their original chat, because message ids restart in the new one and could collide.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime
from functools import cache
from typing import Any

from sqlalchemy import Connection, Table, bindparam, delete, exists, func, select, update

from codemojex.play.lifecycle import settlement
from codemojex.play.outbox import cards as cards_
from codemojex.play.outbox.outbox import WAITS, Mint, NoticeRef
from codemojex.play.rooms import rooms as rooms_
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import ChatRef, Room, as_room
from codemojex.store.predicates import IS_OPEN
from codemojex.store.schema import (
    cards,
    chats,
    games,
    notices,
    points,
    rooms,
    schedules,
    seasons,
    sums,
    told_once,
)
from codemojex.store.statements import upsert

_KIND = "supergroup"


@dataclass(frozen=True, slots=True)
class MovedChat:
    """The result of a migration that moved something.

    Attributes:
        notices: the notices that are now pending under the new id.
    """

    notices: list[NoticeRef] = field(default_factory=list)


def move_chat(
    tx: Connection, old: int, new: int, now: datetime, mint: Mint, tz: str = "UTC"
) -> MovedChat | None:
    """Move all data from the chat id ``old`` to ``new``.

    If both chats have an open game, the old chat's game continues and the other is settled.

    Args:
        tz: DAILY_TZ, which determines the season of a settled game.

    Returns:
        None if there was nothing to move, because the chat is unknown or was already migrated.
    """
    if old == new:
        return None
    places = _rooms(tx, old)
    moved = [_move_settings(tx, old, new)]
    told: list[NoticeRef] = []
    for place in places:
        there = rooms_.enter(tx, ChatRef(new, _KIND, place.title, place.thread_id), now)
        other = _in_the_way(tx, place, there)
        settled = other and settlement.settle(tx, other, now, mint, EndReason.MOVED, tz)
        told += settled.notices if settled else []
        _merge(tx, there, place)
    moved += [_move_scope(tx, table, old, new) for table in (seasons, points, sums)]
    moved.append(_move_told(tx, old, new))
    told += _move_notices(tx, old, new)
    shown = _move_cards(tx, old, new)
    told += [ref for card in shown if (ref := cards_.refresh(tx, mint, now, card)) is not None]
    return MovedChat(told) if places or told or any(moved) else None


def _rooms(tx: Connection, chat_id: int) -> list[Room]:
    """Lock and return a chat's rooms. This waits for every transaction that has entered one of them."""
    query = select(*rooms_.COLUMNS).where(rooms.c.chat_id == chat_id).order_by(rooms.c.id)
    return [as_room(row) for row in tx.execute(query.with_for_update())]


def _in_the_way(tx: Connection, place: Room, there: Room) -> int | None:
    """Return the id of the open game in ``there`` if ``place`` also has one."""
    both = games.c.room_id.in_([place.id, there.id]), games.c.state == IS_OPEN
    found = tx.execute(select(games.c.room_id, games.c.id).where(*both))
    open_ = {row.room_id: row.id for row in found}
    return open_[there.id] if len(open_) > 1 else None


def _merge(tx: Connection, there: Room, place: Room) -> None:
    """Merge the room ``there`` into ``place``, which takes over its chat id."""
    tx.execute(update(games).where(games.c.room_id == there.id).values(room_id=place.id))
    tx.execute(delete(schedules).where(schedules.c.room_id == there.id))
    tx.execute(delete(rooms).where(rooms.c.id == there.id))
    tx.execute(update(rooms).where(rooms.c.id == place.id).values(chat_id=there.chat_id))


def _move_settings(tx: Connection, old: int, new: int) -> bool:
    """Copy the old chat's settings to the new one, which has at most an inferred language, and return True if moved.

    The old row remains and points to the new id, for messages that were sent before the migration and arrive after it.
    """
    # The destination must not redirect elsewhere, or a move back would create a cycle.
    tx.execute(update(chats).where(chats.c.id == new).values(moved_to=None))
    row = tx.execute(select(chats).where(chats.c.id == old)).one_or_none()
    if row is None or row.moved_to == new:
        return False
    values = {**row._mapping, "id": new, "kind": _KIND, "unreachable_at": None, "moved_to": None}
    tx.execute(_take_settings(tx.dialect.name), values)
    tx.execute(update(chats).where(chats.c.id == old).values(moved_to=new))
    return True


def move_stranded_points(tx: Connection) -> None:
    """Move the points left under a group's old id by 0.1.0, which migrates a chat without them."""
    stranded = chats.c.moved_to.is_not(None), exists().where(points.c.scope == chats.c.id)
    query = select(chats.c.id, chats.c.moved_to).where(*stranded).with_for_update(skip_locked=True)
    for old, new in tx.execute(query).all():
        _move_scope(tx, points, old, new)


def _move_scope(tx: Connection, table: Table, old: int, new: int) -> bool:
    tx.execute(_take_sums(tx.dialect.name, table), {"old": old, "new": new})
    return tx.execute(delete(table).where(table.c.scope == old)).rowcount > 0


def _move_told(tx: Connection, old: int, new: int) -> bool:
    tx.execute(_take_told(tx.dialect.name), {"old": old, "new": new})
    return tx.execute(delete(told_once).where(told_once.c.chat_id == old)).rowcount > 0


def _move_notices(tx: Connection, old: int, new: int) -> list[NoticeRef]:
    """Redirect pending notices to the new id. They lose ``reply_to``, because that message is not in the new chat."""
    waits = notices.c.chat_id == old, WAITS
    moved = update(notices).where(*waits).values(chat_id=new, reply_to=None).returning(notices.c.id)
    return [NoticeRef(id, new) for id in sorted(tx.execute(moved).scalars())]


def _move_cards(tx: Connection, old: int, new: int) -> list[int]:
    """Move the cards and clear their message ids. Return the ids of those to send again, whose games are open."""
    moved = update(cards).where(cards.c.chat_id == old).values(chat_id=new, message_id=None, shown_at=None)
    ids = list(tx.execute(moved.returning(cards.c.id)).scalars())
    query = select(cards.c.id).join(games, games.c.id == cards.c.game_id)
    shown = tx.execute(query.where(cards.c.id.in_(ids), games.c.state == IS_OPEN).order_by(cards.c.id))
    return list(shown.scalars())


@cache
def _take_settings(dialect: str) -> Any:
    taken = upsert(dialect, chats)
    names = ("locale", "mode", "sees_all", "settings")
    chosen = {name: func.coalesce(taken.excluded[name], chats.c[name]) for name in names}
    return taken.on_conflict_do_update(index_elements=["id"], set_=chosen)


@cache
def _take_sums(dialect: str, table: Table) -> Any:
    names = [name for name in ("games", "wins", "points") if name in table.c]
    taken = _copied(dialect, table, "scope")
    summed = {name: table.c[name] + taken.excluded[name] for name in names}
    return taken.on_conflict_do_update(index_elements=list(table.primary_key.columns), set_=summed)


@cache
def _take_told(dialect: str) -> Any:
    return _copied(dialect, told_once, "chat_id").on_conflict_do_nothing()


def _copied(dialect: str, table: Table, key: str) -> Any:
    """Build an insert that copies the rows whose ``key`` is the parameter ``old`` to the parameter ``new``."""
    others = [column for column in table.c if column.name != key]
    moved = bindparam("new", type_=table.c[key].type)
    rows = select(moved, *others).where(table.c[key] == bindparam("old")).order_by(*table.primary_key.columns)
    return upsert(dialect, table).from_select([key, *(column.name for column in others)], rows)
