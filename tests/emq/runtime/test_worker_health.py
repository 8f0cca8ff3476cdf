"""A worker inside an application reports that it is stuck, and never ends the process."""

from __future__ import annotations

import asyncio
import threading
from datetime import timedelta

import pytest

import emq
from emq.worker.running import health, loop_guard
from emq.worker.running.health import Stuck
from tests.emq.runtime.conftest import enqueued
from tests.support.waiting import eventually, running, until

LANE = emq.group("USR", 1)


@pytest.fixture(autouse=True)
def stuck_soon(monkeypatch: pytest.MonkeyPatch) -> None:
    """Get stuck after 0.3 s, while leases stay long enough for a busy machine."""
    for module in (health, loop_guard):
        monkeypatch.setattr(module, "STUCK_AFTER_LEASES", 0.01)


@pytest.mark.slow
async def test_a_worker_is_stuck_only_while_a_timed_out_thread_runs(jobs: emq.Queue) -> None:
    long, cancelled, hung = await enqueued(jobs, 3)
    ends, started = {id: threading.Event() for id in (long, cancelled, hung)}, set()

    async def handle(job: emq.HeldJob) -> None:
        started.add(job.id)
        await asyncio.to_thread(ends[job.id].wait, 90)

    options = emq.WorkerOptions(timeout_ms=lambda claim: 50 if claim.id == hung else None, max_attempts=1)
    async with running(emq.Worker(jobs, handle, options=options)) as worker:
        await until(lambda: len(started) == 3)
        await jobs.cancel(cancelled)
        await until(lambda: worker.stats.overdue == 2)
        await until(lambda: worker.stuck == Stuck.HANDLER)
        await asyncio.sleep(0.3)  # now the cancelled handler is past the limit too

        ends[hung].set()
        await until(lambda: worker.stats.overdue == 1)
        assert (worker.stuck, worker.stats.running) == (None, 1)
        ends[long].set()
        ends[cancelled].set()


async def test_until_empty_returns_once_only_a_stuck_handler_remains(jobs: emq.Queue) -> None:
    await jobs.lanes.enqueue(LANE, hung := emq.mint("JOB"), "")
    end = threading.Event()

    async def handle(job: emq.HeldJob) -> None:
        await asyncio.to_thread(end.wait, 90)

    worker = emq.Worker(jobs, handle, options=emq.WorkerOptions(timeout_ms=50, beat_ms=20))
    await asyncio.wait_for(worker.run(until_empty=True), 60)
    end.set()

    assert (worker.stuck, await jobs.admin.state(hung)) == (Stuck.HANDLER, "scheduled")


async def test_a_blocked_loop_is_stuck_until_it_recovers_and_another_queue_is_not_blamed(
    jobs: emq.Queue,
) -> None:
    other = jobs.conn.queue(f"{jobs.name}.other")
    (innocent,) = await enqueued(other, 1)
    recovered = asyncio.Event()

    def block() -> None:
        eventually(lambda: neighbour.stuck == worker.stuck == Stuck.LOOP, within_s=60)
        recovered.set()

    async def handle(job: emq.HeldJob) -> None:
        if job.id != innocent:
            asyncio.get_running_loop().call_soon(block)  # a callback does not show which job it belongs to
        await recovered.wait()

    async with running(emq.Worker(other, handle)) as neighbour, running(emq.Worker(jobs, handle)) as worker:
        await until(lambda: neighbour.stats.running == 1)
        await enqueued(jobs, 1)
        await until(lambda: neighbour.stats.completed == 1)
        await until(lambda: worker.stuck is None)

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
