"""Prefetching: fast handlers never wait for a claim, and jobs do not wait long behind a slow one."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import Any

import pytest

import emq
from emq.worker.claiming.prefetch import MAX_WINDOW_S, Prefetch
from tests.emq.lanes.consistency import A
from tests.emq.runtime.conftest import enqueued, steal, until_saturated
from tests.support.steps import extend_now
from tests.support.waiting import running, until


class PausingHandler:
    """A handler that is instant except for job number ``at``, where it waits for ``go``."""

    def __init__(self, at: int) -> None:
        self.given: list[str] = []
        self.go = asyncio.Event()
        self._at = at

    async def each(self, job: emq.HeldJob) -> None:
        self.given.append(job.id)
        if len(self.given) == self._at:
            await self.go.wait()


@pytest.mark.slow
async def test_slow_handlers_get_no_prefetched_jobs(conn: emq.Connector, jobs: emq.Queue, queue: str) -> None:
    await enqueued(jobs, 8)
    peak = ended = 0

    async def each(job: emq.HeldJob) -> None:
        nonlocal peak, ended
        peak = max(peak, worker.stats.claimed - ended)
        await asyncio.sleep(MAX_WINDOW_S + 0.01)  # slow claims widen the window up to this limit
        ended += 1

    worker = emq.Worker(conn.queue(queue), each, options=emq.WorkerOptions(concurrency=2))
    async with running(worker):
        await until(lambda: worker.stats.completed == 8)

    assert peak == 2


async def test_fast_handlers_get_a_bounded_number_of_prefetched_jobs(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await enqueued(jobs, 2_000)
    handler = PausingHandler(at=1_000)
    worker = emq.Worker(conn.queue(queue), handler.each, options=emq.WorkerOptions(concurrency=1))
    async with running(worker):
        await until(lambda: len(handler.given) == 1_000)
        await until_saturated(worker)

        assert 0 <= worker.stats.claimed - worker.stats.released - 1_000 <= 400
        handler.go.set()
        await until(lambda: worker.stats.completed == 2_000)
    assert len(set(handler.given)) == len(handler.given) == 2_000


@pytest.mark.usefixtures("always_prefetch")
async def test_prefetched_job_whose_lease_is_lost_does_not_start(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    ids = await enqueued(jobs, 400)
    handler = PausingHandler(at=150)
    options = emq.WorkerOptions(concurrency=1, beat_ms=600_000)
    worker = emq.Worker(conn.queue(queue), handler.each, options=options)
    async with running(worker):
        await until(lambda: len(handler.given) == 150)
        await until(lambda: worker.stats.claimed > 150)
        last = ids[worker.stats.claimed - 1]

        again = await steal(conn, queue, last)
        await extend_now(worker)
        assert worker._keeper.lost == 1
        handler.go.set()

        await until(lambda: worker.stats.completed + worker.stats.lost == 400)
        assert worker.stats.lost == 1
    assert last not in handler.given
    await jobs.complete(again.id, again.token)


async def test_a_stopping_worker_completes_or_releases_every_prefetched_batch(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await enqueued(jobs, 1_000)
    given: list[str] = []

    async def batch(held: Sequence[emq.HeldJob]) -> None:
        given.extend(job.id for job in held)
        if len(given) >= 300:
            worker.stop()

    worker = emq.Worker(conn.queue(queue), batch=batch)
    async with asyncio.timeout(60):
        await worker.run()

    counts = await jobs.counts()
    assert (
        worker.stats.claimed - worker.stats.released
        == worker.stats.completed
        == len(given)
        == counts.completed
    )
    assert (counts.active, counts.pending) == (0, 1_000 - len(given))


@pytest.mark.usefixtures("always_prefetch")
@pytest.mark.parametrize("in_lanes", [False, True])
async def test_large_payloads_are_not_prefetched(jobs: emq.Queue, in_lanes: bool) -> None:
    items = [(emq.mint("JOB"), b"x" * size) for size in [100] * 50 + [600_000] * 8]
    await (jobs.lanes.enqueue_many([(A, *item) for item in items]) if in_lanes else jobs.enqueue_many(items))
    go, large = asyncio.Event(), list[str]()

    async def handle(job: emq.HeldJob) -> None:
        if len(job.payload) > 100:
            large.append(job.id)
            await go.wait()

    async with running(emq.Worker(jobs, handle, options=emq.WorkerOptions(concurrency=2))) as worker:
        await until(lambda: len(large) == 2)
        await until_saturated(worker)
        held = worker.stats.held
        go.set()
        await until(lambda: worker.stats.completed == 58)

    assert (held, worker.stats.claimed) == (2, 58)


async def test_a_worker_with_one_slot_counts_an_outcome_before_it_claims_again(
    jobs: emq.Queue, monkeypatch: pytest.MonkeyPatch
) -> None:
    complete_many, counted = emq.Lanes._complete_many, list[int]()

    async def slowly(lanes: emq.Lanes, *arguments: Any) -> Any:
        await asyncio.sleep(0.05)  # as on a server that must load the script first
        return await complete_many(lanes, *arguments)

    async def handle(job: emq.HeldJob) -> None:
        counted.append(worker.stats.completed)

    monkeypatch.setattr(emq.Lanes, "_complete_many", slowly)
    await enqueued(jobs, 2)
    worker = emq.Worker(jobs, handle, options=emq.WorkerOptions(concurrency=1))
    await worker.run(until_empty=True)

    assert counted == [0, 1]


@pytest.mark.parametrize(
    ("claims_s", "calls"), [([0.0002], 0), ([0.5, 0.013], 27), ([0.013, 0.5], 27), ([2], 32)]
)
def test_a_distant_server_lengthens_the_prefetch_window_up_to_a_limit(
    claims_s: list[float], calls: int
) -> None:
    prefetch = Prefetch(emq.WorkerOptions(), jobs_per_call=1)
    prefetch.record_call(0.05)

    for claim_s in claims_s:
        prefetch.record_round_trip(claim_s)

    assert prefetch.calls(slots=16) == calls
