"""Jobs that a worker cannot run go back to the queue without losing an attempt."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Sequence

import pytest

import emq
from emq.worker.running.dispatcher import MAX_WAIT_S
from tests.emq.runtime.conftest import enqueued
from tests.support.steps import release_late
from tests.support.waiting import running, until


class FastThenWaitingHandler:
    """A handler for which the first ``fast`` jobs are instant, so that it prefetches, and the rest wait for ``go``."""

    def __init__(self, fast: int) -> None:
        self.fast = fast
        self.started: list[emq.HeldJob] = []
        self.go = asyncio.Event()

    async def __call__(self, job: emq.HeldJob) -> None:
        self.started.append(job)
        if len(self.started) > self.fast:
            await self.go.wait()


async def attempts_of_waiting(jobs: emq.Queue) -> dict[str, int]:
    return {claim.id: claim.attempt for claim in await jobs.claim_batch(1_000)}


@pytest.mark.usefixtures("always_prefetch")
async def test_stop_releases_unstarted_jobs_while_running_ones_finish(jobs: emq.Queue) -> None:
    ids, handler = await enqueued(jobs, 160), FastThenWaitingHandler(100)
    worker = emq.Worker(jobs, handler, options=emq.WorkerOptions(concurrency=2, max_attempts=1, prefetch=400))
    async with running(worker):
        await until(lambda: len(handler.started) == 102 and worker.stats.held > 2)

        worker.stop()

        await until(lambda: worker.stats.released == worker.stats.claimed - 102)
        assert await attempts_of_waiting(jobs) == dict.fromkeys(ids[102:], 1)
        handler.go.set()
    assert len(handler.started) == worker.stats.completed == 102


@pytest.mark.slow
@pytest.mark.realtime
async def test_jobs_prefetched_behind_slow_ones_go_to_an_idle_worker(jobs: emq.Queue) -> None:
    await enqueued(jobs, 160)
    slow, fast = FastThenWaitingHandler(100), FastThenWaitingHandler(1_000)
    options = emq.WorkerOptions(concurrency=2, max_attempts=1, prefetch=400)
    async with running(emq.Worker(jobs, slow, options=options)):
        await until(lambda: len(slow.started) == 102)

        async with running(emq.Worker(jobs, fast, options=options)) as idle:
            await until(lambda: idle.stats.completed == 58)
        slow.go.set()


@pytest.mark.usefixtures("always_prefetch")
async def test_an_urgent_job_overtakes_prefetched_ones_and_the_rest_keep_their_order(jobs: emq.Queue) -> None:
    urgent, ids, handler = emq.mint("JOB"), await enqueued(jobs, 160), FastThenWaitingHandler(100)
    worker = emq.Worker(jobs, handler, options=emq.WorkerOptions(concurrency=1))
    async with running(worker):
        await until(lambda: len(handler.started) == 101 and worker.stats.held == 60)
        await jobs.enqueue(urgent, "")
        await until(lambda: worker.stats.held == 61)  # it waits behind the others
        release_late(worker)
        await until(lambda: worker.stats.released == 60)
        handler.go.set()
        await until(lambda: worker.stats.completed == 161)

    assert [job.id for job in handler.started] == [*ids[:101], urgent, *ids[101:]]


@pytest.mark.slow
@pytest.mark.parametrize(("prefetch", "batch", "max_held"), [(0, 1, 2), (5, 1, 7), (9, 10, 20), (25, 10, 40)])
async def test_prefetch_option_limits_the_number_of_waiting_jobs(
    jobs: emq.Queue, prefetch: int, batch: int, max_held: int
) -> None:
    await enqueued(jobs, 200)
    held: list[int] = []

    async def handle(_: Sequence[emq.HeldJob]) -> None:
        held.append(worker.stats.held)
        await asyncio.sleep(0)

    options = emq.WorkerOptions(concurrency=2, batch=batch, prefetch=prefetch)
    worker = emq.Worker(jobs, batch=handle, options=options)
    await worker.run(until_empty=True)

    assert max(held) <= max_held
    assert worker.stats.completed == 200


@pytest.mark.parametrize("how", ["stop", "cancel"])
@pytest.mark.parametrize("cleanup", ["raises", "returns", "fails"])
async def test_an_interrupted_job_is_released_and_its_token_fenced(
    jobs: emq.Queue, how: str, cleanup: str
) -> None:
    (id,) = await enqueued(jobs, 1)
    started: list[emq.HeldJob] = []

    async def handle(job: emq.HeldJob) -> None:
        started.append(job)
        try:
            await asyncio.Event().wait()
        except asyncio.CancelledError:
            if cleanup == "raises":
                raise
            if cleanup == "fails":
                raise ConnectionError("closed during cleanup") from None

    options = emq.WorkerOptions(max_attempts=1, rerun_interrupted=True, grace_ms=10)
    worker = emq.Worker(jobs, handle, options=options)
    run = asyncio.create_task(worker.run())
    await until(lambda: bool(started))

    (worker.stop if how == "stop" else run.cancel)()
    await worker.stopped()

    assert not started[0].lease.held
    with pytest.raises(emq.Stale):
        await jobs.complete(id, started[0].token)
    assert await attempts_of_waiting(jobs) == {id: 1}


@pytest.mark.slow
@pytest.mark.parametrize("remember_ms", [60_000, 0])
async def test_cancelling_stops_a_running_job_without_waiting_for_a_lease_extension(
    conn: emq.Connector, queue: str, remember_ms: int
) -> None:
    jobs = emq.Queue(conn, queue, remember_ms=remember_ms)
    (first, _), handler = await enqueued(jobs, 2), FastThenWaitingHandler(0)
    async with running(emq.Worker(jobs, handler, options=emq.WorkerOptions(lease_ms=3_600_000))) as worker:
        await until(lambda: len(handler.started) == 2)

        await jobs.cancel(first)

        await until(lambda: worker.stats.held == 1)
        assert [job.lease.held for job in handler.started] == [False, True]
        assert handler.started[0].lease.cancelled == bool(remember_ms)
        handler.go.set()


@pytest.mark.usefixtures("always_prefetch")
async def test_a_cancelled_job_that_was_prefetched_does_not_start(jobs: emq.Queue) -> None:
    ids, handler = await enqueued(jobs, 110), FastThenWaitingHandler(100)
    async with running(emq.Worker(jobs, handler, options=emq.WorkerOptions(concurrency=1))) as worker:
        await until(lambda: len(handler.started) == 101 and worker.stats.held == 10)

        await jobs.cancel(ids[101])
        release_late(worker)

        await until(lambda: worker.stats.held == 1)
        handler.go.set()
        await until(lambda: worker.stats.completed == 109)
    assert ids[101] not in [job.id for job in handler.started]


async def test_jobs_start_even_if_the_event_loop_always_lags(
    jobs: emq.Queue, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("emq.worker.running.dispatcher.MAX_WAIT_S", MAX_WAIT_S / 100)
    await enqueued(jobs, 2)

    async def host() -> None:
        while True:
            time.sleep(MAX_WAIT_S / 50)
            await asyncio.sleep(0)

    lagging = asyncio.create_task(host())
    async with running(emq.Worker(jobs, FastThenWaitingHandler(2))) as worker:
        await until(lambda: worker.stats.completed == 2)
        lagging.cancel()
    assert worker.stats.released
