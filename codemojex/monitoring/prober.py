"""Checks the database and the queue server on demand, for readiness and metrics."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable
from typing import Generic, TypeVar

import emq
from codemojex.monitoring import metrics, readiness
from codemojex.monitoring.health import Health
from codemojex.monitoring.metrics import LatencyCollector
from codemojex.monitoring.parts import Parts
from codemojex.monitoring.readiness import PartState
from codemojex.store import deployment
from codemojex.store.errors import StoreError
from emq.queue.metrics import Metric, of_queue

T = TypeVar("T")

CACHE_TTL_S = 1.0
TIMEOUT_S = 2.0


class Probe(Generic[T]):
    """Checks a server and caches the result for a second.

    Concurrent callers share one check and wait at most two seconds, so checks cannot pile up behind a hung server.

    Args:
        check: performs the check and raises if it fails.
        explain: turns that exception into a message for operators.

    Attributes:
        result: the last result, or None if the last check failed.
        error: why the last check failed, or empty.
        good_at: the monotonic time of the last success, if any.
    """

    def __init__(self, check: Callable[[], Awaitable[T]], explain: Callable[[Exception], str]) -> None:
        self.result: T | None = None
        self.error = ""
        self.good_at: float | None = None
        self._check = check
        self._explain = explain
        self._started_at = float("-inf")
        self._task: asyncio.Task[None] | None = None

    async def refresh(self) -> None:
        """Update ``result`` and ``error`` unless the last check began less than `CACHE_TTL_S` ago.

        A check that takes longer than `TIMEOUT_S` counts as failed.
        """
        if self._task is None:
            if time.monotonic() - self._started_at < CACHE_TTL_S:
                return
            self._started_at = time.monotonic()
            self._task = asyncio.create_task(self._run_check(), name="ops: probe")
        task = self._task
        # Do not cancel a slow check: that would drop the driver's connection, and the next check would be no faster.
        await asyncio.wait([task], timeout=max(0.0, self._started_at + TIMEOUT_S - time.monotonic()))
        if not task.done():
            self.result = None
            self.error = f"no response for {time.monotonic() - self._started_at:.0f} s"

    async def close(self) -> None:
        """Cancel the running check."""
        if self._task is not None:
            self._task.cancel()
            await asyncio.gather(self._task, return_exceptions=True)

    async def _run_check(self) -> None:
        try:
            self.result = await self._check()
        except Exception as error:
            self.result, self.error = None, self._explain(error)
        else:
            self.error, self.good_at = "", time.monotonic()
        finally:
            self._task = None


class Prober:
    """Collects a process's readiness and metrics.

    Attributes:
        durations: the collector of its latency histograms.
    """

    def __init__(self, parts: Parts) -> None:
        self.durations = LatencyCollector(parts)
        self._parts = parts
        self._database: Probe[Health] = Probe(self._check_database, _explain)
        self._queue: Probe[list[Metric]] = Probe(self._check_queue, _explain)

    async def states(self) -> list[PartState]:
        """Return the current state of each part."""
        await asyncio.gather(self._database.refresh(), self._queue.refresh())
        parts, now = self._parts, time.monotonic()
        states = [self._database_state(), self._queue_state()]
        if parts.bot is not None:
            states.insert(0, readiness.intake_readiness(parts.bot.entry, now))
        elif parts.outbound is not None:
            states.insert(0, readiness.notifier_readiness(parts.outbound.notifier.outage_s()))
        if (app := parts.miniapp) is not None:
            states.append(readiness.miniapp_readiness(app.stats.streams, app.services.hub.capacity))
        if parts.worker is not None:
            states.append(readiness.worker_readiness(list(parts.worker.stats.values()), now))
        return states

    async def metrics(self) -> list[Metric]:
        """Return the current metrics, omitting those that come from an unavailable server."""
        states = await self.states()
        all_metrics = list(metrics.collect_process_metrics(self._parts, states))
        if self._database.result is not None:
            all_metrics += metrics.collect_deployment_metrics(self._database.result, self._parts.clock())
        return all_metrics + (self._queue.result or [])

    async def close(self) -> None:
        """Cancel the running checks."""
        await asyncio.gather(self._database.close(), self._queue.close())

    async def _check_database(self) -> Health:
        """Check that the database accepts writes, then read its health."""
        store, now = self._parts.store, self._parts.clock()
        await store.transact(lambda tx: deployment.record_write_check(tx, now))
        return await store.read(Health.read)

    async def _check_queue(self) -> list[Metric]:
        parts = self._parts
        other_queues = map(parts.queue.queue, (parts.notify_queue, parts.coach_queue))
        metrics_per_queue = [await of_queue(queue) for queue in (*parts.guess_lanes.queues, *other_queues)]
        return [metric for queue_metrics in metrics_per_queue for metric in queue_metrics]

    def _database_state(self) -> PartState:
        server = readiness.server_readiness("database", self._database.error, self._database.good_at)
        return readiness.database_readiness(
            server, self._database.result.missing_indexes if self._database.result else {}
        )

    def _queue_state(self) -> PartState:
        server = readiness.server_readiness("queue", self._queue.error, self._queue.good_at)
        paused_queues = [
            queue.name
            for queue in self._parts.guess_lanes.queues
            for metric in self._queue.result or ()
            if metric.name == "emq_paused" and metric.samples.get((queue.name,))
        ]
        return readiness.queue_readiness(server, paused_queues, self._parts.bursts.failing_s())


def _explain(error: Exception) -> str:
    """Describe an error. For an unexpected error, give only the type, because its text may contain player data."""
    if isinstance(error, StoreError | emq.EmqError):
        return str(error)
    return f"the check failed: {type(error).__name__}"
