"""Metrics of a queue and its workers, in a form that suits any monitoring system."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Literal, TypeAlias

from ..queue.queue import Queue
from ..queue.views import Ages
from ..results import Counts
from .facts import gather_facts
from .findings import Kind
from .journal import WorkerRow
from .rules import Wait, estimate_wait, judge
from .stats import WorkerStats

MetricKind: TypeAlias = Literal["counter", "gauge"]

_STATES = ("pending", "in_lanes", "active", "scheduled", "dead", "parents")
_OUTCOMES = (
    "claimed",
    "completed",
    "retried",
    "delayed",
    "released",
    "dead",
    "lost",
    "cancelled",
    "gone",
    "stale",
    "refused",
)


@dataclass(frozen=True, slots=True)
class Metric:
    """A metric, with one sample for each combination of label values.

    Attributes:
        name: the Prometheus name, without a counter's ``_total`` suffix.
        kind: a ``counter`` only increases during the life of its process or queue; a ``gauge`` can also decrease.
        help: what it measures.
        labels: the names of its labels.
        samples: maps label values, in the order of ``labels``, to the metric's value.
    """

    name: str
    kind: MetricKind
    help: str
    labels: tuple[str, ...]
    samples: Mapping[tuple[str, ...], float]


async def of_queue(queue: Queue) -> list[Metric]:
    """Return a queue's metrics. This takes a few round trips, however many jobs the queue has processed.

    Every process gets the same values, so aggregate them with max, not sum.

    Raises:
        ServerRefused, NotSent, Uncertain: the server refused a command or could not be reached.
    """
    admin = queue.admin
    return _queue_metrics(queue.name, await admin.counts(), await admin.ages(), paused=await admin.paused())


async def fleet_metrics(queue: Queue) -> list[Metric]:
    """Return the metrics of a queue's heartbeats and problems. The console serves them, because it outlives workers."""
    facts = await gather_facts(queue)
    return _fleet_metrics(
        queue.name, facts.workers, [finding.kind for finding in judge(facts)], estimate_wait(facts)
    )


def _fleet_metrics(
    queue: str, workers: Sequence[WorkerRow], kinds: list[Kind | None], wait: Wait | None = None
) -> list[Metric]:
    alive = [worker for worker in workers if worker.alive]
    processes = {"alive": len(alive), "lost": len(workers) - len(alive)}
    busy = sum(worker.busy for worker in alive)
    slots = {"busy": busy, "free": sum(worker.slots for worker in alive) - busy}
    gauge = _MetricFactory(queue, "gauge")
    return [
        gauge(
            "emq_workers",
            "Worker processes that are alive, or were lost in the last hour.",
            processes,
            "state",
        ),
        gauge("emq_slots", "Busy and free slots of the live workers.", slots, "state"),
        gauge(
            "emq_problems",
            "Current problems, by kind.",
            {kind.value: kinds.count(kind) for kind in Kind},
            "kind",
        ),
        gauge(
            "emq_estimated_wait_seconds",
            "How long the due jobs will take at the recent pace. It is absent until a backlog has lasted a minute.",
            {"": wait.wait_ms / 1_000} if wait else {},
        ),
    ]


def of_worker(queue: str, stats: WorkerStats) -> list[Metric]:
    """Return a worker's metrics without contacting the server. Sum them across processes."""
    leases = stats.leases
    jobs_by_outcome = {outcome: getattr(stats, outcome) for outcome in _OUTCOMES}
    jobs_by_move = {"reaped": stats.reaped, "promoted": stats.promoted}
    calls_by_executor = {"native": leases.native, "scripts": leases.scripts}
    age = {} if stats.claimed_at is None else {"": time.monotonic() - stats.claimed_at}
    counter, gauge = _MetricFactory(queue, "counter"), _MetricFactory(queue, "gauge")
    return [
        counter("emq_worker_jobs", "Jobs handled by this worker, by outcome.", jobs_by_outcome, "outcome"),
        counter(
            "emq_worker_moved",
            "Jobs reaped after their lease expired, or promoted when due.",
            jobs_by_move,
            "how",
        ),
        gauge("emq_worker_held", "Jobs that this worker currently holds.", {"": stats.held}),
        gauge(
            "emq_worker_overdue_handlers",
            "Handlers that are still running after a timeout or cancellation.",
            {"": stats.overdue},
        ),
        gauge(
            "emq_worker_stuck",
            "1 while the worker is stuck and its process must be replaced.",
            {"": float(stats.stuck)},
        ),
        gauge(
            "emq_worker_claim_age_seconds",
            "Time since the server last answered a claim, even an empty one.",
            age,
        ),
        counter("emq_lease_extensions", "Lease extension calls, by executor.", calls_by_executor, "executor"),
        counter(
            "emq_lease_extensions_failed", "Lease extension calls that got no reply.", {"": leases.failed}
        ),
        counter("emq_leases_extended", "Individual lease extensions.", {"": leases.extended}),
        counter("emq_leases_lost", "Leases lost while the worker held their job.", {"": leases.lost}),
        gauge("emq_leases_held", "Leases currently being extended.", {"": leases.tracked}),
        *(_task_metrics(queue, stats.task_failures) if stats.task_failures else ()),
        *(_duration_metrics(queue, stats.task_runs, stats.task_seconds) if stats.task_runs else ()),
    ]


def _task_metrics(queue: str, failures: Mapping[str, int]) -> list[Metric]:
    help = "Failed attempts, by task. A task appears at its first failure."
    return [_MetricFactory(queue, "counter")("emq_task_failures", help, failures, "task")]


def _duration_metrics(queue: str, runs: Mapping[str, int], seconds: Mapping[str, float]) -> list[Metric]:
    counter = _MetricFactory(queue, "counter")
    return [
        counter("emq_task_runs", "Attempts that completed or failed, by task.", runs, "task"),
        counter("emq_task_duration_seconds", "The total duration of those attempts.", seconds, "task"),
    ]


def _outbox_metrics(rows: int, oldest_ms: int | None, refused: int, lost: int, now_ms: int) -> list[Metric]:
    age_s = max(0, now_ms - (oldest_ms or now_ms)) / 1_000
    return [
        Metric("emq_outbox_unsent", "gauge", "Committed rows that have not been sent.", (), {(): rows}),
        Metric("emq_outbox_oldest_seconds", "gauge", "Age of the oldest unsent row, or 0.", (), {(): age_s}),
        Metric("emq_outbox_refused", "gauge", "Unsent rows that their queue has refused.", (), {(): refused}),
        Metric(
            "emq_outbox_lost",
            "counter",
            "Jobs that the queue server lost, and this process made unsent.",
            (),
            {(): lost},
        ),
    ]


def _queue_metrics(queue: str, counts: Counts, ages: Ages, *, paused: bool) -> list[Metric]:
    jobs = {state: getattr(counts, state) for state in _STATES}
    oldest_age_s = {state: age / 1_000 for state in _STATES if (age := getattr(ages, state)) is not None}
    jobs_by_outcome = {outcome: getattr(counts, outcome) for outcome in ("completed", "failed", "dropped")}
    overdue_s = (ages.overdue or 0) / 1_000
    counter, gauge = _MetricFactory(queue, "counter"), _MetricFactory(queue, "gauge")
    return [
        gauge("emq_jobs", "Jobs in each state. Both pending and in_lanes jobs are waiting.", jobs, "state"),
        gauge(
            "emq_oldest_job_seconds",
            "Age of the oldest job in each non-empty state, based on the timestamp in its ID.",
            oldest_age_s,
            "state",
        ),
        gauge("emq_overdue_seconds", "How overdue the earliest scheduled job is.", {"": overdue_s}),
        gauge("emq_paused", "1 while the queue is paused.", {"": float(paused)}),
        counter(
            "emq_jobs_finished",
            "Jobs completed, failed permanently, or dropped because their data was missing.",
            jobs_by_outcome,
            "how",
        ),
    ]


@dataclass(frozen=True, slots=True)
class _MetricFactory:
    """Creates metrics that share a queue label and a kind (counter or gauge)."""

    queue: str
    kind: MetricKind

    def __call__(self, name: str, help: str, values: Mapping[str, float], label: str = "") -> Metric:
        labels = ("queue", label) if label else ("queue",)
        samples = {(self.queue, label_value)[: len(labels)]: value for label_value, value in values.items()}
        return Metric(name, self.kind, help, labels, samples)
