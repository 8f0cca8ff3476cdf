"""Record facts about a chat that arise only once, such as a warning that a player has received."""

from __future__ import annotations

from datetime import datetime
from functools import cache
from typing import Any

from sqlalchemy import Connection, select

from codemojex.store.schema import told_once
from codemojex.store.statements import upsert

# What each person of a group is told once: `subject_for` makes the subject.
OF_EACH = ("edited", "disguise")
NO_TIPS = "no_tips"
"""A subject: somebody has skipped what a newcomer is told."""


def first_time(tx: Connection, chat_id: int, subject: str, now: datetime) -> bool:
    """Return True on the first call for this ``chat_id`` and ``subject``, and False afterwards.

    Args:
        subject: a word of at most 64 characters; with a person's id in it where each of a group is told once:
            `subject_for` makes it.
    """
    values = {"chat_id": chat_id, "subject": subject, "told_at": now}
    return tx.execute(_tell(tx.dialect.name), values).one_or_none() is not None


def is_recorded(tx: Connection, chat_id: int, subject: str) -> bool:
    """Return whether `first_time` has been called for this ``chat_id`` and ``subject``."""
    query = select(told_once.c.subject).where(told_once.c.chat_id == chat_id, told_once.c.subject == subject)
    return tx.execute(query).first() is not None


def subjects(tx: Connection, chat_id: int) -> set[str]:
    """Return every subject that `first_time` has recorded for ``chat_id``."""
    return set(tx.execute(select(told_once.c.subject).where(told_once.c.chat_id == chat_id)).scalars())


def subject_for(subject: str, player_id: int) -> str:
    """``subject``, one of `OF_EACH`, as told to one person of a chat.

    Raises:
        ValueError: another subject; what is said of a person must be found when they ask to be forgotten.
    """
    if subject not in OF_EACH:
        raise ValueError(f"{subject!r} is not a per-player subject; add it to OF_EACH")
    return f"{subject}:{player_id}"


@cache
def _tell(dialect: str) -> Any:
    return upsert(dialect, told_once).on_conflict_do_nothing().returning(told_once.c.subject)
