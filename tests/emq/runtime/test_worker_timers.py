"""The worker's timers fire by themselves, with their production defaults. The other tests call the steps."""

from __future__ import annotations

import asyncio
import contextlib

import pytest

import emq
from tests.emq.runtime.conftest import enqueued
from tests.support.log_events import records
from tests.support.waiting import running, until

pytestmark = [pytest.mark.realtime, pytest.mark.slow]


async def test_a_running_job_gets_an_extension_before_its_lease_ends(make) -> None:
    id, deadlines = await make.waiting(), list[float]()

    async def handle(job: emq.HeldJob) -> None:
        deadlines.append(await make.score(make.keys.active, id))
        await until(lambda: worker.stats.leases.extended)
        deadlines.append(await make.score(make.keys.active, id))

    async with running(emq.Worker(make.jobs, handle)) as worker:
        await until(lambda: worker.stats.completed or worker.stats.lost)

    assert (worker.stats.completed, worker.stats.lost) == (1, 0)
    assert deadlines[1] > deadlines[0]


async def test_a_handler_that_ignores_its_cancellation_is_abandoned(jobs: emq.Queue, caplog) -> None:
    await enqueued(jobs, 1)
    end = asyncio.Event()

    async def handle(job: emq.HeldJob) -> None:
        while not end.is_set():
            with contextlib.suppress(asyncio.CancelledError):
                await end.wait()

    async with running(emq.Worker(jobs, handle, options=emq.WorkerOptions(timeout_ms=1, max_attempts=1))):
        await until(lambda: records(caplog, "emq.worker.handler_abandoned"))
        end.set()
