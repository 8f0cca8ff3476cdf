"""Run the batches of a long task with pauses, which leave the database and the event loop to live players."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterator
from typing import NamedTuple, TypeVar

from codemojex.concurrency.retry import sleep_unless_stopped
from codemojex.store.engine import Store, Work

T = TypeVar("T")


class Pace(NamedTuple):
    """How fast a task proceeds.

    Attributes:
        batch_size: the players per transaction.
        pause_factor: the pause after a batch, as a multiple of the time that the batch took.
    """

    batch_size: int
    pause_factor: float


# On SQLite, a batch blocks the event loop and every other writer. On PostgreSQL, it mostly waits for the server.
PACES = {"SQLite": Pace(20, 3), "PostgreSQL": Pace(100, 0.25)}
_BUSY_SHARE = 0.7
_MAX_PAUSES = 8  # per batch, so that the task also finishes on a bot that is always busy


class Pacer:
    """Runs batches at the pace that suits the database, until ``stop`` is set."""

    def __init__(self, store: Store, stop: asyncio.Event) -> None:
        self._store = store
        self._stop = stop
        self.batch_size, self._pause_factor = PACES[store.kind]

    def turns(self, seconds: float) -> Iterator[None]:
        """Yield once for each batch to run, until this much time has passed."""
        deadline = time.monotonic() + seconds
        while not self._stop.is_set():
            yield
            if time.monotonic() >= deadline:
                return

    async def transact(self, batch: Work[T]) -> T:
        """Run a batch and then pause. The commit does not wait for the disk, so the batch must be safe to do again."""
        started_at = time.monotonic()
        result = await self._store.transact(batch, durable=False)
        # The batch's time includes its wait for the database, so the task slows down under load.
        await self._pause((time.monotonic() - started_at) * self._pause_factor)
        return result

    async def _pause(self, seconds: float) -> None:
        """Pause, and repeat the pause while the event loop is busy, so that a burst of guesses is served first."""
        for _ in range(_MAX_PAUSES):
            cpu_s = time.thread_time()
            await sleep_unless_stopped(self._stop, seconds)
            if time.thread_time() - cpu_s <= seconds * _BUSY_SHARE:
                return
