"""Handlers that hang, ignore cancellation or block the event loop do not keep their leases forever."""

from __future__ import annotations

import asyncio
import logging
import threading
from collections.abc import Sequence
from pathlib import Path

import pytest

import emq
from emq import HeldJob
from emq.backoff import fixed
from emq.queue.dead_letters import DeadLetters
from emq.worker.options import WorkerOptions
from emq.worker.worker import Worker
from tests.emq.runtime.conftest import TIMEOUT_MS, enqueued, steal
from tests.emq.runtime.working import WorkerProcess
from tests.support.log_events import records
from tests.support.steps import age_calls, block_for, extend_now
from tests.support.waiting import running, until


@pytest.fixture
def no_time_for_cleanup(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("emq.worker.running.dispatcher.CANCEL_TIMEOUT_S", 0.01)


async def hang() -> None:
    await asyncio.Event().wait()


async def test_hung_handler_is_cancelled_and_its_job_retried(
    conn: emq.Connector, jobs: emq.Queue, queue: str, caplog: pytest.LogCaptureFixture
) -> None:
    (id,) = await enqueued(jobs, 1)

    async def handle(job: HeldJob) -> None:
        if job.attempt == 1:
            await hang()

    options = WorkerOptions(timeout_ms=50, backoff=fixed(0))
    async with running(Worker(conn.queue(queue), handle, options=options)) as worker:
        await until(lambda: worker.stats.completed == 1)

    assert (worker.stats.retried, worker.stats.lost) == (1, 0)
    (warning,) = records(caplog, "emq.worker.timeout")
    for detail in (id, " 50 ms", "await asyncio.Event().wait()"):
        assert detail in warning.getMessage()


async def test_warnings_name_the_task_and_show_where_its_thread_waits(
    app: emq.App, conn: emq.Connector, queue: str, caplog: pytest.LogCaptureFixture
) -> None:
    entered, release = threading.Event(), threading.Event()

    @app.task(name="export", queue=queue)
    def export(job: emq.SyncJob) -> None:
        if job.attempt == 1:
            raise OSError("disk full")
        entered.set()
        release.wait()

    handle = await export.aenqueue()
    options = WorkerOptions(max_attempts=2, backoff=fixed(0), timeout_ms=TIMEOUT_MS)
    async with running(Worker(conn.queue(queue), emq.tasks(export), options=options)) as worker:
        try:
            await until(entered.is_set)
            age_calls(worker, TIMEOUT_MS / 1_000)
            await until(lambda: bool(records(caplog, "emq.worker.timeout")))
        finally:
            release.set()

    for event in ("emq.worker.handler_failed", "emq.worker.timeout"):
        assert f"{handle.id} (task export)" in records(caplog, event)[0].getMessage()
    stack = records(caplog, "emq.worker.timeout")[0].getMessage()
    assert "in export\n" in stack
    assert "_bootstrap" not in stack


async def test_job_that_always_hangs_is_dead_lettered_with_a_traceback(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    (id,) = await enqueued(jobs, 1)

    async def handle(batch: Sequence[HeldJob]) -> None:
        await hang()

    options = WorkerOptions(timeout_ms=50, backoff=fixed(0), max_attempts=2)
    async with running(Worker(conn.queue(queue), batch=handle, options=options)) as worker:
        await until(lambda: worker.stats.dead == 1)

    letter = await DeadLetters(conn, queue).peek(id)
    assert letter is not None
    assert (letter.claims, letter.stalled) == (2, 0)
    assert letter.reason == "the handler took longer than 50 ms"
    assert "in hang\n    await asyncio.Event().wait()" in letter.traceback


@pytest.mark.usefixtures("no_time_for_cleanup")
async def test_handler_that_ignores_cancellation_loses_its_job_and_its_slot(
    conn: emq.Connector, jobs: emq.Queue, queue: str, caplog: pytest.LogCaptureFixture
) -> None:
    first, second = await enqueued(jobs, 2)
    ended, given = asyncio.Event(), list[tuple[str, int]]()
    stuck_jobs: list[HeldJob] = []

    async def handle(job: HeldJob) -> None:
        given.append((job.id, job.attempt))
        if not stuck_jobs:
            stuck_jobs.append(job)
            while not ended.is_set():
                try:
                    await ended.wait()
                except asyncio.CancelledError:
                    continue

    options = WorkerOptions(timeout_ms=50, backoff=fixed(0), concurrency=1, beat_ms=50)
    async with running(Worker(conn.queue(queue), handle, options=options)) as worker:
        await until(lambda: worker.stats.completed == 2)

        # Both jobs completed while it was still running, and it can see that its lease is lost.
        assert sorted(given) == [(first, 1), (first, 2), (second, 1)]
        assert not stuck_jobs[0].lease.held
        assert [record.args for record in records(caplog, "emq.worker.handler_abandoned")] == [(first,)]

        # Its late result is ignored.
        ended.set()
    assert (worker.stats.completed, worker.stats.retried, worker.stats.held) == (2, 1, 0)


@pytest.mark.usefixtures("no_time_for_cleanup")
async def test_handler_that_ignores_cancellation_frees_its_slot_when_its_lease_is_lost(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    lost, next = await enqueued(jobs, 2)
    started, ended = asyncio.Event(), asyncio.Event()

    async def handle(job: HeldJob) -> None:
        if job.id == next:
            return
        started.set()
        while not ended.is_set():
            try:
                await ended.wait()
            except asyncio.CancelledError:
                continue

    options = WorkerOptions(concurrency=1, batch=1, beat_ms=600_000)
    async with running(Worker(conn.queue(queue), handle, options=options)) as worker:
        await started.wait()

        await steal(conn, queue, lost)
        await extend_now(worker)

        await until(lambda: worker.stats.completed == 1)
        assert worker.stats.lost == 1
        ended.set()


async def test_result_returned_after_a_timeout_is_ignored(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await enqueued(jobs, 1)

    async def handle(job: HeldJob) -> None:
        if job.attempt == 1:
            try:
                await hang()
            except asyncio.CancelledError:
                return

    options = WorkerOptions(timeout_ms=50, backoff=fixed(0))
    async with running(Worker(conn.queue(queue), handle, options=options)) as worker:
        await until(lambda: worker.stats.completed == 1)

    assert worker.stats.retried == 1


async def test_timeout_can_be_a_function_of_the_claim(
    conn: emq.Connector, jobs: emq.Queue, queue: str, caplog: pytest.LogCaptureFixture
) -> None:
    # The payload is the timeout: two valid ones, none, and an invalid one.
    ids = [emq.mint("JOB") for _ in range(4)]
    await jobs.enqueue_many(zip(ids, ("40", "80", "", "soon"), strict=True))
    release = asyncio.Event()

    async def handle(job: HeldJob) -> None:
        await release.wait()

    def timeout_ms(claim: emq.Claim) -> int | None:
        return int(claim.payload) if claim.payload else None

    options = WorkerOptions(timeout_ms=timeout_ms, max_attempts=1)
    async with running(Worker(conn.queue(queue), handle, options=options)) as worker:
        await until(lambda: worker.stats.dead == 2)
        release.set()
        await until(lambda: worker.stats.completed == 2)

    reasons = [letter.reason for letter in await DeadLetters(conn, queue).browse()]
    assert reasons == [f"the handler took longer than {limit_ms} ms" for limit_ms in (40, 80)]
    assert {record.args for record in records(caplog, "emq.worker.option_failed")} == {("timeout_ms", ids[3])}


async def test_batch_timeout_is_the_longest_of_its_jobs(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await jobs.enqueue_many([(emq.mint("JOB"), "20"), (emq.mint("JOB"), "60")])

    async def handle(batch: Sequence[HeldJob]) -> None:
        await hang()

    options = WorkerOptions(timeout_ms=lambda claim: int(claim.payload), max_attempts=1)
    async with running(Worker(conn.queue(queue), batch=handle, options=options)) as worker:
        await until(lambda: worker.stats.dead == 2)

    reasons = {letter.reason for letter in await DeadLetters(conn, queue).browse()}
    assert reasons == {"the handler took longer than 60 ms"}


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["hangs", "blocks"])
async def test_another_process_takes_over_the_job_of_a_hung_or_blocked_handler(
    valkey_url: str, conn: emq.Connector, jobs: emq.Queue, queue: str, tmp_path: Path, fault: str
) -> None:
    (id,) = await enqueued(jobs, 1)
    how = {
        "lease_ms": 8_000,  # a blocking job is failed after a quarter of this
        "timeout_ms": 300,
        "again_ms": 0,
        "seconds": 3600,
        "blocks": fault == "blocks",
    }
    with WorkerProcess(valkey_url, queue, tmp_path / "given", **how) as stuck:
        await until(lambda: stuck.given[:1] == [id])
        if fault == "hangs":
            # Its event loop still runs, so it could win every retry. Stop it once it has given the job back.
            await jobs.admin.pause()
            await until(jobs.counts, holds=lambda counts: not counts.active)
            stuck.pause()
            await jobs.admin.resume()

        async def handle(job: HeldJob) -> None:
            raise emq.Dead(f"attempt {job.attempt}")

        async with running(Worker(conn.queue(queue), handle, options=WorkerOptions(beat_ms=50))) as worker:
            await until(lambda: worker.stats.dead == 1)

    # The job was retried before its lease expired, and the first failure is in its history. A worker that only hangs
    # may claim it again, so the number of claims varies.
    letter = await DeadLetters(conn, queue).peek(id)
    assert letter is not None
    assert letter.claims > 1
    assert (letter.reason, letter.stalled) == (f"attempt {letter.claims}", 0)
    expected_reason = (
        "took longer than 300 ms" if fault == "hangs" else "the event loop of its worker was blocked"
    )
    assert expected_reason in letter.history[0].reason


async def test_blocked_loop_without_a_timeout_fails_its_jobs_after_three_leases(jobs: emq.Queue) -> None:
    (id,) = await enqueued(jobs, 1)
    held: list[bool] = []

    async def handle(job: HeldJob) -> None:
        for leases in (2.5, 0.5):
            block_for(worker, leases * 600)
            held.append(job.lease.held)

    options = WorkerOptions(lease_ms=600_000, max_attempts=1)
    async with running(Worker(jobs, handle, options=options)) as worker:
        await until(jobs.dead_letters.count)

    # The traceback shows the blocking call.
    letter = await jobs.dead_letters.peek(id)
    assert letter is not None
    assert (held, letter.stalled) == ([True, False], 0)
    assert "the event loop of its worker was blocked" in letter.reason
    assert "block_for(worker, leases * 600)" in letter.traceback


async def test_loop_blocked_for_one_lease_is_logged_and_keeps_its_jobs(
    conn: emq.Connector, jobs: emq.Queue, queue: str, caplog: pytest.LogCaptureFixture
) -> None:
    await enqueued(jobs, 1)
    caplog.set_level(logging.ERROR)

    async def handle(job: HeldJob) -> None:
        block_for(worker, 600)

    options = WorkerOptions(lease_ms=600_000, beat_ms=600_000)
    async with running(Worker(conn.queue(queue), handle, options=options)) as worker:
        await until(lambda: worker.stats.completed == 1)

    _queue, _blocked_ms, failed_jobs, stack = records(caplog, "emq.worker.loop_blocked")[0].args
    assert failed_jobs == 0
    assert "in handle" in stack
    assert worker.stats.lost == 0
