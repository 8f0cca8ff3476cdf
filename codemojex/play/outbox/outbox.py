"""Store outgoing notices in the database, and track each one until it is delivered or dropped.

The row is the source of truth; a job in the notify queue only wakes a sender. A notice is pending until ``sent_at`` or
``failure`` is set. ``sends`` is incremented before sending, so a crash leaves a record. Updates are conditional on the
state that was read, so several senders can run at once.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cache
from operator import attrgetter
from typing import Any, NamedTuple

from sqlalchemy import (
    ColumnElement,
    Connection,
    bindparam,
    case,
    delete,
    func,
    literal_column,
    select,
    update,
)

from codemojex.play.outbox import kinds
from codemojex.play.outbox.kinds import Trait
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.priority import Priority
from codemojex.store.locks import lock_guess_ids
from codemojex.store.predicates import unindexed
from codemojex.store.schema import AnyRow, JobId, TelegramId, UtcDateTime, broadcasts, guesses, notices
from codemojex.store.statements import chunks, in_list, rows_from_json, upsert_rows

# Takes a namespace such as "JOB", and returns an id that sorts after all earlier ids from this process.
Mint = Callable[[str], str]

MAX_SENDS = 2
"""The maximum number of times a notice is sent. It is resent only if the first send may have been lost."""
NEVER_RESENT_KINDS = kinds.names_with_trait(Trait.SENT_ONCE)
ANSWER_LOST = "answer lost"
MAX_PENDING_BULK = 100
"""The maximum number of pending notices of bulk priority.

More are written only as these are sent, so that none is out of date by the time it is sent.
"""

PENDING = notices.c.sent_at.is_(None) & notices.c.failure.is_(None)
# For notices that are selected by id. With `PENDING`, PostgreSQL may read the index of all pending notices instead.
_STILL_PENDING = notices.c.sent_at.is_(None) & unindexed(notices.c.failure).is_(None)
SENDABLE = PENDING & (notices.c.unreadable_by == literal_column("0"))
"""Matches pending notices that no sender has failed to render."""
DROPPED = notices.c.sent_at.is_(None) & notices.c.failure.is_not(None)
EXHAUSTED = (notices.c.sends >= MAX_SENDS) | ((notices.c.sends > 0) & notices.c.kind.in_(NEVER_RESENT_KINDS))
CLAIMED = (notices.c.sends == bindparam("attempt")) & (notices.c.sending_at == bindparam("claimed_at"))
"""Matches notices that a given claim still holds. Ending a claim in any way clears ``sending_at``."""


@dataclass(frozen=True, slots=True)
class NoticeRef:
    """A reference to a stored notice, with the chat id that is needed to wake a notifier."""

    id: str
    chat_id: int
    priority: Priority = Priority.REPLY


class Notice(NamedTuple):
    """A row of the `notices` table.

    Attributes:
        sends: the number of earlier send attempts that may have arrived.
        sending_at: when the current claim was made; None if there is none.
        card_id: the card to send or edit, if the kind is ``card``.
    """

    id: str
    chat_id: int
    thread_id: int
    kind: str
    data: dict[str, Any]
    created_at: datetime
    player_id: int | None = None
    game_id: int | None = None
    guess_id: str | None = None
    reply_to: int | None = None
    sends: int = 0
    sending_at: datetime | None = None
    sent_at: datetime | None = None
    message_id: int | None = None
    failure: str | None = None
    failed_at: datetime | None = None
    card_id: int | None = None
    priority: int = Priority.REPLY

    @property
    def exhausted(self) -> bool:
        """Whether the notice has used up its send attempts."""
        return self.sends >= (1 if self.kind in NEVER_RESENT_KINDS else MAX_SENDS)


def write(
    tx: Connection,
    mint: Mint,
    now: datetime,
    chat_id: int,
    kind: str,
    data: Mapping[str, Any],
    *,
    thread_id: int = 0,
    player_id: int | None = None,
    game_id: int | None = None,
    reply_to: int | None = None,
) -> NoticeRef:
    """Store one notice without checking its kind or data. This can imitate a notice written by another release."""
    draft = NewNotice(chat_id, kind, data, thread_id, player_id, game_id, None, reply_to)
    return write_many(tx, mint, now, [draft])[0]


def write_many(tx: Connection, mint: Mint, now: datetime, drafts: Sequence[NewNotice]) -> list[NoticeRef]:
    """Store notices. Within a chat, they are delivered in the order given.

    Returns:
        The notices that were written and must be sent. A notice is skipped if its guess already has one.
    """
    rows = [_notice_row(draft, mint("JOB"), now) for draft in drafts]
    if not rows:
        return []
    written_ids = set(
        tx.execute(_insert_notices(tx.dialect.name), {"notices": rows, "now": now}).scalars().all()
    )
    if delivered_ids := [row["id"] for row in rows if row["sent_at"] and row["guess_id"]]:
        tx.execute(_update_guesses_delivered(tx.dialect.name), {"ids": delivered_ids, "now": now})
    return [
        NoticeRef(row["id"], row["chat_id"], Priority(row["priority"]))
        for row in rows
        if row["id"] in written_ids and row["sent_at"] is None
    ]


def dump_data(data: Mapping[str, Any]) -> str:
    """Serialize a notice's data for storage."""
    return _ENCODER.encode(data)


_ENCODER = json.JSONEncoder(ensure_ascii=False)  # `json.dumps` would create one for each call


def pending_notices(
    tx: Connection, chat_id: int, limit: int, *conditions: ColumnElement[bool]
) -> list[Notice]:
    """Return up to ``limit`` pending notices of a chat that match the conditions, oldest first."""
    query = select(notices).where(notices.c.chat_id == chat_id, SENDABLE, *conditions).order_by(notices.c.id)
    return [as_notice(row) for row in tx.execute(query.limit(limit))]


_ANY_SENDABLE = select(notices.c.chat_id).where(SENDABLE).order_by(notices.c.chat_id).limit(1)


def pending_chats(
    tx: Connection, limit: int, after: int | None = None, since: datetime | None = None
) -> dict[int, Priority]:
    """Return up to ``limit`` chats with pending notices, ordered by id, each with its most urgent priority.

    Args:
        after: skip chats up to this id.
        since: include only notices that have been pending since this time or earlier.
    """
    if tx.execute(_ANY_SENDABLE).first() is None:
        return {}  # the usual case, in which building the query below would be most of the cost
    chat = notices.c.chat_id
    query = (
        select(chat, func.min(notices.c.priority)).where(SENDABLE).group_by(chat).order_by(chat).limit(limit)
    )
    if after is not None:
        query = query.where(notices.c.chat_id > after)
    if since is not None:
        query = query.where(notices.c.created_at <= since)
    return {chat_id: Priority(priority) for chat_id, priority in tx.execute(query)}


def bulk_capacity(tx: Connection) -> int:
    """Return how many more bulk notices may be written now."""
    pending = (
        select(notices.c.id).where(SENDABLE, notices.c.priority == Priority.BULK).limit(MAX_PENDING_BULK)
    )
    return MAX_PENDING_BULK - tx.execute(select(func.count()).select_from(pending.subquery())).scalar_one()


def has_unconfirmed_sends(tx: Connection) -> bool:
    """Return whether any pending notice was sent before and may have arrived."""
    return (
        tx.execute(select(notices.c.id).where(SENDABLE, notices.c.sends > 0).limit(1))
    ).first() is not None


@cache
def _insert_notices(dialect: str) -> Any:
    row = rows_from_json(dialect, "notices", **{name: notices.c[name].type for name in _INSERTED_COLUMNS})
    row["created_at"] = bindparam("now", type_=UtcDateTime)
    statement = upsert_rows(dialect, notices, row)
    return statement.on_conflict_do_nothing(index_elements=["guess_id"]).returning(notices.c.id)


_INSERTED_COLUMNS = (
    "id",
    "chat_id",
    "thread_id",
    "kind",
    "player_id",
    "game_id",
    "guess_id",
    "reply_to",
    "data",
    "priority",
    "broadcast_id",
    "sent_at",
)


def _notice_row(draft: NewNotice, id: str, now: datetime) -> dict[str, Any]:
    return {
        "id": id,
        "chat_id": draft.chat_id,
        "thread_id": draft.thread_id,
        "kind": draft.kind,
        "player_id": draft.player_id,
        "game_id": draft.game_id,
        "guess_id": draft.guess_id,
        "reply_to": draft.reply_to,
        "data": dump_data({} if draft.in_app else draft.data),
        "priority": draft.priority.value,
        "broadcast_id": draft.broadcast_id,
        "sent_at": now if draft.in_app else None,
    }


def as_notice(row: AnyRow) -> Notice:
    """Convert a row of `notices` to a `Notice`."""
    id, chat_id, thread_id, kind, data, *other_fields = _notice_fields(row)
    return Notice(id, chat_id, thread_id, kind, json.loads(data), *other_fields)


_notice_fields = attrgetter(*Notice._fields)


# A notice with no player or game may contain a name, but a privacy deletion cannot find it. Its data is therefore
# erased once it is sent or dropped.
_RETAINED_DATA = case(
    (notices.c.player_id.is_(None) & notices.c.game_id.is_(None), literal_column("'{}'")),
    else_=notices.c.data,
)


def claim(tx: Connection, snapshots: Iterable[Notice], now: datetime) -> list[Notice]:
    """Claim notices for one send attempt by incrementing ``sends``, skipping any that changed since they were read.

    Returns:
        The claimed notices with their new values, in the order given. The others were claimed, sent or dropped by
        another process and must not be sent.
    """
    snapshots = list(snapshots)
    claimed_ids: set[str] = set()
    for sends in sorted({notice.sends for notice in snapshots}):
        for chunk in chunks(sorted(notice.id for notice in snapshots if notice.sends == sends)):
            params = {"ids": chunk, "seen": sends, "next": sends + 1, "now": now}
            result = tx.execute(_update_claimed(tx.dialect.name), params)
            claimed_ids.update(result.scalars().all())
    return [
        notice._replace(sends=notice.sends + 1, sending_at=now)
        for notice in snapshots
        if notice.id in claimed_ids
    ]


def mark_delivered(
    tx: Connection, ids: Sequence[str], message_id: int | None, now: datetime, failure: str | None = None
) -> None:
    """Call `mark_all_delivered` for the notices that were sent in one message."""
    mark_all_delivered(tx, dict.fromkeys(ids, message_id), now, failure)


def mark_all_delivered(
    tx: Connection, message_ids: Mapping[str, int | None], now: datetime, failure: str | None = None
) -> set[str]:
    """Mark notices and their guesses as delivered, and return the ids of the notices that were not marked before.

    Args:
        message_ids: the id of each notice's message, or None if Telegram's response does not name it.
        failure: a problem to record even though the notices count as delivered, such as `ANSWER_LOST`.
    """
    marked_ids: set[str] = set()
    for ids in chunks(sorted(message_ids)):
        rows = [{"notice": id, "message": message_ids[id]} for id in ids]
        params = {"deliveries": rows, "now": now, "problem": failure}
        marked_ids.update(tx.scalars(_update_notices_delivered(tx.dialect.name), params).all())
        tx.execute(_update_guesses_delivered(tx.dialect.name), {"ids": ids, "now": now})
    return marked_ids


def release(tx: Connection, ids: Sequence[str], attempt: int, claimed_at: datetime, sends: int) -> None:
    """End a claim, so that its notices are pending again. Notices that are not under this claim stay unchanged.

    Args:
        attempt, claimed_at: identify the claim. The attempt number alone is not unique, because releasing a claim can
            decrement it.
        sends: the number of send attempts that may have reached the chat.
    """
    tx.execute(_RELEASE, {"ids": ids, "attempt": attempt, "claimed_at": claimed_at, "arrived": sends})


def lock(tx: Connection, ids: Sequence[str]) -> None:
    """Wait for any transaction that is still committing a change to these notices, and lock them.

    A conditional update would not wait: PostgreSQL skips a row whose last committed version does not match.
    """
    tx.execute(_LOCK_NOTICES, {"ids": ids})


def drop(tx: Connection, ids: Sequence[str], failure: str, now: datetime, *, refused: bool = False) -> None:
    """Drop notices that can never be delivered. Their guesses are marked as dropped, not as delivered.

    Args:
        refused: Telegram has just refused them, so this attempt did not arrive and is not counted.
    """
    for chunk in chunks(ids):
        _drop(tx, notices.c.id.in_(chunk) & _STILL_PENDING, failure, now, refused=refused)


def withdraw(tx: Connection, id: str) -> None:
    """Delete a pending notice that reports no guess and is no longer wanted. Unlike a dropped one, it is no failure."""
    tx.execute(delete(notices).where(notices.c.id == id, _STILL_PENDING))


def message_id_of(tx: Connection, id: str) -> int | None:
    """Return the id of the message that delivered a notice; None if there is none, or its id is unknown."""
    message_id: int | None = tx.scalar(select(notices.c.message_id).where(notices.c.id == id))
    return message_id


def drop_chat(
    tx: Connection, chat_id: int, failure: str, now: datetime, written_by: datetime | None = None
) -> int:
    """Drop the pending notices of an unreachable chat, and return how many there were.

    Args:
        written_by: keep notices that were written after this time. None drops them all.
    """
    in_chat = PENDING & (notices.c.chat_id == chat_id)
    if written_by is not None:
        in_chat &= notices.c.created_at <= written_by
    return _drop(tx, in_chat, failure, now)


def retry(tx: Connection, ids: Sequence[str]) -> None:
    """Make dropped notices and their guesses pending again.

    Use `card_delivery.retry` for card notices. The count of earlier sends is preserved.
    """
    for chunk in chunks(sorted(ids)):
        conditions = _with_lock_order(tx.dialect.name, _HAS_LISTED_ID, notices.c.id, *_LOCK_ORDER), DROPPED
        statement = update(notices).where(*conditions).values(failure=None, failed_at=None)
        linked_ids = tx.execute(statement.returning(notices.c.guess_id), {"ids": chunk}).scalars()
        guess_ids = sorted(id for id in linked_ids if id is not None)
        lock_guess_ids(tx, guess_ids)
        tx.execute(update(guesses).where(guesses.c.id.in_(guess_ids)).values(dropped_at=None))


def _drop(
    tx: Connection, condition: ColumnElement[bool], failure: str, now: datetime, *, refused: bool = False
) -> int:
    """Drop the notices that match a condition, which must select only pending ones, and return how many there were.

    Their guesses are marked as dropped too, or the sweep would scan them forever.
    """
    values: dict[str, Any] = {
        "failure": failure,
        "failed_at": now,
        "sending_at": None,
        "data": _RETAINED_DATA,
    }
    if refused:
        values["sends"] = notices.c.sends - 1
    statement = update(notices).where(condition).values(values)
    rows = tx.execute(statement.returning(notices.c.guess_id, notices.c.broadcast_id)).all()
    for chunk in chunks(sorted(row.guess_id for row in rows if row.guess_id is not None)):
        lock_guess_ids(tx, chunk)
        tx.execute(_MARK_GUESSES_DROPPED, {"ids": chunk, "now": now})
    # Count a broadcast's failures now, because retention later deletes the dropped notices.
    for id, count in Counter(row.broadcast_id for row in rows if row.broadcast_id is not None).items():
        tx.execute(_ADD_FAILURES, {"broadcast": id, "failures": count})
    return len(rows)


def _with_lock_order(
    dialect: str, condition: ColumnElement[bool], id: ColumnElement[str], *order: ColumnElement[Any]
) -> ColumnElement[bool]:
    """Build a condition for an update that makes PostgreSQL lock the rows in a fixed order, to avoid deadlocks."""
    if dialect == "sqlite":
        return condition
    locked_ids = select(id).where(condition).order_by(*order, id).with_for_update(key_share=True)
    return id.in_(locked_ids.correlate(None))


_HAS_LISTED_ID = in_list(notices.c.id, "ids")
_LOCK_ORDER = notices.c.chat_id, notices.c.card_id  # the order in which card refreshes lock notices


@cache
def _update_claimed(dialect: str) -> Any:
    return (
        update(notices)
        .where(
            _with_lock_order(dialect, _HAS_LISTED_ID, notices.c.id, *_LOCK_ORDER),
            notices.c.sends == bindparam("seen"),
            _STILL_PENDING,
        )
        .values(sends=bindparam("next"), sending_at=bindparam("now"))
        .returning(notices.c.id)
    )


@cache
def _update_guesses_delivered(dialect: str) -> Any:
    is_linked_guess = guesses.c.id.in_(select(notices.c.guess_id).where(_HAS_LISTED_ID))
    return (
        update(guesses)
        .where(_with_lock_order(dialect, is_linked_guess, guesses.c.id), guesses.c.told_at.is_(None))
        .values(told_at=bindparam("now"))
    )


_RELEASE = update(notices).where(_HAS_LISTED_ID, CLAIMED).values(sends=bindparam("arrived"), sending_at=None)
_LOCK_NOTICES = (
    select(notices.c.id)
    .where(_HAS_LISTED_ID)
    .order_by(*_LOCK_ORDER, notices.c.id)
    .with_for_update(key_share=True)
)

_ADD_FAILURES = (
    update(broadcasts)
    .where(broadcasts.c.id == bindparam("broadcast"))
    .values(failed=broadcasts.c.failed + bindparam("failures"))
)
_MARK_GUESSES_DROPPED = (
    update(guesses)
    .where(in_list(guesses.c.id, "ids"), guesses.c.told_at.is_(None))
    .values(dropped_at=bindparam("now"))
)


@cache
def _update_notices_delivered(dialect: str) -> Any:
    row = rows_from_json(dialect, "deliveries", notice=JobId, message=TelegramId())
    values = {"sent_at": bindparam("now"), "sending_at": None, "message_id": row["message"]}
    # The join uses a range of one id, because an equality would let PostgreSQL read all notices for a merge join.
    return (
        update(notices)
        .where(notices.c.id.between(row["notice"], row["notice"]), notices.c.sent_at.is_(None))
        .values(**values, failure=bindparam("problem"), data=_RETAINED_DATA)
        .returning(notices.c.id)
    )
