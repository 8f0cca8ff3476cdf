"""A job that makes a batch handler fail does not take the other jobs of its batch to the dead letters."""

from __future__ import annotations

import asyncio
from datetime import timedelta

import pytest

import emq
from emq.testing import run_until_empty
from tests.emq.runtime.conftest import TIMEOUT_MS, enqueued
from tests.support.steps import age_calls, make_late


@pytest.fixture
def mail(emq_conn):
    return emq_conn.queue("mail")


def failing_on(bad_id, calls):
    async def handler(jobs):
        calls.append([job.id for job in jobs])
        if bad_id in calls[-1]:
            raise ValueError("a bad job")

    return handler


async def fail_once(queue, count):
    """Use one attempt of the first jobs, as a worker of any release does after its batch has raised."""
    for claim in await queue.lanes.claim_any(count):
        await queue.retry(claim.id, claim.token, delay_ms=0, max_attempts=9, error="ValueError")
    await queue.promote()


@pytest.mark.parametrize("backoff", [emq.fixed(0), emq.fixed(timedelta(minutes=1))], ids=["at once", "fixed"])
@pytest.mark.parametrize(("attempts", "concurrency"), [(2, 1), (3, 4)])
async def test_only_the_job_that_makes_a_batch_raise_dies(mail, backoff, attempts, concurrency):
    ids = await enqueued(mail, 30)
    options = emq.WorkerOptions(max_attempts=attempts, concurrency=concurrency, backoff=backoff)

    stats = await run_until_empty(mail, batch=failing_on(ids[17], []), options=options, skip_delays=True)

    assert (stats.completed, await mail.dead_letters.ids()) == (29, [ids[17]])


async def test_only_the_job_that_makes_a_batch_time_out_dies(mail):
    ids = await enqueued(mail, 5)

    async def handler(jobs):
        if ids[2] in [job.id for job in jobs]:
            asyncio.get_running_loop().call_soon(age_calls, worker, TIMEOUT_MS / 1_000)
            await asyncio.Event().wait()

    options = emq.WorkerOptions(max_attempts=2, backoff=emq.fixed(0), timeout_ms=TIMEOUT_MS)
    worker = emq.Worker(mail, batch=handler, options=options)
    await worker.run(until_empty=True)

    assert (worker.stats.completed, await mail.dead_letters.ids()) == (4, [ids[2]])


@pytest.mark.parametrize(
    ("attempts", "sizes"), [(2, [1, 1, 1, 3]), (3, [3, 3])], ids=["last attempt", "earlier attempt"]
)
async def test_any_worker_runs_a_last_attempt_alone_and_the_rest_in_order(mail, attempts, sizes):
    ids, calls = await enqueued(mail, 6), []
    await fail_once(mail, 2)
    options = emq.WorkerOptions(max_attempts=attempts, batch=3, concurrency=1, prefetch=0)

    await emq.Worker(mail, batch=failing_on(None, calls), options=options).run(until_empty=True)

    assert [id for call in calls for id in call] == ids
    assert [len(call) for call in calls] == sizes


async def test_a_last_attempt_is_taken_out_of_the_middle_of_a_batch(mail):
    ids, calls = await enqueued(mail, 5), []
    await fail_once(mail, 5)
    options = emq.WorkerOptions(max_attempts=lambda job: 2 if job.id == ids[2] else 3)

    await emq.Worker(mail, batch=failing_on(None, calls), options=options).run(until_empty=True)

    assert calls == [ids[:2], [ids[2]], ids[3:]]


async def test_jobs_with_a_single_attempt_run_and_die_together_also_after_a_requeue(mail):
    ids, calls = await enqueued(mail, 4), []

    for _ in range(2):
        await run_until_empty(
            mail, batch=failing_on(ids[1], calls), options=emq.WorkerOptions(max_attempts=1)
        )
        assert await mail.dead_letters.ids() == ids
        await mail.dead_letters.requeue_many(ids)

    assert calls == [ids, ids]


async def test_slow_last_attempts_are_not_claimed_and_released_again_for_each_call(mail):
    ids, calls = await enqueued(mail, 41), []
    await fail_once(mail, 20)

    async def slow_handler(jobs):
        calls.append([job.id for job in jobs])
        make_late(worker)

    options = emq.WorkerOptions(max_attempts=2, batch=20, prefetch=0)
    worker = emq.Worker(mail, batch=slow_handler, options=options)
    await worker.run(until_empty=True)

    assert calls == [*([id] for id in ids[:21]), ids[21:]]
    assert worker.stats.claimed == 41 + 19


async def test_released_first_attempts_return_in_full_batches(mail):
    """A release gives a job a new token, but uses none of its attempts."""
    ids, calls = await enqueued(mail, 6), []

    def claim_too_slowly(claims, leased_at):
        worker._claimer._dispatch = worker._dispatch
        worker._dispatch(claims, leased_at)
        make_late(worker)

    worker = emq.Worker(mail, batch=failing_on(None, calls), options=emq.WorkerOptions(max_attempts=2))
    worker._claimer._dispatch = claim_too_slowly
    await worker.run(until_empty=True)

    assert (calls, worker.stats.claimed) == ([ids], 12)
