"""A worker starts scheduled jobs when they are due, without polling."""

from __future__ import annotations

import time

import pytest

import emq
from emq.backoff import fixed
from tests.support.waiting import running, until

NO_BEAT = emq.WorkerOptions(beat_ms=600_000, backoff=fixed(ms=60))


@pytest.fixture
def given() -> list[str]:
    return []


@pytest.fixture
def worker(conn: emq.Connector, queue: str, given: list[str]) -> emq.Worker:
    """A worker that records its jobs. Its tick is too long to affect the test."""

    async def each(job: emq.HeldJob) -> None:
        given.append(job.id)
        if job.payload == b"twice" and job.attempt == 1:
            raise emq.Again
        if job.payload == b"later" and job.token == 1:
            raise emq.Later(delay_ms=60)

    return emq.Worker(conn.queue(queue), each, options=NO_BEAT)


@pytest.mark.slow
async def test_job_scheduled_while_the_worker_is_idle_starts_when_due(
    jobs: emq.Queue, worker: emq.Worker, given: list[str]
) -> None:
    distant, first, second = emq.mint_many("JOB", 3)
    async with running(worker):
        await until(lambda: worker._upkeep.waiting.pop is not None)
        began = time.monotonic()
        await jobs.enqueue_in(distant, b"", delay_ms=600_000)
        await jobs.enqueue_in(first, b"", delay_ms=100)
        await jobs.enqueue_in(second, b"", delay_ms=300)
        await until(lambda: len(given) == 2)

    assert given == [first, second]
    assert time.monotonic() - began >= 0.299


async def test_job_scheduled_before_the_worker_started_runs_when_due(
    jobs: emq.Queue, worker: emq.Worker, given: list[str]
) -> None:
    id = emq.mint("JOB")
    began = time.monotonic()
    await jobs.enqueue_in(id, b"", delay_ms=300)
    async with running(worker):
        await until(lambda: given == [id])
        waited = time.monotonic() - began

    assert waited >= 0.299  # the server truncates its clock to milliseconds


@pytest.mark.parametrize("payload", ["twice", "later"])
async def test_a_second_attempt_begins_when_it_is_due(
    jobs: emq.Queue, worker: emq.Worker, given: list[str], payload: str
) -> None:
    id = emq.mint("JOB")
    async with running(worker):
        await jobs.enqueue(id, payload)
        await until(lambda: worker.stats.completed == 1)

    assert given == [id, id]


async def test_worker_does_not_poll_for_a_distant_job(
    jobs: emq.Queue, worker: emq.Worker, monkeypatch: pytest.MonkeyPatch
) -> None:
    promote_calls: list[int] = []
    promote = emq.Queue._promote_once

    async def recording_promote(self: emq.Queue, limit: int = 100) -> list[int]:
        promote_calls.append(limit)
        return await promote(self, limit)

    monkeypatch.setattr("emq.queue.base.QueueBase._promote_once", recording_promote)
    await jobs.enqueue_in(emq.mint("JOB"), b"", delay_ms=3_600_000)

    async with running(worker):
        await until(lambda: worker._upkeep.waiting.pop is not None and len(promote_calls) >= 1)
        await jobs.enqueue(emq.mint("JOB"), b"")
        await until(lambda: worker.stats.completed == 1)
        await until(lambda: worker._upkeep.waiting.pop is not None)

    # It promotes only at startup and when woken.
    assert len(promote_calls) <= 4
