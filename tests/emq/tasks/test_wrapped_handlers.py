"""A task's options apply even if the worker cannot find them when it claims the job. An app's need the worker."""

from __future__ import annotations

import asyncio
import functools
import zlib
from collections.abc import Awaitable, Callable

import pytest
import sqlalchemy as sa

import emq
from emq.testing import run_until_empty
from tests.emq.core.makers import Maker
from tests.emq.runtime.conftest import expire_lease
from tests.support.log_events import records

pytestmark = pytest.mark.slow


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


@pytest.mark.parametrize("setting", ["outbox", "schedule", "limit"])
@pytest.mark.parametrize("wrapping", ["opaque", "built for each job", "wraps"])
async def test_a_wrapper_that_hides_an_app_is_reported_once(jobs, caplog, tmp_path, setting, wrapping):
    app = emq.App(jobs.conn.url)
    options = {"schedule": {"every": 3600}, "limit": {"limit": 1}}.get(setting, {})
    task = app.task(queue=jobs.name, name="work", **options)(lambda: None)
    if setting == "outbox":
        engine = sa.create_engine(f"sqlite:///{tmp_path}/db", poolclass=sa.NullPool)
        app.outbox = emq.sqlalchemy.Outbox(engine, sa.MetaData())
        app.outbox.table.create(engine)
    calls = await app.aenqueue_many([task.prepare(), task.prepare()] if setting == "limit" else [])
    inner = None if wrapping == "built for each job" else emq.tasks(app)

    async def outer(job):
        return await (inner or emq.tasks(app))(job)

    stats = await run_until_empty(jobs, functools.wraps(inner)(outer) if wrapping == "wraps" else outer)

    assert stats.completed == len(calls)
    assert len(records(caplog, "emq.tasks.app_hidden")) == (wrapping != "wraps")


async def test_a_raw_handler_of_another_queue_hides_no_app(jobs, caplog):
    app = emq.App(jobs.conn.url)
    app.task(queue=f"{jobs.name}.other", name="work", every=3600)(lambda: None)

    await run_until_empty(jobs, wrapper)

    assert not records(caplog, "emq.tasks.app_hidden")
