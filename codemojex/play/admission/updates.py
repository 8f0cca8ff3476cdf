"""Record each processed Telegram update in the transaction that handles it, so that duplicates are skipped."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import cache
from typing import Any

from sqlalchemy import Connection, bindparam, delete, select, update

from codemojex.store.engine import TryAgain
from codemojex.store.schema import UtcDateTime, poison, updates
from codemojex.store.statements import in_list, pair_in_list, rows_from_json, upsert_rows

_MAX_KIND_LENGTH = 64
_MAX_RAW_LENGTH = 100_000
_MAX_ERROR_LENGTH = 2_000


@dataclass(frozen=True, slots=True)
class UpdateKey:
    """Identifies an update by its id and, for a message, by its chat and message id.

    Attributes:
        kind: the type of the update, such as ``message``. It is untrusted text.
        chat_id, message_id: a message has both, because Telegram has been seen to deliver one message under two update
            ids. A tap in a private chat has only ``chat_id``.
        thread_id: the message's topic, or 0.
    """

    update_id: int
    kind: str
    chat_id: int | None = None
    message_id: int | None = None
    thread_id: int = 0

    @property
    def message(self) -> tuple[int, int] | None:
        """The chat and message id, if both are known."""
        if self.chat_id is None or self.message_id is None:
            return None
        return self.chat_id, self.message_id


@dataclass(slots=True)
class SeenUpdates:
    """The updates in a batch that were already processed."""

    update_ids: set[int] = field(default_factory=set)
    messages: set[tuple[int, int]] = field(default_factory=set)

    def has(self, key: UpdateKey) -> bool:
        """Return whether this update, or its message under another update id, was processed."""
        return key.update_id in self.update_ids or key.message in self.messages

    def add(self, key: UpdateKey) -> None:
        """Add an update that is being processed."""
        self.update_ids.add(key.update_id)
        if key.message is not None:
            self.messages.add(key.message)


def find_processed(tx: Connection, keys: Sequence[UpdateKey]) -> SeenUpdates:
    """Return which of ``keys`` were processed."""
    params = {
        "ids": [key.update_id for key in keys],
        "messages": [key.message for key in keys if key.message is not None],
    }
    seen_updates = SeenUpdates()
    for update_id, chat_id, message_id in tx.execute(_SELECT_PROCESSED_UPDATES, params):
        seen_updates.update_ids.add(update_id)
        seen_updates.messages.add((chat_id, message_id))
    return seen_updates


def record(tx: Connection, key: UpdateKey, outcome: str, now: datetime) -> None:
    """Record one update as processed; see `record_all`."""
    record_all(tx, [(key, outcome, None)], now)


def record_all(tx: Connection, keys: Sequence[tuple[UpdateKey, str, str | None]], now: datetime) -> None:
    """Record updates as processed.

    Args:
        keys: each key with its outcome and, if it was refused, the reason.

    Raises:
        TryAgain: another transaction processed one of them first. The retry finds it with `find_processed`.
    """
    if not keys:
        return
    values = [_update_row(*key) for key in keys]
    result = tx.execute(_insert_updates(tx.dialect.name), {"records": values, "now": now})
    if result.rowcount < len(keys):
        raise TryAgain("an update was processed by another transaction")


def quarantine_update(
    tx: Connection, update_id: int, error: str, raw: str, now: datetime, player_id: int | None = None
) -> None:
    """Store an update that could not be processed, for an operator to inspect. Long values are truncated.

    Args:
        player_id: the sender, if known.
    """
    query = poison.insert().values(
        update_id=update_id,
        error=_sanitize_text(error, _MAX_ERROR_LENGTH),
        raw=_sanitize_text(raw, _MAX_RAW_LENGTH),
        at=now,
        player_id=player_id,
    )
    tx.execute(query)


HELD_MARKER = "waits for a lock that somebody keeps"
"""The value of ``error`` that marks a row of the `poison` table as a held update.

That table stores the updates that could not be processed. A held update is one that the bot will try again, for example
because its player's row was locked.

Stored rows have this exact text, and the previous release matches it, so it must not be reworded.
"""


def hold_update(tx: Connection, key: UpdateKey, raw: str, now: datetime) -> None:
    """Store an update that must be processed later, so that the bot can acknowledge it to Telegram now."""
    record(tx, key, "waiting", now)
    quarantine_update(tx, key.update_id, HELD_MARKER, raw, now)


def held_updates(tx: Connection) -> list[str]:
    """Return the held updates, oldest first."""
    result = tx.execute(_SELECT_HELD)
    return list(result.scalars())


def release_held(tx: Connection, ids: Collection[int]) -> None:
    """Delete the stored records of those updates among ``ids`` that are held, so that they can be processed as new."""
    statement = delete(poison).where(poison.c.error == HELD_MARKER, in_list(poison.c.update_id, "ids"))
    released_ids = list(tx.execute(statement.returning(poison.c.update_id), {"ids": ids}).scalars())
    tx.execute(delete(updates).where(in_list(updates.c.update_id, "ids")), {"ids": released_ids})


def replay(tx: Connection, ids: Collection[int] = ()) -> int:
    """Mark quarantined updates for processing the next time a bot process starts, and return their number.

    Args:
        ids: the updates to replay; all if empty.
    """
    # An update from a player who has had their data erased has no content left, so it cannot be replayed.
    statement = update(poison).where(poison.c.error != HELD_MARKER, poison.c.raw != "")
    if ids:
        statement = statement.where(poison.c.update_id.in_(ids))
    return tx.execute(statement.values(error=HELD_MARKER)).rowcount


_SELECT_KEYS = select(updates.c.update_id, updates.c.chat_id, updates.c.message_id)
# Use UNION ALL instead of OR, so that each condition uses its own index.
_SELECT_PROCESSED_UPDATES = _SELECT_KEYS.where(in_list(updates.c.update_id, "ids")).union_all(
    _SELECT_KEYS.where(pair_in_list(updates.c.chat_id, updates.c.message_id, "messages"))
)


def _update_row(key: UpdateKey, outcome: str, reason: str | None) -> dict[str, Any]:
    return {
        "update_id": key.update_id,
        "kind": _sanitize_text(key.kind, _MAX_KIND_LENGTH),
        "chat_id": key.chat_id,
        "message_id": key.message_id,
        "thread_id": key.thread_id,
        "outcome": str(outcome),
        "reason": reason,
    }


@cache
def _insert_updates(dialect: str) -> Any:
    columns = (column for column in updates.c if column is not updates.c.seen_at)
    row = rows_from_json(dialect, "records", **{column.name: column.type for column in columns})
    row["seen_at"] = bindparam("now", type_=UtcDateTime)
    statement = upsert_rows(dialect, updates, row)
    return statement.on_conflict_do_nothing().execution_options(preserve_rowcount=True)


def _sanitize_text(text: str, limit: int) -> str:
    """Truncate ``text``, and replace the NULs and lone surrogates that PostgreSQL cannot store."""
    return text[:limit].replace("\x00", "\ufffd").encode("utf-8", "replace").decode("utf-8")


_SELECT_HELD = select(poison.c.raw).where(poison.c.error == HELD_MARKER).order_by(poison.c.id)
