"""The worker's life cycle: claiming, handling, settling, idling and stopping."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Mapping, Sequence
from typing import Any

import pytest

import emq
from emq import HeldJob
from emq.backoff import exponential
from emq.errors import Closed, MalformedQueue
from emq.keys import Keyspace
from emq.results import DONE, Again, Counts, Dead, Outcome
from emq.worker.options import WorkerOptions
from emq.worker.worker import Worker
from tests.emq.runtime.conftest import enqueued, expire_lease, until_idle, until_saturated
from tests.support.servers import ServerProcess
from tests.support.waiting import running, until

SOON = WorkerOptions(beat_ms=50, backoff=exponential(0, 0))


async def row(conn: emq.Connector, queue: str, id: str) -> dict[str, str]:
    flat = await conn.command("HGETALL", Keyspace(queue).job(id))
    if isinstance(flat, dict):
        return {key.decode(): value.decode() for key, value in flat.items()}
    return {flat[at].decode(): flat[at + 1].decode() for at in range(0, len(flat), 2)}


async def test_handler_receives_each_job_with_its_metadata_and_the_job_completes(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    ids = await enqueued(jobs, 30)
    given: list[HeldJob] = []

    async def handle(job: HeldJob) -> None:
        given.append(job)
        assert job.lease.held

    async with running(Worker(conn.queue(queue), handle)) as worker:
        await until(lambda: worker.stats.completed == 30)

    assert [job.id for job in given] == ids
    assert all(job.payload == b"payload of " + job.id.encode() for job in given)
    assert {(job.token, job.attempt, job.group) for job in given} == {(1, 1, None)}
    assert await jobs.counts() == Counts(pending=0, active=0, scheduled=0, dead=0, completed=30)


async def test_batch_handler_gets_at_most_the_batch_size_in_id_order(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    ids = await enqueued(jobs, 25)
    batches: list[list[str]] = []

    async def handle(batch: Sequence[HeldJob]) -> None:
        batches.append([job.id for job in batch])

    async with running(Worker(conn.queue(queue), batch=handle, options=WorkerOptions(batch=10))) as worker:
        await until(lambda: worker.stats.completed == 25)

    assert batches == [ids[:10], ids[10:20], ids[20:]]


async def test_batch_handler_returns_an_outcome_per_job(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    done, unnamed, again, dead = await enqueued(jobs, 4)

    async def handle(batch: Sequence[HeldJob]) -> Mapping[str, Outcome]:
        return {done: DONE, again: Again(delay_ms=60_000, error="not yet"), dead: Dead("hopeless")}

    async with running(Worker(conn.queue(queue), batch=handle)) as worker:
        await until(lambda: worker.stats.dead == 1 and worker.stats.completed == 2)

    assert await row(conn, queue, done) == await row(conn, queue, unnamed) == {"state": "completed"}
    scheduled, buried = await row(conn, queue, again), await row(conn, queue, dead)
    assert (scheduled["state"], scheduled["last_error"]) == ("scheduled", "not yet")
    assert (buried["state"], buried["last_error"]) == ("dead", "hopeless")
    assert worker.stats.retried == 1


async def test_failed_job_is_retried_until_it_succeeds(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    (id,) = await enqueued(jobs, 1)
    attempts: list[int] = []

    async def handle(job: HeldJob) -> None:
        attempts.append(job.attempt)
        if job.attempt < 4:
            raise RuntimeError("no luck")

    async with running(Worker(conn.queue(queue), handle, options=SOON)) as worker:
        await until(lambda: worker.stats.completed == 1)

    assert attempts == [1, 2, 3, 4]
    assert worker.stats.retried == 3
    assert await row(conn, queue, id) == {"state": "completed"}


async def test_job_that_always_fails_is_dead_lettered_after_its_last_attempt(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    (id,) = await enqueued(jobs, 1)
    attempts: list[int] = []

    async def handle(job: HeldJob) -> None:
        attempts.append(job.attempt)
        raise ValueError("never works\nnot even once")

    options = WorkerOptions(beat_ms=50, backoff=exponential(0, 0), max_attempts=3)

    async with running(Worker(conn.queue(queue), handle, options=options)) as worker:
        await until(lambda: worker.stats.dead == 1)

    buried = await row(conn, queue, id)
    assert attempts == [1, 2, 3]
    assert (buried["state"], buried["last_error"]) == ("dead", "ValueError: never works not even once")


async def test_handler_can_raise_again_or_dead(conn: emq.Connector, jobs: emq.Queue, queue: str) -> None:
    again, dead = await enqueued(jobs, 2)

    async def handle(job: HeldJob) -> None:
        raise Again(delay_ms=45_000, error="closed today") if job.id == again else Dead("gone for good")

    began = time.time()
    async with running(Worker(conn.queue(queue), handle)) as worker:
        await until(lambda: worker.stats.dead == 1 and worker.stats.retried == 1)

    scheduled, buried = await row(conn, queue, again), await row(conn, queue, dead)
    assert (scheduled["state"], scheduled["last_error"]) == ("scheduled", "closed today")
    assert (buried["state"], buried["last_error"]) == ("dead", "gone for good")
    due_ms = float(await conn.command("ZSCORE", Keyspace(queue).schedule, again))
    assert began + 44 < due_ms / 1000 < time.time() + 46


async def test_exponential_backoff_doubles_up_to_its_cap() -> None:
    shortest, longest = (
        exponential(first_ms=1_000, cap_ms=60_000, dice=lambda: 0.0),
        exponential(first_ms=1_000, cap_ms=60_000, dice=lambda: 1.0),
    )

    assert [longest(attempt) for attempt in (1, 2, 3, 7, 100_000)] == [1_000, 2_000, 4_000, 60_000, 60_000]
    assert [shortest(attempt) for attempt in (1, 2, 3, 7, 100_000)] == [500, 1_000, 2_000, 30_000, 30_000]
    with pytest.raises(ValueError, match="first_ms <= cap_ms"):
        exponential(first_ms=10, cap_ms=5)


async def test_job_that_used_its_attempts_on_expired_leases_is_dead_lettered_without_running(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    # The job ran alone three times, and its worker died each time.
    (id,) = await enqueued(jobs, 1)
    for token in (1, 2, 3):
        assert await jobs.claim() is not None
        await jobs.isolate(id, token)
        await expire_lease(conn, queue, id)
        await jobs.reap()
    given: list[str] = []

    async def handle(job: HeldJob) -> None:
        given.append(job.id)

    async with running(Worker(conn.queue(queue), handle, options=WorkerOptions(max_attempts=3))) as worker:
        await until(lambda: worker.stats.dead == 1)

    buried = await row(conn, queue, id)
    assert given == []
    assert buried["state"] == "dead"
    assert buried["last_error"].startswith("no attempts left (3 of 3 used)")


async def test_idle_worker_is_woken_by_an_enqueue(conn: emq.Connector, jobs: emq.Queue, queue: str) -> None:
    # The tick is ten minutes, so only a wake token can start the job.
    async def handle(job: HeldJob) -> None: ...

    async with running(Worker(conn.queue(queue), handle, options=WorkerOptions(beat_ms=600_000))) as worker:
        for round in range(1, 6):
            await until_idle(worker)

            await enqueued(jobs, 1)

            await until(lambda round=round: worker.stats.completed == round)  # type: ignore[misc]


async def test_one_burst_wakes_as_many_idle_workers_as_needed(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    release = asyncio.Event()
    busy: list[str] = []

    async def handle(job: HeldJob) -> None:
        busy.append(job.id)
        await release.wait()

    options = WorkerOptions(beat_ms=600_000, concurrency=1)
    workers = [Worker(conn.queue(queue), handle, options=options) for _ in range(3)]
    async with running(workers[0]), running(workers[1]), running(workers[2]):
        await until(lambda: all(worker._upkeep.waiting.pop is not None for worker in workers))

        ids = await enqueued(jobs, 3)
        await until(lambda: len(busy) == 3)

        assert sorted(busy) == ids
        release.set()


@pytest.mark.slow
async def test_idle_worker_sends_a_bounded_number_of_commands_per_tick(
    own_real_server: ServerProcess, queue: str
) -> None:
    async def handle(job: HeldJob) -> None: ...

    async with await emq.connect(own_real_server.url) as conn:
        options = WorkerOptions(beat_ms=400)
        async with running(Worker(conn.queue(queue), handle, options=options)) as worker:
            await until_idle(worker)
            # Exclude startup: wait for the first sweep and outbox check.
            await until(lambda: "hscan" in own_real_server.calls())
            await until(lambda: "lrange" in own_real_server.calls())
            before, began = own_real_server.calls(), time.monotonic()

            await asyncio.sleep(1.6)
            await until(lambda: own_real_server.calls().get("blpop", 0) >= before.get("blpop", 0) + 2)

            # About four ticks, more on a slow machine, each with a check for upkeep, a claim and a wait.
            after, beats = own_real_server.calls(), (time.monotonic() - began) / 0.4
    done = {name: after[name] - before.get(name, 0) for name in after if after[name] != before.get(name, 0)}
    done.pop("info", None)
    assert 2 <= done["blpop"] <= 1.5 * beats
    assert 2 <= done["evalsha"] <= 2.5 * beats
    assert sum(done.values()) < 18 * beats


async def test_an_idle_worker_reaps_and_promotes(conn: emq.Connector, jobs: emq.Queue, queue: str) -> None:
    (lapsed,) = await enqueued(jobs, 1)
    assert await jobs.claim() is not None
    await expire_lease(conn, queue, lapsed)
    later = emq.mint("JOB")
    await jobs.enqueue_in(later, b"", delay_ms=100)
    given: list[str] = []

    async def handle(job: HeldJob) -> None:
        given.append(job.id)

    async with running(Worker(conn.queue(queue), handle, options=SOON)) as worker:
        await until(lambda: worker.stats.completed == 2)

    assert given == [lapsed, later]
    assert (worker.stats.reaped, worker.stats.promoted) == (1, 1)


async def test_busy_worker_still_reaps_expired_leases(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    _, lapsed = await enqueued(jobs, 2)
    release = asyncio.Event()

    async def handle(job: HeldJob) -> None:
        await release.wait()

    options = WorkerOptions(beat_ms=50, concurrency=1)
    async with running(Worker(conn.queue(queue), handle, options=options)) as worker:
        await until(lambda: worker.stats.claimed == 1)
        assert await jobs.claim() is not None

        await expire_lease(conn, queue, lapsed)

        await until(lambda: worker.stats.reaped == 1)
        assert await jobs.pending_size() == 1
        release.set()
        await until(lambda: worker.stats.completed == 2)


@pytest.mark.parametrize("mode", ["handler", "batch"])
async def test_worker_claims_no_more_than_its_concurrency_allows(
    conn: emq.Connector, jobs: emq.Queue, queue: str, mode: str
) -> None:
    await enqueued(jobs, 30)
    release = asyncio.Event()
    running_now = peak = 0

    async def handle(given: HeldJob | Sequence[HeldJob]) -> None:
        nonlocal running_now, peak
        running_now += 1
        peak = max(peak, running_now)
        await release.wait()
        running_now -= 1

    how: dict[str, Any] = {mode: handle}
    async with running(
        Worker(conn.queue(queue), options=WorkerOptions(batch=4, concurrency=3), **how)
    ) as worker:
        await until(lambda: running_now == 3)
        await until_saturated(worker)

        assert worker.stats.claimed == (3 if mode == "handler" else 12)
        release.set()
        await until(lambda: worker.stats.completed == 30)
    assert peak == 3


async def test_worker_claims_nothing_until_a_paused_queue_is_resumed(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    admin = conn.queue(queue).admin
    await admin.pause()

    async def handle(job: HeldJob) -> None: ...

    async with running(Worker(conn.queue(queue), handle, options=WorkerOptions(beat_ms=600_000))) as worker:
        await until_idle(worker)
        first_wait = worker._upkeep.waiting.pop
        await enqueued(jobs, 3)
        # The new jobs wake the worker, which tries to claim them and then waits again.
        await until(lambda: worker._upkeep.waiting.pop not in (None, first_wait))
        assert worker.stats.claimed == 0

        await admin.resume()

        await until(lambda: worker.stats.completed == 3)


async def test_stop_finishes_running_jobs_and_claims_no_more(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await enqueued(jobs, 10)
    release, started = asyncio.Event(), []

    async def handle(job: HeldJob) -> None:
        started.append(job.id)
        await release.wait()

    worker = Worker(conn.queue(queue), handle, options=WorkerOptions(concurrency=2))
    run = asyncio.create_task(worker.run())
    await until(lambda: len(started) == 2)

    worker.stop()
    await asyncio.sleep(0.05)
    assert not run.done()
    release.set()
    await worker.stopped()

    await run
    assert worker.stats.completed == 2
    counts = await jobs.counts()
    assert (counts.pending, counts.active) == (8, 0)


async def test_idle_worker_stops_promptly(conn: emq.Connector, queue: str) -> None:
    # The tick and the grace period are ten minutes, so neither can end the worker in time.
    async def handle(job: HeldJob) -> None: ...

    options = WorkerOptions(beat_ms=600_000, grace_ms=600_000)
    worker = Worker(conn.queue(queue), handle, options=options)
    run = asyncio.create_task(worker.run())
    await until_idle(worker)

    worker.stop()

    await asyncio.wait_for(run, 60)


async def test_job_still_running_after_the_grace_period_is_released(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    (id,) = await enqueued(jobs, 1)

    async def handle(job: HeldJob) -> None:
        await asyncio.sleep(3600)

    worker = Worker(conn.queue(queue), handle, options=WorkerOptions(grace_ms=10))
    run = asyncio.create_task(worker.run())
    await until(lambda: worker.stats.claimed == 1)

    worker.stop()
    await run

    assert (await row(conn, queue, id))["state"] == "pending"
    assert worker.stats.released == 1


async def test_cancelling_a_worker_ends_it_at_once_and_leaves_nothing_running(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await enqueued(jobs, 1)
    started, ended = asyncio.Event(), []

    async def handle(job: HeldJob) -> None:
        started.set()
        try:
            await asyncio.sleep(3600)
        finally:
            ended.append(job.id)

    worker = Worker(conn.queue(queue), handle)
    run = asyncio.create_task(worker.run())
    await started.wait()

    run.cancel()
    with pytest.raises(asyncio.CancelledError):
        await run

    assert len(ended) == 1
    assert asyncio.all_tasks() == {asyncio.current_task()}
    await worker.stopped()


async def test_many_workers_share_the_jobs_and_run_each_once(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    ids = await enqueued(jobs, 200)
    given: list[str] = []

    async def handle(batch: Sequence[HeldJob]) -> None:
        given.extend(job.id for job in batch)
        await asyncio.sleep(0)

    workers = [Worker(conn.queue(queue), batch=handle, options=WorkerOptions(batch=7)) for _ in range(3)]

    async with running(workers[0]), running(workers[1]), running(workers[2]):
        await until(lambda: sum(worker.stats.completed for worker in workers) == 200)

    assert sorted(given) == ids


async def test_worker_rejects_invalid_arguments(conn: emq.Connector, queue: str) -> None:
    async def handle(job: Any) -> None: ...

    with pytest.raises(emq.EmqError, match="one handler"):
        Worker(conn.queue(queue))
    with pytest.raises(emq.EmqError, match="one handler"):
        Worker(conn.queue(queue), handle, batch=handle)
    with pytest.raises(emq.EmqError, match=r"from conn\.queue\(name\), not Lanes$"):
        Worker(conn.queue(queue).lanes, handle)  # type: ignore[arg-type]
    with pytest.raises(MalformedQueue):
        Worker(conn.queue("a b"), handle)
    for wrong in (
        {"lease_ms": 0},
        {"batch": -1},
        {"concurrency": 0},
        {"beat_ms": 1.5},
        {"max_attempts": True},
    ):
        with pytest.raises(ValueError, match="at least 1"):
            WorkerOptions(**wrong)


async def test_worker_can_be_run_only_once(conn: emq.Connector, queue: str) -> None:
    async def handle(job: HeldJob) -> None: ...

    worker = Worker(conn.queue(queue), handle)
    worker.stop()
    await worker.run()

    with pytest.raises(emq.EmqError, match="only once"):
        await worker.run()


async def test_worker_raises_closed_on_another_event_loop_than_its_connector(jobs: emq.Queue) -> None:
    """Otherwise it would retry forever."""

    async def handle(job: HeldJob) -> None: ...

    worker = Worker(jobs, handle)

    with pytest.raises(Closed, match="another event loop"):
        await asyncio.to_thread(lambda: asyncio.run(asyncio.wait_for(worker.run(until_empty=True), 10)))


async def test_worker_raises_closed_when_its_connector_is_closed(valkey_url: str, queue: str) -> None:
    async def handle(job: HeldJob) -> None: ...

    conn = await emq.connect(valkey_url)
    worker = Worker(conn.queue(queue), handle, options=WorkerOptions(beat_ms=100))
    run = asyncio.create_task(worker.run())
    await until_idle(worker)

    await conn.close()

    with pytest.raises(Closed):
        await asyncio.wait_for(run, 60)
