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

from codemojex.play.outbox.outbox import SENDABLE, WAITS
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
        games_open: games that are being played.
        unqueued: guesses that are not known to be in the queue.
        unscored: guesses without a score, those of paused players among them.
        unscored_since: when the oldest of them was admitted; None where there is none.
        untold: notices that wait to be sent.
        untold_since: when the oldest of them was written; None where there is none.
    """

    games_open: int
    unqueued: int
    unscored: int
    unscored_since: datetime | None
    untold: int
    untold_since: datetime | None


def backlog(tx: Connection) -> Backlog:
    """Return the current backlog."""
    # The oldest by its time and not by its id: for the least id a planner may walk the whole history instead.
    unscored = select(func.count(), func.min(guesses.c.admitted_at)).where(
        is_waiting(), guesses.c.scored_at.is_(None)
    )
    untold = select(func.count(), func.min(notices.c.created_at)).where(WAITS)
    return Backlog(
        tx.execute(select(func.count()).where(games.c.state == IS_OPEN)).scalar_one(),
        tx.execute(select(func.count()).where(is_waiting(), guesses.c.enqueued_at.is_(None))).scalar_one(),
        *tx.execute(unscored).one(),
        *tx.execute(untold).one(),
    )


def unfinished(tx: Connection) -> bool:
    """True while a guess has no answer, a notice waits, or something that a person has asked for is worked on.

    A guess that can never be told (its player blocked the bot) is marked as dropped.
    """
    return bool(tx.execute(_UNFINISHED).scalar_one())


# Each in a question of its own, which has an index of its own.
_UNFINISHED = select(
    or_(
        exists().where(is_waiting()),
        exists().where(SENDABLE),
        exists(select(requests.c.player_id)),
        exists().where(coachings.c.answered_at.is_(None)),
    )
)
