"""A job that crashes its worker is the only one to be dead-lettered."""

from __future__ import annotations

import asyncio
import itertools
import sys
import threading
from collections.abc import Awaitable, Callable
from dataclasses import replace
from types import SimpleNamespace

import pytest

import emq
from emq.worker.claiming import isolation
from tests.emq.core.makers import Maker
from tests.emq.runtime.conftest import enqueued
from tests.support.log_events import records
from tests.support.waiting import running, until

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


async def reap_like_echomq(make: Maker) -> None:
    """Requeue every active job without a lane, leaving no record in its row."""
    for id in await make.members(make.keys.active):
        await make.conn.command("ZADD", make.keys.pending, 0, id)
        await make.conn.command("HSET", make.keys.job(id), "state", "pending")
        await make.conn.command("ZREM", make.keys.active, id)


async def lose_worker(make: Maker, reap: Callable[[Maker], Awaitable[None]] = expire_all) -> list[emq.Claim]:
    """Claim every job as a worker does, and let the leases expire."""
    claims, _ = await make.jobs.lanes.claim_any_and_look(100, review=True, vacates=True)
    await reap(make)
    return claims


async def suspects(make: Maker, count: int, expiries: int = 2) -> list[str]:
    ids = await enqueued(make.jobs, count)
    for _ in range(expiries):
        await lose_worker(make)
    return ids


@pytest.mark.thorough
@pytest.mark.sampled(1)
@pytest.mark.slow
@pytest.mark.parametrize(("attempts", "crashes"), [(1, 3), (4, 4)])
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
            # Make the postponed suspects due at once, because the next worker would not wait for them.
            for id in await make.members(make.keys.schedule):
                await conn.command("ZADD", make.keys.schedule, 1, id)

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


async def test_suspects_run_one_at_a_time_while_every_queue_keeps_working(
    make: Maker, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("emq.worker.claiming.isolation.SUSPECT_DELAY_S", (0.03, 0.03))
    other = Maker(make.conn, make.jobs.name + ".other")
    ids = [*await suspects(make, 7), *await suspects(other, 1)]
    go, on_trial, runs = asyncio.Event(), set[str](), list[tuple[int, int]]()

    async def handle(job: emq.HeldJob) -> None:
        if job.id in ids:
            on_trial.add(job.id)
            runs.append((len(on_trial), job.attempt))
            await go.wait()
            on_trial.remove(job.id)

    options = emq.WorkerOptions(max_attempts=3)
    first, second = (emq.Worker(each.jobs, handle, options=options) for each in (make, other))
    async with running(first), running(second):
        await until(lambda: bool(on_trial))
        await make.waiting()
        await other.waiting()
        await until(lambda: first.stats.completed == second.stats.completed == 1)
        go.set()
        await until(lambda: first.stats.completed + second.stats.completed == 10)

    assert runs == [(1, 1)] * 8


async def test_a_crash_beside_other_jobs_costs_a_suspect_no_attempt(make: Maker) -> None:
    (id,), attempts = await suspects(make, 1), list[int]()

    async def handle(job: emq.HeldJob) -> None:
        attempts.append(job.attempt)
        if len(attempts) == 1:  # as if another job had crashed the process
            await expire_all(make)
            job.lease.lose()

    async with running(emq.Worker(make.jobs, handle, options=emq.WorkerOptions(max_attempts=2))) as worker:
        await until(lambda: worker.stats.completed + worker.stats.dead == 1)

    assert (attempts, await make.jobs.admin.state(id)) == ([1, 1], "completed")


@pytest.mark.parametrize("failed_before", [False, True])
async def test_leases_that_echomq_reaps_are_excused_too(make: Maker, failed_before: bool) -> None:
    await make.waiting()
    if failed_before:
        (claim,) = await make.jobs.claim_batch(1)
        await make.jobs.retry(claim.id, claim.token, delay_ms=0, error="jam")
        await make.jobs.promote()

    claims = [claim for _ in range(3) for claim in await lose_worker(make, reap_like_echomq)]

    assert [claim.attempt for claim in claims] == [1 + failed_before] * 3
    assert [getattr(claim, "strikes", 0) for claim in claims] == [0, 1, 2]


async def test_a_failure_that_echomq_records_is_not_taken_for_an_expired_lease(make: Maker) -> None:
    claim = await make.active()
    await make.conn.command("HSET", make.keys.job(claim.id), "last_error", "jam")
    await reap_like_echomq(make)  # its retry and promotion leave the same row

    (claim,) = await lose_worker(make)

    assert (type(claim), claim.attempt) == (emq.Claim, 2)


class BusyWorker:
    """A worker on another queue of this process, with one long job."""

    def __init__(self, conn: emq.Connector, queue: str) -> None:
        self.jobs = conn.queue(queue + ".other")
        self.go = asyncio.Event()
        self.worker = emq.Worker(self.jobs, self.handle)

    async def handle(self, job: emq.HeldJob) -> None:
        await self.go.wait()


async def test_suspect_that_crashed_in_its_trial_waits_until_the_process_is_idle(
    make: Maker, conn: emq.Connector, queue: str
) -> None:
    other, company = BusyWorker(conn, queue), list[int]()
    await enqueued(other.jobs, 1)
    await suspects(make, 1, expiries=2)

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


@pytest.mark.parametrize("end", ["the thread returns", "the worker is stuck"])
async def test_suspect_stays_alone_while_its_thread_outlives_the_timeout(make, monkeypatch, end):
    """The server still blames the suspect for any crash, because the worker holds its lease."""
    await suspects(make, 1, expiries=3)
    returns, others = threading.Event(), []

    async def handle(job):
        if job.payload == b"other":
            others.append(job.id)
        else:
            await asyncio.to_thread(returns.wait, 60)

    options = emq.WorkerOptions(
        max_attempts=3, timeout_ms=50, lease_ms=600_000, backoff=emq.fixed(ms=600_000)
    )
    async with running(emq.Worker(make.jobs, handle, options=options)) as worker:
        try:
            await until(lambda: bool(worker.stats.overdue))
            await make.waiting(b"other")
            assert isolation.in_progress()
            if end == "the thread returns":
                returns.set()
            else:
                monkeypatch.setattr("emq.worker.running.health.STUCK_AFTER_LEASES", 0)
            await until(lambda: bool(others))
        finally:
            returns.set()


@pytest.mark.parametrize("outcome", ["delayed", "released"])
async def test_suspect_job_that_cannot_be_isolated_is_returned_without_using_an_attempt(
    make: Maker, conn: emq.Connector, queue: str, monkeypatch: pytest.MonkeyPatch, outcome: str
) -> None:
    if outcome == "delayed":  # a lease passes between any two readings of the isolator's clock
        clock = SimpleNamespace(monotonic=itertools.count(step=601).__next__)
        monkeypatch.setattr("emq.worker.claiming.isolation.time", clock)
    other = BusyWorker(conn, queue)
    await enqueued(other.jobs, 1)
    (id,) = await suspects(make, 1, expiries=2)
    worker = emq.Worker(make.jobs, other.handle, options=replace(RERUN, lease_ms=600_000))

    async with running(other.worker):
        await until(lambda: other.worker.stats.held == 1)
        async with running(worker):
            await until(lambda: bool(worker.stats.delayed if outcome == "delayed" else worker.stats.held))
        other.go.set()

    assert getattr(worker.stats, outcome) == 1
    await conn.command("ZADD", make.keys.schedule, "XX", 1, id)
    async with running(emq.Worker(make.jobs, other.handle, options=RERUN)) as worker:
        await until(lambda: worker.stats.completed == 1)


async def test_a_worker_logs_the_jobs_that_it_recovers(make, jobs, caplog):
    async def handler(job): ...

    caplog.set_level("INFO", "emq.worker")
    await make.lapsed()

    await emq.Worker(jobs, handler).run(until_empty=True)

    assert [record.args for record in records(caplog, "emq.worker.reaped")] == [(jobs.name, 1)]
