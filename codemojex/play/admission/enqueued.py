"""Find the guesses that are not enqueued yet, and mark guesses as enqueued."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from sqlalchemy import Connection, bindparam, select, update

from codemojex.play.admission.guesses import GuessJob, guess_job
from codemojex.store.predicates import is_waiting
from codemojex.store.schema import AnySelect, guesses
from codemojex.store.statements import chunks, in_list


def find_unqueued(tx: Connection, limit: int, after_id: str = "") -> list[GuessJob]:
    """Return up to ``limit`` guesses after ``after_id`` that are not known to be in the queue, in id order."""
    return [guess_job(*row) for row in tx.execute(_SELECT_UNQUEUED, {"after": after_id, "most": limit})]


def select_jobs(limit: int) -> AnySelect:
    """Return a query for `read_jobs` that selects up to ``limit`` guesses, oldest first."""
    return _SELECT_JOBS.limit(limit)


def read_jobs(tx: Connection, query: AnySelect) -> list[GuessJob]:
    """Run a query from `select_jobs`, and return a job for each guess."""
    return [guess_job(row.id, row.player_id, row.game_id) for row in tx.execute(query)]


def mark_enqueued(tx: Connection, ids: Sequence[str], now: datetime) -> None:
    """Set ``enqueued_at`` on the unscored guesses among ``ids``, overwriting any earlier time."""
    for chunk in chunks(ids):
        unscored_ids = tx.execute(_LOCK_UNSCORED, {"ids": chunk}).scalars().all()
        if unscored_ids:
            tx.execute(_MARK_ENQUEUED, {"ids": unscored_ids, "now": now})


_SELECT_JOBS = select(guesses.c.id, guesses.c.player_id, guesses.c.game_id).order_by(guesses.c.id)
_SELECT_UNQUEUED = _SELECT_JOBS.where(
    is_waiting(), guesses.c.enqueued_at.is_(None), guesses.c.id > bindparam("after")
).limit(bindparam("most"))
_LOCK_UNSCORED = (
    select(guesses.c.id)
    .where(in_list(guesses.c.id, "ids"), guesses.c.scored_at.is_(None))
    .order_by(guesses.c.id)
    .with_for_update(key_share=True)
)
_MARK_ENQUEUED = update(guesses).where(in_list(guesses.c.id, "ids")).values(enqueued_at=bindparam("now"))
