"""Apply the retention settings: delete a bounded number of expired rows on each sweep, and log what was deleted."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial
from typing import Generic

import structlog
from sqlalchemy import Connection

from codemojex.config.settings import Settings
from codemojex.play.people import sightings
from codemojex.store.engine import Store
from codemojex.upkeep.queries import retention
from codemojex.upkeep.queries.retention import Key, Step

log = structlog.get_logger(__name__)

# Telegram redelivers an update for at most a day, so older deduplication records are never read.
_UPDATE_RETENTION = timedelta(hours=72)
# The rows and games per step, and the steps per sweep. One step takes milliseconds, and these limits are enough to keep
# up with hundreds of guesses a second.
_ROW_BATCH_SIZE, _GAME_BATCH_SIZE, _MAX_STEPS = 200, 25, 20
# How often a scan restarts, to revisit rows that were still in use.
_RESCAN_INTERVAL = timedelta(days=1)


@dataclass(frozen=True, slots=True)
class RetentionTimes:
    """How long sent messages, finished games and failed updates are kept; None means forever."""

    notices: timedelta | None = None
    games: timedelta | None = None
    poison: timedelta | None = None

    @classmethod
    def of(cls, settings: Settings) -> RetentionTimes:
        """Return the periods that the operator has set."""
        days = settings.notices_kept_days, settings.games_kept_days, settings.poison_kept_days
        return cls(*(timedelta(days=count) if count else None for count in days))


class Retention:
    """Deletes expired rows. Its commits do not wait for the disk, because a lost step is simply repeated."""

    def __init__(self, store: Store, periods: RetentionTimes) -> None:
        self._store = store
        self._periods = periods
        self._notices = _Scan(store, "notices", retention.delete_old_notices, "", _ROW_BATCH_SIZE)
        self._games = _Scan(store, "games", retention.fold_games, 0, _GAME_BATCH_SIZE)

    async def delete_expired(self, now: datetime) -> None:
        """Delete some of the rows that have expired by ``now``.

        Raises:
            StoreDown: the database is unavailable; earlier steps stay committed.
        """
        delete_updates = partial(
            retention.delete_old_updates, older_than=now - _UPDATE_RETENTION, limit=_ROW_BATCH_SIZE
        )
        delete_sightings = partial(sightings.delete_expired, now=now, limit=_ROW_BATCH_SIZE)
        for delete_batch in (delete_updates, delete_sightings):
            for _ in range(_MAX_STEPS):
                if await self._store.transact(delete_batch, durable=False) < _ROW_BATCH_SIZE:
                    break
        if self._periods.poison is not None:
            cutoff = now - self._periods.poison
            rows = await self._store.transact(
                lambda tx: retention.delete_old_poison(tx, cutoff), durable=False
            )
            _log_deleted(cutoff, poison=rows)
        if self._periods.notices is not None:
            await self._notices.advance(now, now - self._periods.notices)
        if self._periods.games is not None:
            await self._games.advance(now, now - self._periods.games)


class _Scan(Generic[Key]):
    """Deletes a table's expired rows in key order. Each sweep continues where the previous one stopped."""

    def __init__(
        self,
        store: Store,
        table: str,
        step: Callable[[Connection, datetime, int, Key], Step[Key]],
        first_key: Key,
        batch_size: int,
    ) -> None:
        self._store = store
        self._table = table
        self._step: Callable[[Connection, datetime, int, Key], Step[Key]] = step
        self._first_key: Key = first_key
        self._cursor: Key = first_key
        self._batch_size = batch_size
        self._started_at: datetime | None = None

    async def advance(self, now: datetime, cutoff: datetime) -> None:
        """Delete the next rows that are older than ``cutoff``."""
        if self._started_at is None or abs(now - self._started_at) > _RESCAN_INTERVAL:
            self._started_at, self._cursor = now, self._first_key
        rows = guesses = 0
        try:
            for _ in range(_MAX_STEPS):
                step = await self._store.transact(
                    lambda tx: self._step(tx, cutoff, self._batch_size, self._cursor), durable=False
                )
                self._cursor, rows, guesses = step.after, rows + step.deleted, guesses + step.guesses
                if not step.more:
                    break
        finally:
            _log_deleted(cutoff, **{self._table: rows, "guesses": guesses})


def _log_deleted(cutoff: datetime, **rows_by_table: int) -> None:
    if deleted_counts := {table: rows for table, rows in rows_by_table.items() if rows}:
        log.info(
            "retention deleted expired rows",
            event_key="retention.deleted",
            older_than=cutoff.isoformat(timespec="seconds"),
            **deleted_counts,
        )
