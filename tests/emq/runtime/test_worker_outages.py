"""Server, connection and process failures never stop a worker or lose a job."""

from __future__ import annotations

import asyncio
import logging
import signal
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import pytest

import emq
from emq import HeldJob
from emq.keys import Keyspace
from emq.results import Again, Counts
from emq.scripts import script
from emq.worker.options import WorkerOptions
from emq.worker.worker import Worker
from tests.emq.runtime.conftest import enqueued, until_idle
from tests.emq.runtime.working import WorkerProcess
from tests.support.log_events import records
from tests.support.proxy import FaultProxy
from tests.support.servers import Kind, ServerProcess
from tests.support.steps import age_leases, age_on_server
from tests.support.waiting import running, until

OPTIONS = WorkerOptions(beat_ms=100, lease_ms=300_000)


async def enqueue_with_retries(jobs: emq.Queue, ids: Sequence[str]) -> None:
    await emq.send_until_landed(jobs, [(id, b"") for id in ids], within_s=90)


def failures(worker: Worker, operation: str) -> int:
    """Return how many times in a row the worker's operation has failed."""
    return worker._retries._failures.get(operation, 0)


@pytest.mark.sampled(2)
@pytest.mark.slow
@pytest.mark.parametrize("forget", [False, True], ids=["keeps its data", "forgets everything"])
@pytest.mark.parametrize("when", ["parked", "working"])
async def test_worker_survives_a_server_restart(
    own_server: ServerProcess, queue: str, forget: bool, when: str, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.INFO, "emq.worker")
    release = asyncio.Event()

    async def handle(job: HeldJob) -> None:
        await release.wait()

    async with await emq.connect(own_server.url) as conn:
        jobs = emq.Queue(conn, queue)
        async with running(Worker(conn.queue(queue), handle, options=OPTIONS)) as worker:
            if when == "working":
                await enqueued(jobs, 3)
                await until(lambda: worker.stats.claimed == 3)
            else:
                await until_idle(worker)

            await asyncio.to_thread(own_server.restart, forget=forget)
            release.set()
            await enqueue_with_retries(jobs, [emq.mint("JOB")])

            # Each job is either completed or known to be lost with the server's data.
            expected = 4 if when == "working" else 1
            await until(lambda: worker.stats.completed + worker.stats.gone + worker.stats.lost == expected)
            assert worker.stats.completed >= 1
            await until(lambda: records(caplog, "emq.server.recovered"))
            assert (await jobs.counts()).active == 0


@pytest.mark.slow
async def test_outage_and_recovery_are_each_logged_once(
    proxy: FaultProxy, queue: str, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.INFO, "emq.worker")

    async def handle(job: HeldJob) -> None: ...

    conn = await emq.connect(proxy.url)
    async with conn, running(Worker(conn.queue(queue), handle, options=WorkerOptions(beat_ms=50))) as worker:
        await until_idle(worker)

        await proxy.stop()
        await until(lambda: min(failures(worker, "claiming"), failures(worker, "checking the queue")) >= 3)
        await proxy.start()
        await enqueue_with_retries(emq.Queue(conn, queue), [emq.mint("JOB")])
        await until(lambda: worker.stats.completed == 1)
        await until(lambda: records(caplog, "emq.server.recovered"))

    assert len(records(caplog, "emq.server.unavailable")) == 1
    assert len(records(caplog, "emq.server.recovered")) == 1
    assert not [record for record in caplog.records if record.exc_info]


@pytest.mark.slow
async def test_worker_started_during_an_outage_begins_when_the_server_returns(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    async def handle(job: HeldJob) -> None: ...

    async with await emq.connect(proxy.url) as conn:
        await proxy.stop()
        await enqueued(direct_jobs, 3)
        async with running(Worker(conn.queue(queue), handle, options=OPTIONS)) as worker:
            await until(lambda: failures(worker, "claiming") >= 2)

            await proxy.start()

            await until(lambda: worker.stats.completed == 3)


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["nothing applied", "some applied", "all applied", "not sent"])
async def test_completion_with_a_lost_reply_is_resent_until_confirmed(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str, fault: str
) -> None:
    # The fault strikes while the batch is being settled, which takes three script calls.
    ids = await enqueued(direct_jobs, 450)
    assert set(await direct_jobs.complete_many([(id, 1) for id in ids[:2]])) == {emq.Settlement.STALE}
    sha = script("complete").sha

    async def handle(batch: Sequence[HeldJob]) -> None:
        if fault == "not sent":
            await proxy.stop()
            asyncio.get_running_loop().call_later(0.3, lambda: asyncio.ensure_future(proxy.start()))
        elif fault == "all applied":
            proxy.swallow_replies(match=sha)
        else:
            proxy.cut_after_commands(0 if fault == "nothing applied" else 1, match=sha)

    conn = await emq.connect(proxy.url)
    async with (
        conn,
        running(Worker(conn.queue(queue), batch=handle, options=replace(OPTIONS, batch=450))) as worker,
    ):
        await until(lambda: worker.stats.completed == 450)

    assert (worker.stats.claimed, worker.stats.gone, worker.stats.stale, worker.stats.lost) == (450, 0, 0, 0)
    assert await direct_jobs.counts() == Counts(0, 0, 0, 0, completed=450)
    assert proxy.counts.cuts == (0 if fault == "not sent" else 1)


async def test_retry_with_a_lost_reply_is_applied_once(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    await enqueued(direct_jobs, 3)

    async def handle(batch: Sequence[HeldJob]) -> None:
        proxy.swallow_replies(match=script("retry").sha)
        raise Again(delay_ms=3_600_000)

    conn = await emq.connect(proxy.url)
    async with conn, running(Worker(conn.queue(queue), batch=handle, options=OPTIONS)) as worker:
        await until(lambda: worker.stats.retried == 3)

    assert (worker.stats.stale, worker.stats.claimed) == (0, 3)
    assert await direct_jobs.counts() == Counts(0, 0, 3, 0)


@pytest.mark.slow
async def test_claim_after_a_lost_reply_asks_for_only_one_job(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    ids = await enqueued(direct_jobs, 12)
    proxy.swallow_replies(match=script("claim").sha, times=2)
    given: list[HeldJob] = []

    async def handle(batch: Sequence[HeldJob]) -> None:
        given.extend(batch)

    options = replace(OPTIONS, batch=5)

    conn = await emq.connect(proxy.url)
    async with conn, running(Worker(conn.queue(queue), batch=handle, options=options)) as worker:
        await until(lambda: worker.stats.completed == 6)
        await age_on_server(direct_jobs, 300)
        await until(lambda: worker.stats.completed == 12)

    # The lost claims were for five jobs and then one. Those six returned when their leases expired.
    assert sorted(job.id for job in given) == ids
    assert {job.id for job in given if job.token == 2} == set(ids[:6])
    assert {job.attempt for job in given} == {1}
    assert worker.stats.reaped == 6


@pytest.mark.slow
async def test_worker_replaces_an_unresponsive_connection(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def handle(job: HeldJob) -> None: ...

    async with await emq.connect(proxy.url) as conn:
        monkeypatch.setattr("emq.connection.transport._BLOCK_MARGIN_S", 0.2)
        monkeypatch.setattr(conn, "_timeout_s", 0.2)
        async with running(Worker(conn.queue(queue), handle, options=OPTIONS)) as worker:
            await until_idle(worker)

            proxy.half_open()
            await until(lambda: failures(worker, "claiming") + failures(worker, "waiting for work") > 0)
            monkeypatch.undo()  # a short timeout could lose the reply to a claim
            proxy.heal()
            await enqueued(direct_jobs, 2)

            await until(lambda: worker.stats.completed == 2)


@pytest.mark.slow
async def test_server_frozen_for_longer_than_a_lease_loses_no_job(short_folder: Path, queue: str) -> None:
    server = ServerProcess(Kind.VALKEY, short_folder).start()
    given: list[HeldJob] = []
    frozen = asyncio.Event()

    async def handle(job: HeldJob) -> None:
        given.append(job)
        await frozen.wait()

    async with await emq.connect(server.url) as conn:
        jobs = emq.Queue(conn, queue)
        async with running(Worker(conn.queue(queue), handle, options=OPTIONS)) as worker:
            ids = await enqueued(jobs, 4)
            await until(lambda: worker.stats.claimed >= 4)

            server.pause()
            conn._timeout_s, timeout_s = 0.05, conn._timeout_s
            frozen.set()
            await until(lambda: failures(worker, "settling"))
            await age_leases(worker, 300)
            conn._timeout_s = timeout_s
            server.resume()
            await age_on_server(jobs, 300)

            await until(lambda: worker.stats.completed >= 4)
            assert {job.id for job in given} == set(ids)
            assert (await jobs.counts()).completed == 4
    server.stop()


@pytest.mark.slow
async def test_a_killed_workers_batch_is_finished_by_another(
    real_server_url: str, queue: str, tmp_path: Path
) -> None:
    async with await emq.connect(real_server_url) as conn:
        jobs = emq.Queue(conn, queue)
        ids = await enqueued(jobs, 20)
        first = WorkerProcess(real_server_url, queue, tmp_path / "first", batch=10, seconds=600)
        with first:
            await until(lambda: len(first.given) == 10)

            first.signal(signal.SIGKILL)
        await age_on_server(jobs, 30)
        second = WorkerProcess(real_server_url, queue, tmp_path / "second", beat_ms=100)
        with second:
            await until(jobs.counts, holds=lambda counts: counts.completed >= 20)

        assert sorted(second.given) == ids
        assert sorted(first.given) == ids[:10]
        assert await jobs.counts() == Counts(0, 0, 0, 0, completed=20)


@pytest.mark.slow
async def test_worker_frozen_past_its_lease_does_not_settle_reclaimed_jobs(
    valkey_url: str, queue: str, tmp_path: Path
) -> None:
    async with await emq.connect(valkey_url) as conn:
        jobs = emq.Queue(conn, queue)
        await enqueued(jobs, 5)
        frozen = WorkerProcess(
            valkey_url, queue, tmp_path / "frozen", lease_ms=4_000, concurrency=1, seconds=600
        )
        with frozen:
            await until(lambda: len(frozen.given) == 5)
            await asyncio.to_thread(frozen.pause)

            # Another worker claims the jobs before this one resumes.
            assert await until(jobs.reap, "the leases expire") == 5
            claims = await jobs.claim_batch(5, lease_ms=600_000)
            frozen.signal(signal.SIGCONT)
            # The worker has one slot, so it starts the marker only after it has ended the first batch.
            (marker,) = await enqueued(jobs, 1)
            await until(lambda: marker in frozen.given)

            settled = await jobs.complete_many([(claim.id, claim.token) for claim in claims])
            assert settled == [emq.Settlement.COMPLETED] * 5


async def test_server_error_on_one_job_does_not_prevent_settling_the_others(
    conn: emq.Connector, jobs: emq.Queue, queue: str, caplog: pytest.LogCaptureFixture
) -> None:
    ids = await enqueued(jobs, 3)

    async def handle(batch: Sequence[HeldJob]) -> None:
        key = Keyspace(queue).job(ids[1])
        await conn.command("DEL", key)
        await conn.command("SET", key, "not a row")

    async with running(Worker(conn.queue(queue), batch=handle)) as worker:
        await until(lambda: worker.stats.completed == 2 and worker.stats.refused == 1)

    (refusal,) = records(caplog, "emq.worker.settle_refused")
    assert ids[1] in refusal.getMessage()
