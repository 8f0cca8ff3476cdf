"""A token is invalid once its claim has been settled, wherever the job has moved since."""

from __future__ import annotations

import asyncio

import pytest

import emq
from tests.emq.core.makers import Maker
from tests.support.waiting import running, until


@pytest.mark.parametrize("verb", ["complete", "retry"])
async def test_settling_again_after_a_retry_and_promotion_raises_stale(
    conn: emq.Connector, jobs: emq.Queue, make: Maker, verb: str
) -> None:
    claim = await make.active()
    await jobs.retry(claim.id, claim.token, delay_ms=0)
    assert await jobs.promote() == 1

    # A retry is resent if its reply was lost. docs/contributing/emq/state-machine.md requires that to be stale.
    with pytest.raises(emq.Stale):
        await getattr(jobs, verb)(claim.id, claim.token)


async def test_retry_without_delay_runs_again_at_once(conn: emq.Connector, queue: str) -> None:
    # A retry without delay leaves a wake token.
    jobs, again = emq.Queue(conn, queue), asyncio.Event()

    async def each(job: emq.HeldJob) -> None:
        if job.attempt == 1:
            raise emq.Again(0)
        again.set()

    worker = emq.Worker(conn.queue(queue), each, options=emq.WorkerOptions(beat_ms=600_000))
    async with running(worker):
        await until(lambda: worker._upkeep.waiting.pop is not None)  # the worker is idle
        await jobs.enqueue(emq.mint("JOB"), b"x")
        async with asyncio.timeout(60):
            await again.wait()
