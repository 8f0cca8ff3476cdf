"""An idle worker sends few commands, and makes none of the checks that only held jobs need."""

from __future__ import annotations

import asyncio
from collections import Counter

import pytest

import emq
from emq.connection.delivery import Delivery
from emq.worker.running import cancellations, loop_guard
from emq.worker.upkeep import maintenance
from tests.support.waiting import running, until

TICKS = 10


@pytest.fixture
def counts(monkeypatch: pytest.MonkeyPatch) -> Counter[str]:
    """Count a worker's ticks, requests and checks."""
    counts: Counter[str] = Counter()

    def count(owner: object, name: str, key: str) -> None:
        function = getattr(owner, name)

        def counting(*args: object) -> object:
            counts[key] += 1
            return function(*args)

        monkeypatch.setattr(owner, name, counting)

    monkeypatch.setattr(cancellations, "POLL_INTERVAL_S", 0.002)
    monkeypatch.setattr(loop_guard, "SAMPLE_INTERVAL_S", 0.002)
    monkeypatch.setattr(maintenance, "COPY_INTERVAL_TICKS", 100_000)
    monkeypatch.setattr("emq.worker.claiming.waiting.WAIT_TICKS", 100_000)
    count(maintenance.Maintenance, "_sleep_until", "ticks")
    count(Delivery, "run", "requests")
    count(loop_guard.LoopGuard, "_sample", "loop samples")
    count(cancellations, "_check_running_jobs", "cancellation checks")
    return counts


@pytest.mark.parametrize("has_schedule", [False, True])
async def test_an_idle_worker_checks_nothing_and_sends_one_request_per_tick(
    conn: emq.Connector, queue: str, jobs: emq.Queue, counts: Counter[str], has_schedule: bool
) -> None:
    if has_schedule:
        await jobs.repeats.cron("report", "0 3 29 2 *", "")
    release = asyncio.Event()

    async def each(job: emq.HeldJob) -> None:
        await release.wait()

    worker = emq.Worker(conn.queue(queue), each, options=emq.WorkerOptions(beat_ms=20, lease_ms=3_600_000))
    async with running(worker):
        await until(lambda: counts["ticks"] > 0)
        await jobs.enqueue(emq.mint("JOB"), b"")
        await until(lambda: counts["loop samples"] >= 3 and counts["cancellation checks"] >= 3)
        release.set()
        await until(lambda: worker.stats.completed == 1 and not worker._deputy.guard.busy)
        settled_tick = counts["ticks"] + 3
        await until(lambda: counts["ticks"] >= settled_tick)

        counts.clear()
        claimed_at = worker.stats.claimed_at
        await until(lambda: counts["ticks"] >= TICKS)
        idle = counts.copy()
        assert worker.stats.claimed_at > claimed_at  # readiness checks rely on it

    assert (idle["loop samples"], idle["cancellation checks"]) == (0, 0)
    # The margin is for a heartbeat, and a request that had begun when counting did.
    assert idle["requests"] <= idle["ticks"] + 3
