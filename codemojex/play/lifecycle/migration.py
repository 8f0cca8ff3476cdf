"""Move a group's data to its new chat id when it becomes a supergroup.

Telegram reports it in up to three ways, in any order and more than once. Everything moves in one transaction, and an
open game continues. Guesses keep their original chat, because message ids restart in the new one and could collide.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime
from functools import cache
from typing import Any

from sqlalchemy import Connection, Table, bindparam, delete, func, select, update

from codemojex.play.lifecycle import settlement
from codemojex.play.outbox import cards as cards_
from codemojex.play.outbox.cards import CardKind
from codemojex.play.outbox.outbox import PENDING, Mint, NoticeRef
from codemojex.play.rooms import rooms as rooms_
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import ChatRef, Room, as_room
from codemojex.store.predicates import IS_OPEN, is_still_open
from codemojex.store.schema import (
    cards,
    chats,
    contest_wins,
    contestants,
    contests,
    entrants,
    games,
    notices,
    points,
    rooms,
    schedules,
    seasons,
    sightings,
    sums,
    told_once,
)
from codemojex.store.statements import upsert

_SUPERGROUP = "supergroup"


@dataclass(frozen=True, slots=True)
class MovedChat:
    """The result of a chat migration that moved at least one row.

    Attributes:
        notices: the notices that are now pending under the new id.
    """

    notices: list[NoticeRef] = field(default_factory=list)


def move_chat(
    tx: Connection, old_id: int, new_id: int, now: datetime, mint: Mint, tz: str
) -> MovedChat | None:
    """Move all data from the chat id ``old_id`` to ``new_id``.

    If both chats have an open game, the old chat's game continues and the other is settled.

    Args:
        tz: DAILY_TZ, which determines the season of a settled game.

    Returns:
        None if there was nothing to move, because the chat is unknown or was already migrated.
    """
    if old_id == new_id:
        return None
    old_rooms = _lock_rooms(tx, old_id)
    move_results = [_move_settings(tx, old_id, new_id)]
    refs: list[NoticeRef] = []
    for old_room in old_rooms:
        new_room = rooms_.enter(tx, ChatRef(new_id, _SUPERGROUP, old_room.title, old_room.thread_id), now)
        conflict = _conflicting_game(tx, old_room, new_room)
        settled_game = conflict and settlement.settle(tx, conflict, now, mint, EndReason.MOVED, tz=tz)
        refs += settled_game.notices if settled_game else []
        _merge_rooms(tx, new_room, old_room)
    move_results += [_move_scope(tx, table, old_id, new_id) for table in (seasons, points, sums)]
    move_results += [_move_missing_rows(tx, table, old_id, new_id) for table in (told_once, sightings)]
    merged_post_ids = _merge_posts(tx, old_id, new_id)
    refs += _move_notices(tx, old_id, new_id)
    card_ids = merged_post_ids + _move_cards(tx, old_id, new_id)
    refs += [ref for card in card_ids if (ref := cards_.refresh(tx, mint, now, card)) is not None]
    return MovedChat(refs) if old_rooms or refs or any(move_results) else None


def _lock_rooms(tx: Connection, chat_id: int) -> list[Room]:
    """Lock and return a chat's rooms. This waits for every transaction that has entered one of them."""
    query = select(*rooms_.COLUMNS).where(rooms.c.chat_id == chat_id).order_by(rooms.c.id)
    return [as_room(row) for row in tx.execute(query.with_for_update())]


def _conflicting_game(tx: Connection, old_room: Room, new_room: Room) -> int | None:
    """Return the id of the open game in ``new_room`` if both rooms have an open game, or else None."""
    conditions = games.c.room_id.in_([old_room.id, new_room.id]), games.c.state == IS_OPEN
    rows = tx.execute(select(games.c.room_id, games.c.id).where(*conditions))
    game_by_room = {row.room_id: row.id for row in rows}
    return game_by_room[new_room.id] if len(game_by_room) > 1 else None


def _merge_rooms(tx: Connection, new_room: Room, old_room: Room) -> None:
    """Merge ``new_room`` into ``old_room``. The old room is kept and receives the new chat id."""
    tx.execute(update(games).where(games.c.room_id == new_room.id).values(room_id=old_room.id))
    for table in (contests, contestants, contest_wins):
        _move_missing_rows(tx, table, new_room.id, old_room.id, "room_id")
    tx.execute(delete(schedules).where(schedules.c.room_id == new_room.id))
    tx.execute(delete(rooms).where(rooms.c.id == new_room.id))
    tx.execute(update(rooms).where(rooms.c.id == old_room.id).values(chat_id=new_room.chat_id))


def _move_settings(tx: Connection, old_id: int, new_id: int) -> bool:
    """Copy the old chat's settings to the new one, and return False if there was nothing to copy.

    The old chat's settings take precedence, because the new chat has at most an inferred language. The old row
    is kept and points to the new id, to redirect messages that were sent before the migration but arrive after it.
    """
    # The destination must not redirect elsewhere, or a move back would create a cycle.
    tx.execute(update(chats).where(chats.c.id == new_id).values(moved_to=None))
    row = tx.execute(select(chats).where(chats.c.id == old_id)).one_or_none()
    if row is None or row.moved_to == new_id:
        return False
    cleared_values = dict.fromkeys(("unreachable_at", "moved_to", "instance"))
    values = {**row._mapping, **cleared_values, "id": new_id, "kind": _SUPERGROUP}
    tx.execute(_upsert_settings(tx.dialect.name), values)
    tx.execute(update(chats).where(chats.c.id == old_id).values(moved_to=new_id))
    return True


def _move_scope(tx: Connection, table: Table, old_id: int, new_id: int) -> bool:
    tx.execute(_merge_sums(tx.dialect.name, table), {"old": old_id, "new": new_id})
    return tx.execute(delete(table).where(table.c.scope == old_id)).rowcount > 0


def _move_missing_rows(tx: Connection, table: Table, old_id: int, new_id: int, key: str = "chat_id") -> bool:
    """Move the rows whose ``key`` is ``old_id``. Where ``new_id`` has the same row, that one is kept."""
    tx.execute(_copy_missing_rows(tx.dialect.name, table, key), {"old": old_id, "new": new_id})
    return tx.execute(delete(table).where(table.c[key] == old_id)).rowcount > 0


def _merge_posts(tx: Connection, old_id: int, new_id: int) -> list[int]:
    """Where both chats have a post about the same daily, keep the new chat's. Return the ids of those posts."""
    old, new = cards.alias(), cards.alias()
    query = select(old.c.id, new.c.id).where(
        old.c.kind == CardKind.POST,
        old.c.chat_id == old_id,
        new.c.chat_id == new_id,
        *(old.c[name] == new.c[name] for name in ("kind", "thread_id", "game_id")),
    )
    pairs = tx.execute(query).all()
    for old_post_id, new_post_id in pairs:
        _move_missing_rows(tx, entrants, old_post_id, new_post_id, "card_id")
        tx.execute(delete(notices).where(notices.c.card_id == old_post_id))
        tx.execute(delete(cards).where(cards.c.id == old_post_id))
    return [new_post_id for _, new_post_id in pairs]


def _move_notices(tx: Connection, old_id: int, new_id: int) -> list[NoticeRef]:
    """Redirect pending notices to the new id. They lose ``reply_to``, because that message is not in the new chat."""
    conditions = notices.c.chat_id == old_id, PENDING
    statement = (
        update(notices).where(*conditions).values(chat_id=new_id, reply_to=None).returning(notices.c.id)
    )
    return [NoticeRef(id, new_id) for id in sorted(tx.execute(statement).scalars())]


def _move_cards(tx: Connection, old_id: int, new_id: int) -> list[int]:
    """Move the cards and clear their message ids. Return the ids of the open games' cards, which must be resent."""
    # Listing the kinds lets the database use the index that starts with that column.
    conditions = cards.c.kind.in_([CardKind.BOARD, CardKind.POST]), cards.c.chat_id == old_id
    statement = update(cards).where(*conditions).values(chat_id=new_id, message_id=None, shown_at=None)
    ids = list(tx.execute(statement.returning(cards.c.id)).scalars())
    query = select(cards.c.id).join(games, games.c.id == cards.c.game_id)
    open_cards = tx.execute(query.where(cards.c.id.in_(ids), is_still_open()).order_by(cards.c.id))
    return list(open_cards.scalars())


@cache
def _upsert_settings(dialect: str) -> Any:
    statement = upsert(dialect, chats)
    names = ("locale", "mode", "sees_all", "settings")
    merged_values = {name: func.coalesce(statement.excluded[name], chats.c[name]) for name in names}
    return statement.on_conflict_do_update(index_elements=["id"], set_=merged_values)


@cache
def _merge_sums(dialect: str, table: Table) -> Any:
    names = [name for name in ("games", "wins", "points") if name in table.c]
    statement = _copy_rows(dialect, table, "scope")
    totals = {name: table.c[name] + statement.excluded[name] for name in names}
    return statement.on_conflict_do_update(index_elements=list(table.primary_key.columns), set_=totals)


@cache
def _copy_missing_rows(dialect: str, table: Table, key: str) -> Any:
    return _copy_rows(dialect, table, key).on_conflict_do_nothing()


def _copy_rows(dialect: str, table: Table, key: str) -> Any:
    """Build an INSERT that copies the rows whose ``key`` column equals ``:old``, with that column set to ``:new``."""
    other_columns = [column for column in table.c if column.name != key]
    new_key = bindparam("new", type_=table.c[key].type)
    rows = (
        select(new_key, *other_columns)
        .where(table.c[key] == bindparam("old"))
        .order_by(*table.primary_key.columns)
    )
    return upsert(dialect, table).from_select([key, *(column.name for column in other_columns)], rows)
