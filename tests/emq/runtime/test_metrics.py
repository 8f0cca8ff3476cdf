"""Queue and worker metrics, and their stable names."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Sequence

import emq
from emq.monitoring import metrics
from emq.monitoring.metrics import Metric
from emq.monitoring.stats import WorkerStats
from tests.emq.runtime.conftest import enqueued, steal
from tests.support.steps import age_on_server, extend_now
from tests.support.waiting import running, until


def value(found: Sequence[Metric], name: str, *labels: str) -> float:
    (metric,) = (metric for metric in found if metric.name == name)
    return metric.samples[labels]


async def test_queue_metrics_report_depths_ages_and_totals(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await enqueued(jobs, 3)
    done, dead, _ = await jobs.claim_batch(3)
    await jobs.complete(done.id, done.token)
    await jobs.retry(dead.id, dead.token, max_attempts=1, error="no")
    await enqueued(jobs, 1)
    await emq.Lanes(conn, queue).enqueue(emq.group("USR", 7), emq.mint("JOB"), b"")
    await jobs.enqueue_in(emq.mint("JOB"), b"", delay_ms=60_000)
    child = emq.Child((emq.mint("JOB"), b""), queue=f"{queue}.b")
    await jobs.flows.enqueue(emq.Flow((emq.mint("JOB"), b""), [child]))

    found = await metrics.of_queue(conn.queue(queue))

    for state in ("pending", "in_lanes", "active", "scheduled", "dead", "parents"):
        assert value(found, "emq_jobs", queue, state) == 1
        assert 0 <= value(found, "emq_oldest_job_seconds", queue, state) < 60
    assert value(found, "emq_jobs_finished", queue, "completed") == 1
    assert value(found, "emq_jobs_finished", queue, "failed") == 1
    assert value(found, "emq_overdue_seconds", queue) == 0
    assert value(found, "emq_paused", queue) == 0


async def test_empty_paused_queue_reports_paused_and_no_ages(conn: emq.Connector, queue: str) -> None:
    await conn.queue(queue).admin.pause()
    found = await metrics.of_queue(conn.queue(queue))

    assert value(found, "emq_paused", queue) == 1
    assert value(found, "emq_jobs", queue, "pending") == 0
    assert {metric.name: metric.samples for metric in found}["emq_oldest_job_seconds"] == {}


async def test_worker_metrics_report_held_jobs_and_lease_extensions_by_executor(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    leave = asyncio.Event()

    async def wait(job: emq.HeldJob) -> None:
        await leave.wait()

    async with running(emq.Worker(conn.queue(queue), wait)) as worker:
        await enqueued(jobs, 1)

        await until(lambda: worker.stats.running)
        for _ in range(3):
            await extend_now(worker)
        during = metrics.of_worker(queue, worker.stats)
        leave.set()
        await until(lambda: worker.stats.completed == 1)
        after = metrics.of_worker(queue, worker.stats)

    assert value(during, "emq_worker_held", queue) == value(during, "emq_leases_held", queue) == 1
    assert value(during, "emq_lease_extensions", queue, "scripts") >= 3
    assert value(during, "emq_lease_extensions", queue, "native") == 0
    assert value(during, "emq_leases_extended", queue) >= 3
    assert 0 <= value(during, "emq_worker_claim_age_seconds", queue) < 30
    assert value(after, "emq_worker_held", queue) == 0
    assert value(after, "emq_worker_jobs", queue, "completed") == 1
    assert value(after, "emq_leases_lost", queue) == 0


async def test_worker_metrics_count_lost_leases_and_reaped_jobs(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    (id,) = await enqueued(jobs, 1)
    tries = 0

    async def work(job: emq.HeldJob) -> None:
        nonlocal tries
        tries += 1
        if tries == 1:  # the new holder does nothing, so its lease expires
            await steal(conn, queue, id)
            await extend_now(worker)
            await asyncio.sleep(3600)

    options = emq.WorkerOptions(beat_ms=20, concurrency=2)
    async with running(emq.Worker(conn.queue(queue), work, options=options)) as worker:
        await until(lambda: worker.stats.lost)
        await age_on_server(jobs, 30)
        await until(lambda: worker.stats.completed == 1)
        found = metrics.of_worker(queue, worker.stats)

    assert value(found, "emq_worker_moved", queue, "reaped") == 1
    assert value(found, "emq_worker_jobs", queue, "lost") == 1
    assert value(found, "emq_leases_lost", queue) == 1


async def test_metrics_follow_prometheus_naming_and_have_help_text(conn: emq.Connector, queue: str) -> None:
    found = [*await metrics.of_queue(conn.queue(queue)), *metrics.of_worker(queue, WorkerStats())]

    assert len({metric.name for metric in found}) == len(found)
    for metric in found:
        assert re.fullmatch(r"emq_[a-z_]+", metric.name)
        assert not metric.name.endswith("_total")
        assert metric.help.endswith(".")
        assert all(len(labels) == len(metric.labels) for labels in metric.samples)
