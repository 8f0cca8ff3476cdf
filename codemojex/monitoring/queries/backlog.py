"""Measure the pending work in the database."""

from __future__ import annotations

import time
from dataclasses import dataclass
from datetime import datetime
from weakref import WeakKeyDictionary

from sqlalchemy import (
    Connection,
    Engine,
    exists,
    func,
    or_,
    select,
)

from codemojex.play.outbox.outbox import PENDING, SENDABLE
from codemojex.store.predicates import IS_OPEN, is_waiting
from codemojex.store.schema import (
    AnyRow,
    AnySelect,
    coachings,
    games,
    guesses,
    notices,
    requests,
)

LARGE_COUNT_MAX_AGE_S = 60.0
_LARGE_BACKLOG = 5_000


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
    """Return the current backlog. Large counts may be up to `LARGE_COUNT_MAX_AGE_S` old."""
    return Backlog(
        *_OPEN_GAMES.read(tx),
        *_UNQUEUED_GUESSES.read(tx),
        *_UNSCORED_GUESSES.read(tx),
        *_PENDING_NOTICES.read(tx),
    )


class _Count:
    """A query whose first column is a count. A large result is reused, because counting reads every counted row.

    Readiness checks, metrics and the console may each ask every second, and abandoned games are never closed.
    A stored counter would be a row that every start and end of a game had to lock.
    """

    def __init__(self, query: AnySelect, large: int) -> None:
        self._query = query
        self._large = large
        self._results: WeakKeyDictionary[Engine, tuple[float, AnyRow]] = WeakKeyDictionary()

    def read(self, tx: Connection) -> AnyRow:
        now = time.monotonic()
        read_at, row = self._results.get(tx.engine, (now, None))
        if row is None or row[0] < self._large or now - read_at >= LARGE_COUNT_MAX_AGE_S:
            row = tx.execute(self._query).one()
            self._results[tx.engine] = now, row
        return row


_OPEN_GAMES = _Count(select(func.count()).where(games.c.state == IS_OPEN), large=100)
_UNQUEUED_GUESSES = _Count(
    select(func.count()).where(is_waiting(), guesses.c.enqueued_at.is_(None)), large=_LARGE_BACKLOG
)
# Find the oldest row by its timestamp rather than by min(id), for which the query planner might scan the whole table.
_UNSCORED_GUESSES = _Count(
    select(func.count(), func.min(guesses.c.admitted_at)).where(is_waiting(), guesses.c.scored_at.is_(None)),
    large=_LARGE_BACKLOG,
)
_PENDING_NOTICES = _Count(
    select(func.count(), func.min(notices.c.created_at)).where(PENDING), large=_LARGE_BACKLOG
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
