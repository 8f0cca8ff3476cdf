"""Checks the database and the queue server on demand, for readiness and metrics."""

from __future__ import annotations

import asyncio
import time

import emq
from codemojex.monitoring import metrics, readiness
from codemojex.monitoring.health import Health
from codemojex.monitoring.metrics import LatencyCollector
from codemojex.monitoring.parts import Parts
from codemojex.monitoring.probe import Probe, explain_error
from codemojex.monitoring.readiness import PartState
from codemojex.store import deployment
from emq.monitoring.metrics import Metric, fleet_metrics, of_queue


class Prober:
    """Collects a process's readiness and metrics.

    Attributes:
        durations: the collector of its latency histograms.
    """

    def __init__(self, parts: Parts) -> None:
        self.durations = LatencyCollector(parts)
        self._parts = parts
        self._database: Probe[Health] = Probe(self._check_database, explain_error)
        self._queue: Probe[list[Metric]] = Probe(self._check_queue, explain_error)
        # This costs more than the queue's own check, so readiness neither runs it nor depends on it.
        self._problems: Probe[list[Metric]] = Probe(self._count_problems, explain_error)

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
        states, _ = await asyncio.gather(self.states(), self._problems.refresh())
        all_metrics = list(metrics.collect_process_metrics(self._parts, states))
        if self._database.result is not None:
            all_metrics += metrics.collect_deployment_metrics(self._database.result, self._parts.clock())
        return all_metrics + (self._queue.result or []) + (self._problems.result or [])

    async def close(self) -> None:
        """Cancel the running checks."""
        await asyncio.gather(self._database.close(), self._queue.close(), self._problems.close())

    async def _check_database(self) -> Health:
        """Check that the database accepts writes, then read its health."""
        store, now = self._parts.store, self._parts.clock()
        await store.transact(lambda tx: deployment.record_write_check(tx, now))
        return await store.read(Health.read)

    def _queues(self) -> list[emq.Queue]:
        parts = self._parts
        return [*parts.guess_lanes.queues, *map(parts.queue.queue, (parts.notify_queue, parts.coach_queue))]

    async def _check_queue(self) -> list[Metric]:
        return [metric for queue in self._queues() for metric in await of_queue(queue)]

    async def _count_problems(self) -> list[Metric]:
        groups = await asyncio.gather(*map(fleet_metrics, self._queues()))
        return [metric for group in groups for metric in group if metric.name == "emq_problems"]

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
