"""A task's options apply even if the worker cannot find them when it claims the job."""

from __future__ import annotations

import asyncio
import zlib
from collections.abc import Awaitable, Callable

import pytest

import emq
from emq.testing import run_until_empty
from tests.emq.core.makers import Maker
from tests.emq.runtime.conftest import expire_lease


@emq.task(attempts=1, timeout=0.01)
async def hang() -> None:
    await asyncio.Event().wait()


@emq.task(attempts=2, backoff=600)
async def fail() -> None:
    raise ValueError("jam")


HANDLER = emq.tasks(hang, fail)


async def wrapper(job: emq.HeldJob) -> object:
    return await HANDLER(job)


async def decompress(job: emq.HeldJob, call_next: Callable[[emq.HeldJob], Awaitable[object]]) -> object:
    return await call_next(job._replace(payload=zlib.decompress(job.payload)))


@pytest.mark.parametrize("handler", [wrapper, HANDLER])
async def test_attempts_timeout_and_backoff_apply(
    make: Maker, handler: Callable[..., Awaitable[object]]
) -> None:
    expired = await make.waiting(zlib.compress(hang.payload().encode()))
    await make.jobs.claim()
    await expire_lease(make.conn, make.jobs.name, expired)
    hung, failed = [await make.waiting(zlib.compress(task.payload().encode())) for task in (hang, fail)]
    options = emq.WorkerOptions(middleware=[decompress], backoff=emq.backoff.fixed(0))

    async with asyncio.timeout(60):
        stats = await run_until_empty(make.jobs, handler, options=options)

    reasons = {letter.id: letter.reason for letter in await make.jobs.dead_letters.browse()}
    assert reasons[hung] == "the handler took longer than 10 ms"
    assert "may have run" in reasons[expired]
    assert (stats.retried, await make.jobs.admin.state(failed)) == (1, "scheduled")
