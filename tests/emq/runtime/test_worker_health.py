"""A worker inside an application reports that it is stuck, and never ends the process."""

from __future__ import annotations

import asyncio
import threading
from datetime import timedelta

import pytest

import emq
from emq.worker.running import health
from emq.worker.running.health import Stuck
from tests.emq.runtime.conftest import TIMEOUT_MS, enqueued, time_out_in_thread
from tests.support.steps import age_calls, block_for
from tests.support.waiting import running, until

LANE = emq.group("USR", 1)


@pytest.fixture(autouse=True)
def stuck_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    """Count a handler as stuck as soon as it outlives its call."""
    monkeypatch.setattr(health, "STUCK_AFTER_LEASES", 0)


@pytest.mark.slow
async def test_a_worker_is_stuck_only_while_a_timed_out_thread_runs(jobs: emq.Queue) -> None:
    long, cancelled, hung = await enqueued(jobs, 3)
    ends, started = {id: threading.Event() for id in (long, cancelled, hung)}, set()

    def wait(id: str) -> None:
        started.add(id)
        ends[id].wait(90)

    async def handle(job: emq.HeldJob) -> None:
        await asyncio.to_thread(wait, job.id)

    options = emq.WorkerOptions(
        timeout_ms=lambda claim: TIMEOUT_MS if claim.id == hung else None, max_attempts=1
    )
    async with running(emq.Worker(jobs, handle, options=options)) as worker:
        await until(lambda: len(started) == 3)
        age_calls(worker, TIMEOUT_MS / 1_000)
        await jobs.cancel(cancelled)
        await until(lambda: worker.stats.overdue == 2)
        await until(lambda: worker.stuck == Stuck.HANDLER)

        ends[hung].set()
        await until(lambda: worker.stats.overdue == 1)
        assert (worker.stuck, worker.stats.running) == (None, 1)
        ends[long].set()
        ends[cancelled].set()


async def test_until_empty_returns_once_only_a_stuck_handler_remains(jobs: emq.Queue) -> None:
    await jobs.lanes.enqueue(LANE, hung := emq.mint("JOB"), "")
    end = threading.Event()

    async def handle(job: emq.HeldJob) -> None:
        await time_out_in_thread(worker, end)

    worker = emq.Worker(
        jobs,
        handle,
        options=emq.WorkerOptions(timeout_ms=TIMEOUT_MS, beat_ms=20, backoff=emq.fixed(ms=600_000)),
    )
    await asyncio.wait_for(worker.run(until_empty=True), 60)
    end.set()

    assert (worker.stuck, await jobs.admin.state(hung)) == (Stuck.HANDLER, "scheduled")


async def test_a_blocked_loop_is_stuck_until_it_recovers_and_another_queue_is_not_blamed(
    jobs: emq.Queue,
) -> None:
    other = jobs.conn.queue(f"{jobs.name}.other")
    (innocent,) = await enqueued(other, 1)
    recovered, seen, options = asyncio.Event(), [], emq.WorkerOptions(lease_ms=600_000)

    def block() -> None:
        for each in (neighbour, worker):
            block_for(each, 3 * 600)
        seen.extend([neighbour.stuck, worker.stuck])
        recovered.set()

    async def handle(job: emq.HeldJob) -> None:
        if job.id != innocent:
            asyncio.get_running_loop().call_soon(block)  # a callback does not show which job it belongs to
        await recovered.wait()

    async with (
        running(emq.Worker(other, handle, options=options)) as neighbour,
        running(emq.Worker(jobs, handle, options=options)) as worker,
    ):
        await until(lambda: neighbour.stats.running == 1)
        await enqueued(jobs, 1)
        await until(lambda: neighbour.stats.completed == 1)
        await until(lambda: worker.stuck is None)

    assert seen == [Stuck.LOOP] * 2
    assert (neighbour.stats.claimed, neighbour.stats.lost) == (1, 0)


async def test_stop_claiming_outlasts_the_grace_period_until_stop_shortens_it(jobs: emq.Queue) -> None:
    first, second, third = await enqueued(jobs, 3)
    ends = {first: asyncio.Event(), second: asyncio.Event()}

    async def handle(job: emq.HeldJob) -> None:
        await ends[job.id].wait()

    async with running(
        emq.Worker(jobs, handle, options=emq.WorkerOptions(concurrency=2, grace_ms=1))
    ) as worker:
        await until(lambda: worker.stats.running == 2)
        worker.stop_claiming()
        await asyncio.sleep(0.02)
        ends[first].set()
        await until(lambda: worker.stats.completed == 1)
        worker.stop(grace_ms=timedelta(0))
        await asyncio.wait_for(worker.stopped(), 60)

    assert await jobs.admin.states([second, third]) == ["pending", "pending"]
    assert worker.stats.claimed == 2
