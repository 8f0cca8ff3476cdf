"""Handlers that use threads or block the event loop harm no other job."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
import redis

import emq
from emq.keys import Keyspace
from emq.worker.settling import completer
from tests.emq.runtime.conftest import TIMEOUT_MS, enqueued, time_out_in_thread, until_saturated
from tests.support.steps import age_calls, block_for, make_late
from tests.support.waiting import eventually, running, until


async def test_every_slot_has_a_thread_and_the_application_keeps_its_default_executor(
    jobs: emq.Queue,
) -> None:
    await enqueued(jobs, 40)
    loop, together = asyncio.get_running_loop(), threading.Barrier(41, timeout=60)
    loop.set_default_executor(ThreadPoolExecutor(1, "host"))
    original = loop.run_in_executor

    async def handle(job: emq.HeldJob) -> None:
        await asyncio.to_thread(together.wait)

    def host() -> str:
        together.wait()
        return threading.current_thread().name

    async with running(emq.Worker(jobs, handle, options=emq.WorkerOptions(concurrency=40))) as worker:
        assert (await asyncio.to_thread(host)).startswith("host")
        await until(lambda: worker.stats.completed == 40)
    assert loop.run_in_executor == original


async def test_job_that_uses_many_threads_does_not_starve_another_job(jobs: emq.Queue) -> None:
    greedy, _ = await enqueued(jobs, 2)
    go = threading.Event()

    async def handle(job: emq.HeldJob) -> None:
        if job.id == greedy:
            await asyncio.gather(*(asyncio.to_thread(go.wait, 90) for _ in range(50)))
        else:
            await asyncio.sleep(0.01)
            await asyncio.to_thread(go.set)

    async with running(emq.Worker(jobs, handle, options=emq.WorkerOptions(concurrency=2))) as worker:
        await until(lambda: worker.stats.completed == 2)


async def test_a_hung_thread_keeps_its_slot_and_the_worker_claims_nothing(jobs: emq.Queue) -> None:
    hung, *_ = await enqueued(jobs, 4)
    go, given = threading.Event(), list[emq.HeldJob]()

    async def handle(job: emq.HeldJob) -> None:
        given.append(job)
        await time_out_in_thread(worker, go)

    options = emq.WorkerOptions(
        concurrency=1, max_attempts=1, timeout_ms=lambda claim: TIMEOUT_MS if claim.id == hung else None
    )
    async with running(emq.Worker(jobs, handle, options=options)) as worker:
        await until(lambda: worker.stats.dead == 1)
        await until_saturated(worker)
        assert (worker.stats.claimed, given[0].lease.held) == (1, False)
        go.set()
        await until(lambda: worker.stats.completed == 3)


async def test_until_empty_does_not_wait_for_a_hung_thread(jobs: emq.Queue) -> None:
    await enqueued(jobs, 1)
    go = threading.Event()

    async def handle(job: emq.HeldJob) -> None:
        await time_out_in_thread(worker, go)

    worker = emq.Worker(
        jobs, handle, options=emq.WorkerOptions(concurrency=1, max_attempts=1, timeout_ms=TIMEOUT_MS)
    )
    async with asyncio.timeout(60):
        await worker.run(until_empty=True)
    go.set()

    assert worker.stats.dead == 1


def block_until(url: str, condition: Callable[[redis.Redis], bool]) -> None:
    """Block the event loop until the server is in some state."""
    with redis.Redis.from_url(url) as client:
        eventually(lambda: condition(client))


async def test_a_blocked_loop_completes_finished_jobs_and_releases_unstarted_ones(
    valkey_url: str, queue: str
) -> None:
    keys, started = Keyspace(queue), list[str]()

    async def handle(job: emq.HeldJob) -> None:
        started.append(job.id)
        if job.id == ids[1]:
            make_late(worker)
            block_until(valkey_url, lambda client: client.zcard(keys.active) == 1)
            block_until(valkey_url, lambda client: not client.exists(keys.job(ids[0])))

    async with emq.connect(valkey_url) as conn:
        jobs = emq.Queue(conn, queue, remember_ms=0)
        ids = await enqueued(jobs, 6)
        worker = emq.Worker(jobs, handle, options=emq.WorkerOptions(max_attempts=1))
        await worker.run(until_empty=True)

    assert started == ids
    assert (worker.stats.completed, worker.stats.gone, worker.stats.stale) == (6, 0, 0)
    assert worker.stats.released >= 4


async def test_a_job_counts_as_completed_if_the_loop_resumes_before_the_guard_has_its_reply(
    jobs: emq.Queue, monkeypatch: pytest.MonkeyPatch
) -> None:
    finished, _ = await enqueued(jobs, 2)
    both_run, guard_has_sent, loop_has_reply = asyncio.Barrier(2), threading.Event(), threading.Event()
    send_endings, send = completer.send_endings, completer.Completer._send

    async def send_from_guard(queue, endings):
        answers = await send_endings(queue, endings)
        if threading.current_thread() is not threading.main_thread():
            guard_has_sent.set()
            await until(loop_has_reply.is_set)
        return answers

    async def send_from_loop(*args):
        await until(guard_has_sent.is_set)
        answers = await send(*args)
        asyncio.get_running_loop().call_soon(loop_has_reply.set)
        return answers

    async def handle(job: emq.HeldJob) -> None:
        await both_run.wait()
        if job.id != finished:
            await until(lambda: len(worker._completer) or guard_has_sent.is_set())
            guard_has_sent.wait(90)

    monkeypatch.setattr(completer, "send_endings", send_from_guard)
    monkeypatch.setattr(completer.Completer, "_send", send_from_loop)
    async with running(emq.Worker(jobs, handle)) as worker:
        await until(lambda: worker.stats.completed + worker.stats.gone == 2)

    assert (worker.stats.completed, worker.stats.gone) == (2, 0)


async def test_jobs_that_block_the_loop_one_after_another_each_complete_once(jobs: emq.Queue) -> None:
    ids, done, together = await enqueued(jobs, 8), list[str](), asyncio.Barrier(8)

    async def handle(job: emq.HeldJob) -> None:
        await together.wait()
        block_for(worker, 400)  # over three leases in total, without yielding to the loop
        done.append(job.id)

    options = emq.WorkerOptions(max_attempts=1, lease_ms=900_000, timeout_ms=2_000_000)
    async with running(emq.Worker(jobs, handle, options=options)) as worker:
        await until(lambda: worker.stats.completed == 8)

    assert sorted(done) == ids


async def test_a_job_does_not_time_out_while_another_blocks_the_loop(jobs: emq.Queue) -> None:
    innocent, _ = await enqueued(jobs, 2)
    unblocked = asyncio.Event()

    async def handle(job: emq.HeldJob) -> None:
        if job.id == innocent:
            await unblocked.wait()
            age_calls(worker, 0)
            await asyncio.sleep(0)
        else:
            block_for(worker, 1_500)
            unblocked.set()

    options = emq.WorkerOptions(
        lease_ms=3_600_000, timeout_ms=lambda claim: 1_000_000 if claim.id == innocent else None
    )
    worker = emq.Worker(jobs, handle, options=options)
    await worker.run(until_empty=True)

    assert (worker.stats.completed, worker.stats.retried) == (2, 0)
