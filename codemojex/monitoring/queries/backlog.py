"""Measure the pending work in the database."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import (
    Connection,
    exists,
    func,
    or_,
    select,
)

from codemojex.play.outbox.outbox import PENDING, SENDABLE
from codemojex.store.predicates import IS_OPEN, is_waiting
from codemojex.store.schema import (
    coachings,
    games,
    guesses,
    notices,
    requests,
)


@dataclass(frozen=True, slots=True)
class Backlog:
    """A snapshot of the pending work.

    Attributes:
        games_open: the number of games in progress.
        unqueued: the number of guesses not yet confirmed as enqueued.
        unscored: the number of unscored guesses, including those of paused players.
        unscored_since: when the oldest unscored guess was admitted, or None.
        pending_notices: the number of pending notices.
        pending_since: when the oldest pending notice was written, or None.
    """

    games_open: int
    unqueued: int
    unscored: int
    unscored_since: datetime | None
    pending_notices: int
    pending_since: datetime | None


def backlog(tx: Connection) -> Backlog:
    """Return the current backlog."""
    # Find the oldest row by its timestamp rather than by min(id), for which the query planner might scan the whole
    # table.
    unscored_query = select(func.count(), func.min(guesses.c.admitted_at)).where(
        is_waiting(), guesses.c.scored_at.is_(None)
    )
    pending_query = select(func.count(), func.min(notices.c.created_at)).where(PENDING)
    return Backlog(
        tx.execute(select(func.count()).where(games.c.state == IS_OPEN)).scalar_one(),
        tx.execute(select(func.count()).where(is_waiting(), guesses.c.enqueued_at.is_(None))).scalar_one(),
        *tx.execute(unscored_query).one(),
        *tx.execute(pending_query).one(),
    )


def has_pending_work(tx: Connection) -> bool:
    """Return whether any guess, notice, privacy request or coach request is still pending.

    A guess whose result cannot be delivered, because its player blocked the bot, is marked as dropped and does not
    count.
    """
    return bool(tx.execute(_SELECT_HAS_PENDING_WORK).scalar_one())


# Separate subqueries, so that each can use its own index.
_SELECT_HAS_PENDING_WORK = select(
    or_(
        exists().where(is_waiting()),
        exists().where(SENDABLE),
        exists(select(requests.c.player_id)),
        exists().where(coachings.c.answered_at.is_(None)),
    )
)
