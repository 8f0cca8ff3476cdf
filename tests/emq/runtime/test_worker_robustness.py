"""Despite misbehaving handlers, a worker still stops in time and holds the right leases."""

from __future__ import annotations

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from typing import Any

import pytest

import emq
from tests.emq.runtime.conftest import enqueued, until_idle
from tests.support.servers import ServerProcess
from tests.support.steps import age_on_server, block_for
from tests.support.waiting import running, until


async def test_stop_does_not_wait_for_busy_handler_threads(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    # Enough handlers to occupy every thread of the default executor.
    await enqueued(jobs, 40)
    release = threading.Event()

    async def each(job: emq.HeldJob) -> None:
        await asyncio.to_thread(release.wait, 100)

    options = emq.WorkerOptions(grace_ms=200, concurrency=40)
    worker = emq.Worker(conn.queue(queue), each, options=options)
    run = asyncio.create_task(worker.run())
    await until(lambda: worker.stats.claimed == 40)

    worker.stop()
    _, late = await asyncio.wait([run], timeout=50)
    release.set()
    await run

    # The worker ends shortly after its grace period. The whole process must exit within 10 s.
    assert not late


@pytest.mark.slow
async def test_failing_backoff_function_neither_stops_the_worker_nor_strands_jobs(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    ids = await enqueued(jobs, 5)
    given: list[str] = []

    async def batch(held: object) -> None:
        assert isinstance(held, list | tuple)
        given.extend(job.id for job in held)
        raise ValueError("not today")

    def backoff(attempts: int) -> timedelta:
        return [timedelta(milliseconds=100)][attempts]

    options = emq.WorkerOptions(beat_ms=100, batch=5, backoff=backoff)
    worker = emq.Worker(conn.queue(queue), batch=batch, options=options)
    async with running(worker):
        await until(lambda: len(given) >= 5)

        await until(lambda: all(given.count(id) >= 2 for id in ids))


async def test_backoff_may_return_a_fraction_of_a_millisecond(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await enqueued(jobs, 1)

    async def each(job: emq.HeldJob) -> None:
        raise ValueError("not today")

    options = emq.WorkerOptions(beat_ms=100, backoff=lambda attempts: timedelta(milliseconds=90_000.5))
    worker = emq.Worker(conn.queue(queue), each, options=options)
    async with running(worker):
        await until(lambda: worker.stats.retried + worker.stats.refused > 0)

    assert (worker.stats.refused, (await jobs.counts()).scheduled) == (0, 1)


async def test_a_finished_job_keeps_its_lease_until_it_is_settled(
    conn: emq.Connector, jobs: emq.Queue, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Eight handlers block the event loop in turn, for longer than a lease in total. Meanwhile, no job is settled.
    monkeypatch.setattr("emq.worker.running.loop_guard.BLOCKED_THRESHOLD_S", 3_600)
    ids, done, taken = await enqueued(jobs, 8), list[str](), list[emq.Claim]()
    started = asyncio.Barrier(8)

    async def rival() -> None:
        """Imitate another worker, a fifth of a lease later: reap, then claim whatever is pending."""
        async with await emq.connect(conn.url) as own:
            theirs = emq.Queue(own, queue)
            await age_on_server(theirs, 120)
            await theirs.reap()
            taken.extend(await theirs.claim_batch(8))

    async def each(job: emq.HeldJob) -> None:
        await started.wait()
        with ThreadPoolExecutor(1) as thread:
            thread.submit(asyncio.run, rival()).result()
        block_for(worker, 120)
        done.append(job.id)

    options = emq.WorkerOptions(lease_ms=600_000, beat_ms=600_000, concurrency=8)
    async with running(emq.Worker(jobs, each, options=options)) as worker:
        await until(lambda: worker.stats.completed + worker.stats.gone + worker.stats.stale == 8)

    assert (sorted(done), taken) == (ids, [])


async def test_a_worker_cancelled_twice_leaves_nothing_running(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await enqueued(jobs, 1)
    handler_started, cleanup_started = asyncio.Event(), asyncio.Event()

    async def each(job: emq.HeldJob) -> None:
        handler_started.set()
        try:
            await asyncio.sleep(3600)
        finally:
            cleanup_started.set()
            await asyncio.sleep(0.05)

    threads = {thread for thread in threading.enumerate() if thread.name == "emq-leases"}
    worker = emq.Worker(conn.queue(queue), each)
    run = asyncio.create_task(worker.run())
    await handler_started.wait()

    run.cancel()
    await cleanup_started.wait()
    run.cancel()
    with pytest.raises(asyncio.CancelledError):
        await run

    def left() -> list[object]:
        tasks = asyncio.all_tasks() - {asyncio.current_task()}
        return [
            *tasks,
            *({thread for thread in threading.enumerate() if thread.name == "emq-leases"} - threads),
        ]

    await until(lambda: not left())


@pytest.mark.slow
@pytest.mark.realtime
async def test_stop_is_bounded_by_the_grace_period_when_the_server_hangs(
    own_real_server: ServerProcess, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # One job is running, and a claim with a long timeout is in flight to a frozen server.
    monkeypatch.setattr("emq.connection.transport._BLOCK_MARGIN_S", 2.0)
    async with await emq.connect(own_real_server.url + "&socket_timeout=2") as conn:
        jobs, go, claiming = emq.Queue(conn, queue), asyncio.Event(), asyncio.Event()
        await enqueued(jobs, 1)
        claim_any = emq.Lanes.claim_any_and_look

        async def hangs(*args: Any, **kwargs: Any) -> tuple[list[emq.Claim], int | None]:
            if hanging:
                conn._timeout_s = 600
                claiming.set()
            return await claim_any(*args, **kwargs)

        hanging = False
        monkeypatch.setattr(emq.Lanes, "claim_any_and_look", hangs)

        async def each(job: emq.HeldJob) -> None:
            await go.wait()

        options = emq.WorkerOptions(grace_ms=1_000, beat_ms=200)
        worker = emq.Worker(conn.queue(queue), each, options=options)
        run = asyncio.create_task(worker.run())
        await until(lambda: worker.stats.claimed == 1)
        await until_idle(worker)
        own_real_server.pause()
        hanging = True
        await claiming.wait()  # the blocking wait has timed out

        worker.stop()
        _, late = await asyncio.wait([run], timeout=50)
        own_real_server.resume()
        await run

    assert not late


class UnprintableError(Exception):
    def __str__(self) -> str:
        raise RuntimeError("no words")


@pytest.mark.parametrize("error", [UnprintableError(), GeneratorExit()], ids=["no words", "GeneratorExit"])
async def test_unprintable_exception_or_generator_exit_retries_the_job(
    conn: emq.Connector, jobs: emq.Queue, queue: str, error: BaseException
) -> None:
    await enqueued(jobs, 1)

    async def each(job: emq.HeldJob) -> None:
        raise error

    worker = emq.Worker(conn.queue(queue), each, options=emq.WorkerOptions(backoff=emq.fixed(ms=600_000)))
    async with running(worker):
        await until(lambda: worker.stats.retried == 1)
