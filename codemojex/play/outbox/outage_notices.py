"""Notify players, once per outage, that their guesses are saved while the queue is unavailable."""

from __future__ import annotations

from datetime import datetime

from sqlalchemy import Connection, exists, func, select

from codemojex.play.outbox import kinds, outbox
from codemojex.play.outbox.once import record_if_new
from codemojex.play.outbox.outbox import Mint, NoticeRef
from codemojex.store.predicates import is_waiting
from codemojex.store.schema import guesses
from codemojex.store.schema import told_once as recorded

_SUBJECT_PREFIX = "safe:"


def notify_outage(
    tx: Connection, mint: Mint, now: datetime, older_than: datetime, limit: int
) -> list[NoticeRef]:
    """Write a ``safe`` notice ("your guesses are saved") for each chat whose guesses are still not enqueued.

    The notice is keyed by the chat's oldest pending guess, so a chat gets one per outage however often this runs.
    Guesses from the Mini App are left out, because the app shows them as pending.

    Args:
        older_than: guesses admitted after this time are ignored, because they may still be in flight.
        limit: the maximum number of chats. The next call handles the rest.
    """
    delayed_guesses = (
        select(guesses.c.chat_id, guesses.c.thread_id)
        .add_columns(func.min(guesses.c.id).label("oldest"), func.count().label("guesses"))
        .where(is_waiting(), guesses.c.enqueued_at.is_(None), guesses.c.scored_at.is_(None))
        .where(guesses.c.admitted_at < older_than, ~guesses.c.in_app)
        .group_by(guesses.c.chat_id, guesses.c.thread_id)
        .subquery()
    )
    was_notified = exists().where(
        recorded.c.chat_id == delayed_guesses.c.chat_id,
        recorded.c.subject == _SUBJECT_PREFIX + delayed_guesses.c.oldest,
    )
    drafts = []
    for row in tx.execute(
        select(delayed_guesses).where(~was_notified).order_by(delayed_guesses.c.oldest).limit(limit)
    ):
        if record_if_new(tx, row.chat_id, f"{_SUBJECT_PREFIX}{row.oldest}", now):
            drafts.append(kinds.SAFE.to(row.chat_id, {"guesses": row.guesses}, thread_id=row.thread_id))
    return outbox.write_many(tx, mint, now, drafts)
