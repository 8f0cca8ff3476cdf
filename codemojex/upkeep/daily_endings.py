"""Run the batches that end a daily, with pauses that leave the database and the event loop to live players."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Sequence
from datetime import datetime

from sqlalchemy import Connection

from codemojex.concurrency.retry import sleep_unless_stopped
from codemojex.play.lifecycle import daily_ending
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.store.engine import Store
from emq import mint

# Results per transaction. On SQLite, a batch blocks the event loop and every other writer, so it is smaller.
BATCH_SIZES = {"SQLite": 40, "PostgreSQL": 200}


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
            # Pause for as long as the batch took, including its wait for the database, so that load slows the ending.
            await sleep_unless_stopped(self._stop, time.monotonic() - started_at)
            if time.monotonic() >= deadline:
                return True
        return False

    def _advance(self, tx: Connection) -> list[NoticeRef] | None:
        return daily_ending.advance(tx, self._clock(), mint, self._tz, BATCH_SIZES[self._store.kind])
