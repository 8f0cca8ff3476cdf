"""Checks the database and the queue server on demand, for readiness and metrics."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable
from typing import Generic, TypeVar

import emq
from codemojex.monitoring import metrics, readiness
from codemojex.monitoring.health import Health
from codemojex.monitoring.metrics import Durations
from codemojex.monitoring.parts import Parts
from codemojex.monitoring.readiness import PartState
from codemojex.store import deployment
from codemojex.store.errors import StoreError
from emq.queue.metrics import Metric, of_queue

T = TypeVar("T")

FRESH_S = 1.0
PATIENCE_S = 2.0


class Probe(Generic[T]):
    """Checks a server and caches the result for a second.

    Concurrent callers share one check and wait at most two seconds, so checks cannot pile up behind a hung server.

    Args:
        ask: performs the check and raises if it fails.
        explain: turns that exception into a message for operators.

    Attributes:
        found: the last result, or None if the last check failed.
        trouble: why the last check failed, or empty.
        good_at: the monotonic time of the last success, if any.
    """

    def __init__(self, ask: Callable[[], Awaitable[T]], explain: Callable[[Exception], str]) -> None:
        self.found: T | None = None
        self.trouble = ""
        self.good_at: float | None = None
        self._ask = ask
        self._explain = explain
        self._asked_at = float("-inf")
        self._asking: asyncio.Task[None] | None = None

    async def refresh(self) -> None:
        """Update ``found`` and ``trouble`` unless they are fresh. A check that takes two seconds counts as failed."""
        if self._asking is None:
            if time.monotonic() - self._asked_at < FRESH_S:
                return
            self._asked_at = time.monotonic()
            self._asking = asyncio.create_task(self._once(), name="ops: look")
        asking = self._asking
        # Do not cancel a slow check: that would drop the driver's connection, and the next would be no faster.
        await asyncio.wait([asking], timeout=max(0.0, self._asked_at + PATIENCE_S - time.monotonic()))
        if not asking.done():
            self.found = None
            self.trouble = f"no response for {time.monotonic() - self._asked_at:.0f} s"

    async def close(self) -> None:
        """Cancel the running check."""
        if self._asking is not None:
            self._asking.cancel()
            await asyncio.gather(self._asking, return_exceptions=True)

    async def _once(self) -> None:
        try:
            self.found = await self._ask()
        except Exception as error:
            self.found, self.trouble = None, self._explain(error)
        else:
            self.trouble, self.good_at = "", time.monotonic()
        finally:
            self._asking = None


class Prober:
    """Collects a process's readiness and metrics.

    Attributes:
        durations: the collector of its latency histograms.
    """

    def __init__(self, watched: Parts) -> None:
        self.durations = Durations(watched)
        self._watched = watched
        self._database: Probe[Health] = Probe(self._ask_database, _explain)
        self._queue: Probe[list[Metric]] = Probe(self._ask_queue, _explain)

    async def states(self) -> list[PartState]:
        """Return the current state of each part."""
        await asyncio.gather(self._database.refresh(), self._queue.refresh())
        watched, now = self._watched, time.monotonic()
        states = [self._of_database(), self._of_queue()]
        if watched.bot is not None:
            states.insert(0, readiness.of_updates(watched.bot.entry, now))
        elif watched.outbound is not None:
            states.insert(0, readiness.of_messages(watched.outbound.notifier.away_s()))
        if (app := watched.miniapp) is not None:
            states.append(readiness.of_miniapp(app.stats.streams, app.services.hub.capacity))
        if watched.worker is not None:
            states.append(readiness.of_worker(list(watched.worker.stats.values()), now))
        return states

    async def figures(self) -> list[Metric]:
        """Return the current metrics, omitting those of an unavailable server."""
        states = await self.states()
        found = list(metrics.of_process(self._watched, states))
        if self._database.found is not None:
            found += metrics.of_database(self._database.found, self._watched.clock())
        return found + (self._queue.found or [])

    async def close(self) -> None:
        """Cancel the running checks."""
        await asyncio.gather(self._database.close(), self._queue.close())

    async def _ask_database(self) -> Health:
        """Check that the database accepts writes, then read its health."""
        store, now = self._watched.store, self._watched.clock()
        await store.transact(lambda tx: deployment.prove_writable(tx, now))
        return await store.read(Health.read)

    async def _ask_queue(self) -> list[Metric]:
        watched = self._watched
        others = map(watched.queue.queue, (watched.notify_queue, watched.coach_queue))
        found = [await of_queue(queue) for queue in (*watched.guess_lanes.queues, *others)]
        return [metric for of_one in found for metric in of_one]

    def _of_database(self) -> PartState:
        server = readiness.of_server("database", self._database.trouble, self._database.good_at)
        return readiness.of_indexes(
            server, self._database.found.missing_indexes if self._database.found else {}
        )

    def _of_queue(self) -> PartState:
        server = readiness.of_server("queue", self._queue.trouble, self._queue.good_at)
        paused = [
            queue.name
            for queue in self._watched.guess_lanes.queues
            for metric in self._queue.found or ()
            if metric.name == "emq_paused" and metric.samples.get((queue.name,))
        ]
        return readiness.of_queue(server, paused, self._watched.bursts.failing_s())


def _explain(error: Exception) -> str:
    """Describe an error. An unexpected one is reduced to its type, because its text may quote a player."""
    if isinstance(error, StoreError | emq.EmqError):
        return str(error)
    return f"the check failed: {type(error).__name__}"
