"""Run the batches that end a daily, with pauses that leave the database and the event loop to live players."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Sequence
from datetime import datetime
from typing import NamedTuple

from sqlalchemy import Connection

from codemojex.concurrency.retry import sleep_unless_stopped
from codemojex.play.lifecycle import daily_ending
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.store.engine import Store
from emq import mint


class Pace(NamedTuple):
    """How fast an ending proceeds.

    Attributes:
        batch_size: the results recorded per transaction.
        pause_factor: the pause after a batch, as a multiple of the time that the batch took.
    """

    batch_size: int
    pause_factor: float


# On SQLite, a batch blocks the event loop and every other writer. On PostgreSQL, it mostly waits for the server.
PACES = {"SQLite": Pace(25, 1.5), "PostgreSQL": Pace(100, 0.25)}


class DailyEndings:
    """Continues the endings that any process has started.

    Args:
        announce: tells the notifier that the given notices are ready to send.
        stop: interrupts the work after the current batch.
    """

    def __init__(
        self,
        store: Store,
        announce: Callable[[Sequence[NoticeRef]], None],
        tz: str,
        clock: Callable[[], datetime],
        stop: asyncio.Event,
    ) -> None:
        self._store = store
        self._announce = announce
        self._tz = tz
        self._clock = clock
        self._stop = stop
        self._pace = PACES[store.kind]

    async def work(self, seconds: float) -> bool:
        """Do batches for about this long, and return whether more could be done right away."""
        if not await self._store.read(daily_ending.any_in_progress):
            return False
        deadline = time.monotonic() + seconds
        while not self._stop.is_set():
            started_at = time.monotonic()
            # No fsync is needed: a batch that a power failure undoes is undone with its progress, and is done again.
            refs = await self._store.transact(self._advance, durable=False)
            if refs is None:
                return False
            self._announce(refs)
            # The batch's time includes its wait for the database, so the ending slows down under load.
            await sleep_unless_stopped(self._stop, (time.monotonic() - started_at) * self._pace.pause_factor)
            if time.monotonic() >= deadline:
                return True
        return False

    def _advance(self, tx: Connection) -> list[NoticeRef] | None:
        return daily_ending.advance(tx, self._clock(), mint, self._tz, self._pace.batch_size)
