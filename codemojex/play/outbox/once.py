"""Record one-time events in a chat, such as a warning that a player should receive only once."""

from __future__ import annotations

from datetime import datetime
from functools import cache
from typing import Any

from sqlalchemy import Connection, bindparam, delete, select

from codemojex.game.calendar import at_minute, day_end, local_day
from codemojex.store.pipelining import together
from codemojex.store.schema import told_once
from codemojex.store.statements import in_list, upsert

# Subjects that are recorded once for each player in a group; see `subject_for`.
PER_PLAYER_SUBJECTS = ("edited", "disguise")
NO_TIPS_SUBJECT = "no_tips"
"""The subject that is recorded when a player skips the tips for newcomers."""


def record_if_new(tx: Connection, chat_id: int, subject: str, now: datetime) -> bool:
    """Return True on the first call for this ``chat_id`` and ``subject``, and False afterwards.

    Args:
        subject: a key of at most 64 characters. Use `subject_for` for a fact about one player in a group.
    """
    values = {"chat_id": chat_id, "subject": subject, "told_at": now}
    return tx.execute(_insert_once(tx.dialect.name), values).one_or_none() is not None


def record_if_new_today(tx: Connection, chat_id: int, subject: str, now: datetime, tz: str) -> bool:
    """Like `record_if_new`, but return True once on each day in ``tz``. Only the latest record is kept."""
    today = local_day(now, tz)
    params = {
        "chat": chat_id,
        "subject": subject,
        "start": at_minute(today, 0, tz),
        "end": day_end(today, tz),
    }
    tx.execute(_DELETE_OTHER_DAY, params)
    return record_if_new(tx, chat_id, subject, now)


def is_recorded(tx: Connection, chat_id: int, subject: str) -> bool:
    """Return whether `record_if_new` has been called for this ``chat_id`` and ``subject``."""
    return together(_are_recorded, tx, (chat_id, subject))


def _are_recorded(tx: Connection, keys: list[tuple[int, str]]) -> list[bool]:
    params = {"chats": {chat_id for chat_id, _ in keys}, "subjects": {subject for _, subject in keys}}
    found = set(map(tuple, tx.execute(_SELECT_RECORDS, params)))
    return [key in found for key in keys]


def recorded_subjects(tx: Connection, chat_id: int) -> set[str]:
    """Return every subject that `record_if_new` has recorded for ``chat_id``."""
    return set(tx.execute(_SELECT_SUBJECTS, {"chat": chat_id}).scalars())


def subject_for(subject: str, player_id: int) -> str:
    """Return the key that records ``subject``, one of `PER_PLAYER_SUBJECTS`, for one player.

    Raises:
        ValueError: the subject is not in `PER_PLAYER_SUBJECTS`, so a privacy deletion would not find the record.
    """
    if subject not in PER_PLAYER_SUBJECTS:
        raise ValueError(f"{subject!r} is not a per-player subject; add it to PER_PLAYER_SUBJECTS")
    return f"{subject}:{player_id}"


@cache
def _insert_once(dialect: str) -> Any:
    return upsert(dialect, told_once).on_conflict_do_nothing().returning(told_once.c.subject)


_SELECT_SUBJECTS = select(told_once.c.subject).where(told_once.c.chat_id == bindparam("chat"))

_SELECT_RECORDS = select(told_once.c.chat_id, told_once.c.subject).where(
    in_list(told_once.c.chat_id, "chats"), in_list(told_once.c.subject, "subjects")
)

_DELETE_OTHER_DAY = delete(told_once).where(
    told_once.c.chat_id == bindparam("chat"),
    told_once.c.subject == bindparam("subject"),
    (told_once.c.told_at < bindparam("start")) | (told_once.c.told_at >= bindparam("end")),
)
