"""A job with a single attempt runs at most once. tests/faults/workers shows the same with real processes."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Sequence
from typing import Any

import pytest

import emq
from emq.scripts import script
from emq.worker.policy import JobPolicy
from tests.emq.core.makers import Maker
from tests.emq.lanes.consistency import A, find_inconsistencies
from tests.emq.runtime.conftest import enqueued, expire_lease, until
from tests.emq.runtime.working import running
from tests.proxy import FaultProxy

ONCE = emq.WorkerOptions(max_attempts=1)


class Recorder:
    """A handler that records the ids of its jobs."""

    def __init__(self, policy: JobPolicy | None = None) -> None:
        self.calls: list[str] = []
        self._policy = policy

    def job_policy(self, claim: emq.Claim) -> JobPolicy | None:
        return self._policy

    async def __call__(self, job: emq.HeldJob) -> None:
        self.calls.append(job.id)


async def calls_of(jobs: emq.Queue, options: emq.WorkerOptions = ONCE, **policy: int) -> list[str]:
    """Run a worker until the queue is empty, and return the ids that its handler received."""
    handler = Recorder(JobPolicy(**policy))
    await emq.Worker(jobs, handler, options=options).run(until_empty=True)
    return handler.calls


async def reason(make: Maker, id: str) -> str:
    assert await make.jobs.admin.state(id) == "dead"
    return (await make.field(id, "last_error")).decode()


@pytest.mark.parametrize(
    ("options", "policy", "runs"),
    [
        ({"max_attempts": 1}, {}, False),
        ({"max_attempts": lambda claim: 1}, {}, False),
        ({}, {"max_attempts": 1}, False),
        ({"max_attempts": 1}, {"max_attempts": 2}, True),
        ({"max_attempts": 1, "rerun_interrupted": True}, {}, True),
        ({"rerun_interrupted": True}, {"max_attempts": 1}, True),
    ],
)
async def test_an_expired_lease_dead_letters_only_a_job_with_a_single_attempt(
    make: Maker, options: dict[str, Any], policy: dict[str, int], runs: bool
) -> None:
    id = (await make.reaped()).id

    assert await calls_of(make.jobs, emq.WorkerOptions(**options), **policy) == [id] * runs
    assert runs or "may have run" in await reason(make, id)


async def test_releasing_a_job_does_not_erase_an_earlier_expired_lease(make: Maker) -> None:
    id = (await make.reaped()).id
    claims, _ = await make.jobs.lanes.claim_any_and_look(1, review=True)
    await make.jobs.release_many(claims)

    assert await calls_of(make.jobs) == []
    assert "may have run" in await reason(make, id)


@pytest.mark.parametrize("older_worker", [False, True])
async def test_a_requeued_dead_letter_runs_once_more(make: Maker, older_worker: bool) -> None:
    id = (await make.reaped()).id
    await calls_of(make.jobs)
    assert await make.field(id, "excused") is None  # a requeue by 0.2.0 would not clear it
    if older_worker:
        await make.conn.command("HSET", make.keys.job(id), "excused", 1)

    await make.jobs.dead_letters.requeue(id)

    assert await calls_of(make.jobs) == [id]


async def test_requeued_dead_letters_are_not_run_in_isolation(make: Maker) -> None:
    ids, together = await enqueued(make.jobs, 2), asyncio.Barrier(2)
    for claim in await make.jobs.claim_batch(2):
        await make.expire_lease(claim.id)
    await make.jobs.reap()
    await calls_of(make.jobs)
    await make.jobs.dead_letters.requeue_many(ids)

    async def handle(job: emq.HeldJob) -> None:
        await together.wait()

    async with running(emq.Worker(make.jobs, handle, options=ONCE)) as worker:
        await until(lambda: worker.stats.completed == 2)


@pytest.mark.parametrize("how", ["stop", "cancel"])
async def test_shutdown_dead_letters_only_the_started_single_attempt_jobs_in_a_batch(
    make: Maker, how: str
) -> None:
    once, twice, unstarted = (emq.mint("JOB") for _ in range(3))
    await make.jobs.lanes.enqueue_many([(A, id, "") for id in (once, twice, unstarted)])
    started: list[emq.HeldJob] = []

    async def handle(jobs: Sequence[emq.HeldJob]) -> None:
        started.extend(jobs)
        await asyncio.Event().wait()

    options = emq.WorkerOptions(max_attempts=lambda claim: 1 + (claim.id == twice), batch=2, grace_ms=1)
    worker = emq.Worker(make.jobs, batch=handle, options=options)
    run = asyncio.create_task(worker.run())
    await until(lambda: bool(started))

    (worker.stop if how == "stop" else run.cancel)()
    await worker.stopped()

    assert "interrupted by a shutdown" in await reason(make, once)
    assert (worker.stats.dead, worker.stats.released) == (1, 1)
    assert not any(job.lease.held for job in started)
    assert await calls_of(make.jobs) == [twice, unstarted]
    assert await find_inconsistencies(make.conn, make.jobs.name) == []


async def test_a_job_that_lost_its_lease_before_it_started_is_released(
    make: Maker, monkeypatch: pytest.MonkeyPatch
) -> None:
    ids, calls = await enqueued(make.jobs, 2), list[str]()
    worker = emq.Worker(make.jobs, Recorder(), options=ONCE)
    track_many = worker._keeper.track_many

    def lose_the_first_leases(*arguments: Any) -> list[emq.Lease]:
        leases = track_many(*arguments)
        for lease in leases:
            calls.append(lease.id)
            if lease.token == 1:
                lease.lose()
        return leases

    monkeypatch.setattr(worker._keeper, "track_many", lose_the_first_leases)
    await worker.run(until_empty=True)

    assert sorted(calls) == sorted(ids * 2)
    assert (worker.stats.released, worker.stats.completed) == (2, 2)


async def test_a_claim_that_arrives_after_its_lease_has_expired_is_released(make: Maker) -> None:
    (id,), handler = await enqueued(make.jobs, 1), Recorder()
    worker = emq.Worker(make.jobs, handler, options=ONCE)

    worker._dispatcher.dispatch(await make.jobs.claim_batch(1), time.monotonic() - 60)
    await worker.run(until_empty=True)

    assert (handler.calls, worker.stats.released) == ([id], 1)


@pytest.mark.parametrize("lost", ["claim", "complete"])
async def test_a_lost_reply_never_repeats_the_job(
    proxy: FaultProxy, direct_jobs: emq.Queue, lost: str
) -> None:
    make, handler = Maker(direct_jobs.conn, direct_jobs.name), Recorder()
    id = await make.waiting()
    async with emq.connect(proxy.url) as conn:
        proxy.cut_after_commands(1, match=script(lost).sha)
        async with running(emq.Worker(conn.queue(direct_jobs.name), handler, options=ONCE)):
            await until(lambda: proxy.counts.cuts == 1)
    await expire_lease(direct_jobs.conn, direct_jobs.name, id)
    await direct_jobs.reap()

    assert handler.calls + await calls_of(direct_jobs) == [id] * (lost == "complete")
    assert await direct_jobs.admin.state(id) == ("completed" if lost == "complete" else "dead")


@pytest.mark.parametrize(
    ("options", "prefetches"), [({}, False), ({"prefetch": 400}, True), ({"rerun_interrupted": True}, True)]
)
async def test_single_attempt_jobs_are_not_prefetched_by_default(
    jobs: emq.Queue, options: dict[str, Any], prefetches: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("emq.worker.prefetch.PREFETCH_WINDOW_S", 600)
    await enqueued(jobs, 30)
    held: list[int] = []

    async def handle(job: emq.HeldJob) -> None:
        held.append(worker.stats.held)

    worker = emq.Worker(jobs, handle, options=emq.WorkerOptions(max_attempts=1, concurrency=2, **options))
    await worker.run(until_empty=True)

    assert (max(held) > 2) == prefetches


async def test_single_attempt_jobs_are_not_prefetched_in_a_mixed_queue(
    jobs: emq.Queue, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("emq.worker.prefetch.PREFETCH_WINDOW_S", 600)
    # Each claim has both kinds: a batch handler with one slot claims two jobs at a time.
    await jobs.enqueue_many([(emq.mint("JOB"), attempts) for attempts in ["1", "5"] * 15])
    held: list[int] = []

    async def handle(batch: Sequence[emq.HeldJob]) -> None:
        held.append(worker.stats.held)

    options = emq.WorkerOptions(max_attempts=lambda claim: int(claim.payload), batch=2)
    worker = emq.Worker(jobs, batch=handle, options=options)
    await worker.run(until_empty=True)

    assert (worker.stats.completed, max(held)) == (30, 2)


def test_rerun_interrupted_must_be_a_boolean() -> None:
    with pytest.raises(emq.MalformedArgument, match="rerun_interrupted"):
        emq.WorkerOptions(rerun_interrupted="false")
