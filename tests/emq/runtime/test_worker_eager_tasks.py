"""A worker runs on a loop whose task factory starts each coroutine at once."""

from __future__ import annotations

import asyncio
import sys

import pytest

import emq
from tests.support.waiting import running

pytestmark = pytest.mark.skipif(sys.version_info < (3, 12), reason="eager tasks need Python 3.12")


@pytest.mark.parametrize("attempts", [1, 3])
async def test_jobs_record_their_work_and_complete(app: emq.App, jobs: emq.Queue, attempts: int) -> None:
    @app.task(queue=jobs.name, attempts=attempts, name="double")
    async def double(job: emq.HeldJob, number: int) -> int:
        await job.progress("half")
        await job.log("a line")
        await job.checkpoint("a step")
        return await asyncio.to_thread(lambda: 2 * number)

    asyncio.get_running_loop().set_task_factory(asyncio.eager_task_factory)
    try:
        handles = [await double.aenqueue(number) for number in range(40)]
        async with running(emq.Worker(jobs, emq.tasks(double))):
            results = await asyncio.gather(*(handle.result(timeout=30) for handle in handles))
    finally:
        asyncio.get_running_loop().set_task_factory(None)

    assert results == list(range(0, 80, 2))
