"""A job with a single attempt runs at most once. tests/faults/workers shows the same with real processes."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Sequence
from functools import partial
from typing import Any

import pytest

import emq
from emq.keys import Keyspace
from emq.scripts import script
from emq.worker.options import JobPolicy
from emq.worker.slots import start_with
from emq.worker.workload import Workload
from tests.emq.core.makers import Maker
from tests.emq.lanes.consistency import A, find_inconsistencies
from tests.emq.runtime.conftest import enqueued, expire_lease
from tests.support.proxy import FaultProxy
from tests.support.steps import release_late
from tests.support.waiting import running, until

ONCE = emq.WorkerOptions(max_attempts=1)


class Recorder:
    """A handler that records the ids of its jobs."""

    def __init__(self) -> None:
        self.calls: list[str] = []

    async def __call__(self, job: emq.HeldJob) -> None:
        self.calls.append(job.id)


async def calls_of(jobs: emq.Queue, options: emq.WorkerOptions = ONCE, **policy: int) -> list[str]:
    """Run a worker until the queue is empty, and return the ids that its handler received."""
    handler = Recorder()
    workload = Workload()
    workload.run, workload.has_policies, workload.policy_for = handler, True, lambda _: JobPolicy(**policy)
    await emq.Worker(jobs, workload, options=options).run(until_empty=True)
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
    assert await make.field(id, "excused") is None  # a requeue by EchoMQ would not clear it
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


@pytest.mark.parametrize("is_batch", [False, True])
async def test_the_grace_period_begins_once_the_job_with_a_single_attempt_has_finished(
    make: Maker, is_batch: bool
) -> None:
    once, _ = await enqueued(make.jobs, 2)
    started, may_finish = [], asyncio.Event()

    async def handle(given: Any) -> None:
        started.append(job := given[0] if is_batch else given)
        await (may_finish if job.id == once else asyncio.Event()).wait()

    options = emq.WorkerOptions(
        max_attempts=lambda claim: 1 + (claim.id != once), batch=1, concurrency=2, grace_ms=1
    )
    worker = emq.Worker(make.jobs, **{"batch" if is_batch else "handler": handle}, options=options)
    async with running(worker):
        await until(lambda: len(started) == 2)
        worker.stop()
        await asyncio.sleep(0.02)
        assert worker.stats.running == 2
        may_finish.set()
        await asyncio.wait_for(worker.stopped(), 60)

    assert (worker.stats.completed, worker.stats.released, worker.stats.dead) == (1, 1, 0)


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

    (partial(worker.stop, grace_ms=1) if how == "stop" else run.cancel)()
    await worker.stopped()

    assert "interrupted by a shutdown" in await reason(make, once)
    assert (worker.stats.dead, worker.stats.released) == (1, 1)
    assert not any(job.lease.held for job in started)
    assert await calls_of(make.jobs) == [twice, unstarted]
    assert await find_inconsistencies(make.conn, make.jobs.name) == []


async def expire(make: Maker, *, marks: bool = True, starts: bool = False) -> None:
    """Claim the next job as a worker does, and let its lease expire. 0.3.0 claims without ``marks``."""
    (claim,), _ = await make.jobs.lanes.claim_any_and_look(1, vacates=True, marks=marks)
    if starts:
        assert await make.jobs.mark_started([claim]) == [claim.id]
    await make.expire_lease(claim.id)
    await make.jobs.reap()


async def postpone(make: Maker) -> None:
    (claim,), _ = await make.jobs.lanes.claim_any_and_look(1, marks=True)
    await make.jobs.mark_started([claim])
    await make.jobs.delay(claim.id, claim.token, delay_ms=0)
    await make.jobs.promote()


async def die_and_requeue(make: Maker) -> None:
    assert await calls_of(make.jobs) == []
    (letter,) = await make.jobs.dead_letters.browse()
    await make.jobs.dead_letters.requeue(letter.id)


STEPS = {
    "unstarted": expire,
    "started": partial(expire, starts=True),
    "older": partial(expire, marks=False),
    "postponed": postpone,
    "requeued": die_and_requeue,
}


@pytest.mark.slow
@pytest.mark.parametrize("lane", [None, A])
@pytest.mark.parametrize(
    ("history", "runs"),
    [
        ("unstarted", True),
        ("unstarted " * 7, True),
        ("unstarted postponed", True),
        ("postponed unstarted", True),
        ("started requeued unstarted", True),
        ("started", False),
        ("started unstarted", False),
        ("unstarted started", False),
        ("older", False),
        ("older unstarted", False),
        ("unstarted older", False),
        ("unstarted started requeued started", False),
    ],
)
async def test_a_job_runs_after_expired_leases_only_if_it_cannot_have_started(
    make: Maker, lane: str | None, history: str, runs: bool
) -> None:
    id = emq.mint("JOB")
    await (make.jobs.lanes.enqueue(lane, id, "") if lane else make.jobs.enqueue(id, ""))
    for step in history.split():
        await STEPS[step](make)

    assert await calls_of(make.jobs) == [id] * runs
    assert runs or "may have run" in await reason(make, id)


async def test_a_job_that_lost_its_lease_before_it_started_is_released(make: Maker) -> None:
    (id,), handler = await enqueued(make.jobs, 1), Recorder()
    worker = emq.Worker(make.jobs, handler, options=ONCE)

    worker._dispatcher.dispatch(await make.jobs.claim_batch(1), time.monotonic() - 60)
    release_late(worker)
    await worker.run(until_empty=True)

    assert (handler.calls, worker.stats.released) == ([id], 1)


@pytest.mark.parametrize("lost", ["claim", "start", "complete"])
async def test_every_job_runs_once_after_a_lost_reply(
    proxy: FaultProxy, direct_jobs: emq.Queue, lost: str
) -> None:
    ids, handler = await enqueued(direct_jobs, 10), Recorder()
    async with emq.connect(proxy.url) as conn:
        proxy.cut_after_commands(1, match=script(lost).sha)
        async with running(emq.Worker(conn.queue(direct_jobs.name), handler, options=ONCE)):
            await until(lambda: proxy.counts.cuts == 1)
    for id in ids:
        await expire_lease(direct_jobs.conn, direct_jobs.name, id)
    await direct_jobs.reap()

    assert sorted(handler.calls + await calls_of(direct_jobs)) == ids
    assert set(await direct_jobs.admin.states(ids)) == {"completed"}


async def test_the_mark_is_on_the_server_before_the_task_is_called(app: emq.App, make: Maker) -> None:
    @app.task(queue=make.jobs.name, attempts=1)
    async def read_mark(job: emq.HeldJob) -> int:
        return int(await make.field(job.id, "started"))

    handle = await read_mark.aenqueue()
    await emq.Worker(make.jobs, emq.tasks(app)).run(until_empty=True)

    assert await handle.result() == 1


async def test_a_shutdown_releases_a_job_whose_mark_is_unconfirmed(
    make: Maker, monkeypatch: pytest.MonkeyPatch
) -> None:
    (id,), handler, mark_started = await enqueued(make.jobs, 1), Recorder(), emq.Lanes.mark_started
    worker = emq.Worker(make.jobs, handler, options=ONCE)

    async def mark_and_hang(lanes: emq.Lanes, jobs: Sequence[emq.HeldJob]) -> None:
        await mark_started(lanes, jobs)
        worker.stop(grace_ms=0)
        await asyncio.Event().wait()

    with monkeypatch.context() as patch:
        patch.setattr(emq.Lanes, "mark_started", mark_and_hang)
        await worker.run()

    assert (handler.calls, await calls_of(make.jobs)) == ([], [id])


@pytest.mark.usefixtures("always_prefetch")
async def test_prefetched_jobs_are_not_marked_and_marks_are_sent_together(
    make: Maker, monkeypatch: pytest.MonkeyPatch
) -> None:
    ids, held, batches = await enqueued(make.jobs, 30), list[int](), list[int]()
    mark_started = emq.Lanes.mark_started

    async def counted(lanes: emq.Lanes, jobs: Sequence[emq.HeldJob]) -> list[str]:
        batches.append(len(jobs))
        return await mark_started(lanes, jobs)

    async def handle(job: emq.HeldJob) -> None:
        held.append(worker.stats.held)
        assert sum(batches) <= len(held) + 3

    monkeypatch.setattr(emq.Lanes, "mark_started", counted)
    worker = emq.Worker(make.jobs, handle, options=emq.WorkerOptions(max_attempts=1, concurrency=4))
    await worker.run(until_empty=True)

    assert (worker.stats.completed, max(batches)) == (len(ids), 4)
    assert max(held) > 4


async def test_a_batch_is_marked_if_any_of_its_jobs_has_a_single_attempt(make: Maker) -> None:
    await make.jobs.enqueue_many([(emq.mint("JOB"), attempts) for attempts in "5155"])
    marks: list[bytes | None] = []

    async def handle(batch: Sequence[emq.HeldJob]) -> None:
        marks.extend([await make.field(job.id, "started") for job in batch])

    options = emq.WorkerOptions(max_attempts=lambda claim: int(claim.payload), batch=2)
    await emq.Worker(make.jobs, batch=handle, options=options).run(until_empty=True)

    assert marks == [b"1", b"1", None, None]


def test_rerun_interrupted_must_be_a_boolean() -> None:
    with pytest.raises(emq.MalformedArgument, match="rerun_interrupted"):
        emq.WorkerOptions(rerun_interrupted="false")


class MarksItself(Recorder):
    """A handler whose first checkpoint is its start mark, as the Django backend's is."""

    def __init__(self, first_checkpoint) -> None:
        super().__init__()
        self._first_checkpoint = first_checkpoint
        self.workload = Workload()
        self.workload.run, self.workload.marks_start = self, True

    async def __call__(self, job: emq.HeldJob) -> None:
        await start_with(self._first_checkpoint(job))
        self.calls.append(await job.source.conn.command("HGET", Keyspace(job.queue).job(job.id), "started"))


@pytest.mark.parametrize("is_stored", [True, False])
async def test_a_first_checkpoint_replaces_the_mark_unless_it_fails(
    jobs: emq.Queue, monkeypatch: pytest.MonkeyPatch, is_stored: bool
) -> None:
    async def first_checkpoint(job: emq.HeldJob) -> bool:
        if is_stored:
            await job.checkpoint("begun")
        return is_stored

    if is_stored:
        monkeypatch.delattr("emq.worker.claiming.starter.Starter.mark")
    await jobs.enqueue(emq.mint("JOB"), "")
    handler = MarksItself(first_checkpoint)

    await emq.Worker(jobs, handler.workload, options=ONCE).run(until_empty=True)

    assert handler.calls == [b"1"]


async def test_a_job_that_waits_for_its_first_checkpoint_outlasts_its_timeout_and_is_released(
    jobs: emq.Queue,
) -> None:
    async def first_checkpoint(job: emq.HeldJob) -> bool:
        await asyncio.sleep(0.1)
        worker.stop(grace_ms=0)
        return await asyncio.Future()

    await jobs.enqueue(id := emq.mint("JOB"), "")
    worker = emq.Worker(
        jobs, MarksItself(first_checkpoint).workload, options=emq.WorkerOptions(max_attempts=1, timeout_ms=10)
    )

    await asyncio.wait_for(worker.run(), 60)

    assert await calls_of(jobs) == [id]
