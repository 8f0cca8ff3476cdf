"""Progress, logs and checkpoints written by handlers."""

from __future__ import annotations

import asyncio

import pytest

import emq
from emq import HeldJob
from emq.backoff import fixed
from emq.errors import LeaseLost
from emq.queue.admin import Admin
from emq.testing import LocalRecords, held_job
from emq.worker.leasing.records import ServerRecords
from emq.worker.options import WorkerOptions
from emq.worker.worker import Worker
from tests.emq.runtime.conftest import enqueued, steal
from tests.support.proxy import FaultProxy
from tests.support.waiting import running, until


async def test_next_attempt_resumes_from_the_checkpoint(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    (id,) = await enqueued(jobs, 1)
    observed: list[tuple[object, ...]] = []
    done: list[int] = []

    async def handle(job: HeldJob) -> None:
        for page in range(int(await job.restore() or 0), 4):
            done.append(page)
            await job.progress(f"{page} of 4")
            await job.log(f"page {page} of {job.queue}")
            await job.checkpoint(str(page + 1))
            if page == 1:
                raise ConnectionError
        admin = Admin(conn, queue)
        observed.append(((await admin.job(id) or {})["progress"], await admin.logs(id)))

    options = WorkerOptions(backoff=fixed(0))
    async with running(Worker(conn.queue(queue), handle, options=options)) as worker:
        await until(lambda: worker.stats.completed == 1)

    assert done == [0, 1, 2, 3]
    assert observed == [(b"3 of 4", [f"page {page} of {queue}" for page in range(4)])]


@pytest.mark.parametrize("verb", ["progress", "log", "checkpoint"])
async def test_writing_records_for_a_lost_job_raises_lease_lost(
    conn: emq.Connector, jobs: emq.Queue, queue: str, verb: str
) -> None:
    (id,) = await enqueued(jobs, 1)
    errors: list[str] = []

    async def handle(job: HeldJob) -> None:
        if verb == "checkpoint":
            await steal(conn, queue, id)
        else:
            await Admin(conn, queue).remove(id)
        try:
            await getattr(job, verb)("half")
        except LeaseLost as error:
            errors.append(str(error))
            assert not job.lease.held
            raise

    options = WorkerOptions(beat_ms=600_000)
    async with running(Worker(conn.queue(queue), handle, options=options)) as worker:
        await until(lambda: worker.stats.lost == 1)

    assert len(errors) == 1
    assert id in errors[0]
    assert (worker.stats.retried, worker.stats.stale, worker.stats.gone) == (0, 0, 0)
    assert await jobs.restore(id) is None


async def test_checkpoint_extends_the_local_lease_deadline(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await enqueued(jobs, 1)
    moved: list[bool] = []

    async def handle(job: HeldJob) -> None:
        before = job.lease.until
        await asyncio.sleep(0.01)
        await job.checkpoint("half")
        moved.append(job.lease.until > before)

    async with running(Worker(conn.queue(queue), handle)) as worker:
        await until(lambda: worker.stats.completed == 1)

    assert moved == [True]


async def test_held_job_keeps_records_in_memory() -> None:
    job = held_job(checkpoint=b"page 3")

    assert await job.restore() == b"page 3"
    await job.checkpoint("page 4")
    await job.progress(0.5)
    await job.log("a line")

    assert isinstance(job.records, LocalRecords)
    assert (job.records.kept, job.records.progressed, job.records.lines) == (b"page 4", ["0.5"], ["a line"])
    job.lease.lose()
    with pytest.raises(LeaseLost):
        await job.checkpoint("page 5")


async def job_behind(conn: emq.Connector, jobs: emq.Queue) -> HeldJob:
    """Return a new job of ``jobs`` that writes its records through ``conn``."""
    (id,) = await enqueued(jobs, 1)
    return held_job(id=id)._replace(records=ServerRecords(conn.queue(jobs.name), 30_000))


async def test_only_checkpoints_raise_during_an_outage(
    proxy: FaultProxy, direct_jobs: emq.Queue, caplog
) -> None:
    async with emq.connect(proxy.url) as conn:
        job = await job_behind(conn, direct_jobs)
        await proxy.stop()

        for page in range(3):
            await job.progress(page)
            await job.log(f"page {page}")
        with pytest.raises((emq.NotSent, emq.Uncertain)):
            await job.checkpoint("page 3")
        await until(lambda: not job.records._notes._writers)
        await proxy.start()
        await job.progress("done")
        await until(lambda: not job.records._notes._writers)

    assert (await direct_jobs.admin.job(job.id))["progress"] == b"done"
    assert [record.event_key for record in caplog.records] == ["emq.worker.progress_dropped"]


async def test_a_silent_server_does_not_stall_a_job_and_gets_the_newest_lines_in_order(
    proxy: FaultProxy, direct_jobs: emq.Queue, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with emq.connect(proxy.url + "&socket_timeout=600") as conn:
        job, next_job = await job_behind(conn, direct_jobs), await job_behind(conn, direct_jobs)
        proxy.freeze()

        monkeypatch.setattr("emq.worker.leasing.notes.MAX_BACKLOG", 3)
        monkeypatch.setattr("emq.worker.leasing.notes.MAX_WAIT_S", 0.01)
        await job.log("0")
        monkeypatch.setattr("emq.worker.leasing.notes.MAX_WAIT_S", 3_600)  # no later call may wait at all
        # The frozen connection now counts as stalled, so the next job's log line uses a new one.
        monkeypatch.setattr("emq.connection.wire.STALLED_AFTER_S", 0)
        async with asyncio.timeout(60):
            for number in range(1, 10):
                await job.log(str(number))
            await next_job._replace(records=job.records).log("other")
            await until(lambda: next_job.lease not in job.records._notes._writers)
        assert await direct_jobs.admin.logs(job.id) == []
        proxy.cut()  # the first line is lost with its connection
        await until(lambda: not job.records._notes._writers)

    assert await direct_jobs.admin.logs(job.id) == ["7", "8", "9"]
    assert await direct_jobs.admin.logs(next_job.id) == ["other"]
