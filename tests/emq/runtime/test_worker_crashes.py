"""A job that crashes its worker is the only one to be dead-lettered."""

from __future__ import annotations

import asyncio
import sys
from dataclasses import replace

import pytest

import emq
from tests.emq.core.makers import Maker
from tests.emq.runtime.conftest import enqueued, until
from tests.emq.runtime.working import running

RERUN = emq.WorkerOptions(max_attempts=1, rerun_interrupted=True)

WORKER = """
import asyncio, os, sys
import emq

async def handle(job):
    await asyncio.sleep(0)
    if job.payload == b"crash":
        os._exit(9)
    await asyncio.sleep(0.01)

async def main():
    async with emq.connect(sys.argv[1]) as conn:
        options = emq.WorkerOptions(max_attempts=int(sys.argv[3]), rerun_interrupted=sys.argv[3] == "1")
        await emq.Worker(conn.queue(sys.argv[2]), handle, options=options).run(until_empty=True)

asyncio.run(main())
"""


async def expire_all(make: Maker) -> None:
    for id in await make.members(make.keys.active):
        await make.expire_lease(id)
    await make.jobs.reap()


@pytest.mark.usefixtures("starts_processes")
@pytest.mark.parametrize(("attempts", "crashes"), [(1, 2), (4, 4)])
async def test_only_the_crashing_job_dies(valkey_url: str, queue: str, attempts: int, crashes: int) -> None:
    async with emq.connect(valkey_url) as conn:
        make = Maker(conn, queue)
        await enqueued(make.jobs, 5)
        poison = await make.waiting(b"crash")
        await make.jobs.lanes.enqueue_many([(emq.group("CUS", n % 2), emq.mint("JOB"), "") for n in range(5)])

        codes: list[int] = []
        while 0 not in codes and len(codes) < 10:
            worker = await asyncio.create_subprocess_exec(
                sys.executable, "-c", WORKER, valkey_url, queue, str(attempts)
            )
            codes.append(await asyncio.wait_for(worker.wait(), 60))
            await expire_all(make)

        assert await make.members(make.keys.dead) == [poison]
        assert (await make.jobs.counts()).completed == 10
        assert codes == [9] * crashes + [0]


async def test_jobs_of_a_killed_worker_rerun_concurrently_without_using_an_attempt(make: Maker) -> None:
    await enqueued(make.jobs, 3)
    await make.jobs.claim_batch(3)
    await expire_all(make)
    together, attempts = asyncio.Barrier(3), list[int]()

    async def handle(job: emq.HeldJob) -> None:
        attempts.append(job.attempt)
        await together.wait()

    async with running(emq.Worker(make.jobs, handle)) as worker:
        await until(lambda: worker.stats.completed == 3)

    assert attempts == [1, 1, 1]


class BusyWorker:
    """A worker on another queue of this process, with one long job."""

    def __init__(self, conn: emq.Connector, queue: str) -> None:
        self.jobs = conn.queue(queue + ".other")
        self.go = asyncio.Event()
        self.worker = emq.Worker(self.jobs, self.handle)

    async def handle(self, job: emq.HeldJob) -> None:
        await self.go.wait()


async def test_suspect_job_waits_until_the_other_workers_in_the_process_are_idle(
    make: Maker, conn: emq.Connector, queue: str
) -> None:
    other, company = BusyWorker(conn, queue), list[int]()
    await enqueued(other.jobs, 1)
    await make.reaped()

    async def handle(job: emq.HeldJob) -> None:
        await enqueued(other.jobs, 1)
        await asyncio.sleep(0.05)
        company.append(other.worker.stats.completed + other.worker.stats.held)

    async with running(other.worker):
        await until(lambda: other.worker.stats.held == 1)
        async with running(emq.Worker(make.jobs, handle, options=RERUN)) as worker:
            await until(lambda: worker.stats.held == 1)
            await asyncio.sleep(0.1)
            assert not company
            other.go.set()
            await until(lambda: other.worker.stats.completed == 2)

    assert company == [1]


@pytest.mark.parametrize(("lease_ms", "outcome"), [(600, "delayed"), (600_000, "released")])
async def test_suspect_job_that_cannot_be_isolated_is_returned_without_using_an_attempt(
    make: Maker, conn: emq.Connector, queue: str, lease_ms: int, outcome: str
) -> None:
    other = BusyWorker(conn, queue)
    await enqueued(other.jobs, 1)
    await make.reaped()
    worker = emq.Worker(make.jobs, other.handle, options=replace(RERUN, lease_ms=lease_ms))

    async with running(other.worker):
        await until(lambda: other.worker.stats.held == 1)
        async with running(worker):
            await until(lambda: bool(worker.stats.delayed if outcome == "delayed" else worker.stats.held))
        other.go.set()

    assert getattr(worker.stats, outcome) == 1
    async with running(emq.Worker(make.jobs, other.handle, options=RERUN)) as worker:
        await until(lambda: worker.stats.completed == 1)
