"""Checks the database and the queue server on demand, for readiness and metrics."""

from __future__ import annotations

import asyncio
import time
from dataclasses import replace

import emq
from codemojex.monitoring import metrics, readiness
from codemojex.monitoring.checks import sources
from codemojex.monitoring.checks.checker import Checker
from codemojex.monitoring.checks.table import CHECKS, READY
from codemojex.monitoring.findings import Finding, Level
from codemojex.monitoring.health import Health
from codemojex.monitoring.metrics import LatencyCollector
from codemojex.monitoring.parts import Parts
from codemojex.monitoring.probe import Probe, explain_error
from codemojex.monitoring.readiness import PartState
from emq.monitoring.metrics import Metric, fleet_metrics, of_queue


class Prober:
    """Collects a process's readiness and metrics.

    Attributes:
        durations: the collector of its latency histograms.
    """

    def __init__(self, parts: Parts) -> None:
        self.durations = LatencyCollector(parts)
        self._parts = parts
        self._checker = Checker(READY, parts.target())
        # These cost more than the checks, so readiness neither runs them nor depends on them.
        self._health: Probe[Health] = Probe(lambda: parts.store.read(Health.read), explain_error)
        self._counts: Probe[list[Metric]] = Probe(self._count_jobs, explain_error)
        self._problems: Probe[list[Metric]] = Probe(self._count_problems, explain_error)

    async def states(self) -> list[PartState]:
        """Return the current state of each part."""
        findings, probes = await self._checker.run(), self._checker.probes
        parts, now = self._parts, time.monotonic()
        database = _server_state("database", findings, probes[sources.WRITES].good_at)
        queue = _server_state("queue", findings, probes[sources.QUEUE].good_at)
        if not queue.ready and not probes[sources.QUEUE].error:
            queue = replace(queue, state="refuses")
        states = [database, queue]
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
        states, *_ = await asyncio.gather(
            self.states(), self._health.refresh(), self._counts.refresh(), self._problems.refresh()
        )
        all_metrics = list(metrics.collect_process_metrics(self._parts, states))
        if (health := self._health.result) and not self._checker.probes[sources.WRITES].error:
            health = replace(health, roles=self._checker.target.interpret(health.roles))
            all_metrics += metrics.collect_deployment_metrics(health, self._parts.clock())
        return all_metrics + (self._counts.result or []) + (self._problems.result or [])

    async def close(self) -> None:
        """Cancel the running checks."""
        await asyncio.gather(
            self._checker.aclose(), self._health.close(), self._counts.close(), self._problems.close()
        )

    def _queues(self) -> list[emq.Queue]:
        parts = self._parts
        return [*parts.guess_lanes.queues, *map(parts.queue.queue, (parts.notify_queue, parts.coach_queue))]

    async def _count_jobs(self) -> list[Metric]:
        return [metric for queue in self._queues() for metric in await of_queue(queue)]

    async def _count_problems(self) -> list[Metric]:
        groups = await asyncio.gather(*map(fleet_metrics, self._queues()))
        return [metric for group in groups for metric in group if metric.name == "emq_problems"]


def _server_state(part: str, findings: list[Finding], good_at: float | None) -> PartState:
    """Return a server's state, which is that of the first of its checks that does not pass."""
    for finding in findings:
        own_part, state = CHECKS[finding.what].readiness or ("", "")
        if own_part == part and finding.level is not Level.OK:
            reason = "; ".join(filter(None, (finding.seen.rstrip("."), finding.cure)))
            return PartState(part, finding.level is not Level.FAILED, state, reason, good_at)
    return PartState(part, True, "answers", "", good_at)
