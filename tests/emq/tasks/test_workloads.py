"""Neither a wrapper nor a middleware can make a worker run a task without the task's options."""

from __future__ import annotations

import asyncio
import zlib
from datetime import timedelta

import pytest

import emq
from emq.opentelemetry import trace_jobs
from emq.support.trace_context import ENVELOPE_PREFIX
from emq.testing import run_until_empty
from emq.worker.claiming.prefetch import Prefetch
from emq.worker.running import dispatcher
from emq.worker.settling import endings
from tests.emq.core.makers import Maker
from tests.emq.runtime.conftest import expire_lease
from tests.support.log_events import records

OPTIONS = [{"attempts": 1}, {"timeout": 3_600}, {"backoff": 600}, {"finish": True}]
ENVELOPE = ENVELOPE_PREFIX + b"{}\n"


def replacing(change, **options) -> emq.WorkerOptions:
    """Return the options of a worker whose middleware passes each payload through ``change``."""

    async def replace_payload(job, call_next):
        return await call_next(job._replace(payload=change(job.payload)))

    return emq.WorkerOptions(middleware=[replace_payload], **options)


def greeter(greeted: list[str], name: str = "greet", **options) -> emq.AppTask:
    @emq.App().task(name=name, **options)
    async def greet(to: str) -> None:
        greeted.append(to)

    return greet


async def test_a_wrapped_workload_keeps_its_jobs_and_recommends_middleware(make: Maker, monkeypatch, caplog):
    monkeypatch.setattr(endings, "UNRUNNABLE_DELAY_MS", (600_000, 600_000))
    task = greeter([])
    workload, id = emq.tasks(task), await make.waiting(task.payload("Ada").encode())

    async def wrapper(job):
        return await workload(job)

    worker = emq.Worker(make.jobs, wrapper)
    await worker.run(until_empty=True)

    assert (worker.stats.delayed, worker.stats.retried) == (1, 0)
    assert await make.jobs.admin.state(id) == "scheduled"
    assert "middleware" in caplog.text


async def test_an_app_is_refused_as_a_handler_with_the_remedy(jobs):
    with pytest.raises(emq.MalformedArgument, match=r"emq\.tasks\(app\)"):
        emq.Worker(jobs, emq.App())


async def test_a_workload_is_refused_as_a_batch_handler(jobs):
    with pytest.raises(emq.MalformedArgument, match="as the handler, not as batch"):
        emq.Worker(jobs, batch=emq.tasks(greeter([])))


@pytest.mark.parametrize("options", OPTIONS, ids=str)
@pytest.mark.parametrize("change", ["hides the options", "replaces the task"])
async def test_a_job_is_kept_if_its_new_payload_needs_other_options(
    make: Maker, monkeypatch, caplog, options, change
):
    monkeypatch.setattr(endings, "UNRUNNABLE_DELAY_MS", (600_000, 600_000))
    greeted = []
    special, plain = greeter(greeted, **options), greeter(greeted, "plain")
    payload = special.payload("Ada").encode()
    if change == "hides the options":
        id, worker_options = await make.waiting(zlib.compress(payload)), replacing(zlib.decompress)
    else:
        id, worker_options = await make.waiting(payload), replacing(lambda _: plain.payload("Ada").encode())
    worker = emq.Worker(make.jobs, emq.tasks(special, plain), options=worker_options)

    await worker.run(until_empty=True)

    assert (greeted, worker.stats.delayed, worker.stats.retried) == ([], 1, 0)
    assert await make.jobs.admin.state(id) == "scheduled"
    assert b"keep the task's name readable" in await make.field(id, "last_error")
    assert len(records(caplog, "emq.tasks.error")) == 1


async def test_a_task_without_options_runs_from_a_payload_that_only_a_middleware_can_read(make: Maker):
    greeted = []
    plain, special = greeter(greeted), greeter(greeted, "special", attempts=1, finish=True)
    await make.waiting(zlib.compress(plain.payload("Ada").encode()))

    await run_until_empty(
        make.jobs, emq.tasks(plain, special), options=replacing(zlib.decompress), raise_errors=True
    )

    assert greeted == ["Ada"]


@pytest.mark.parametrize("options", OPTIONS, ids=str)
@pytest.mark.parametrize("envelope", [b"", ENVELOPE], ids=["bare", "traced"])
async def test_a_middleware_may_change_the_arguments(make: Maker, options, envelope):
    greeted = []
    task = greeter(greeted, **options)
    await make.waiting(envelope + task.payload("Ada").encode())
    worker_options = replacing(lambda payload: payload.removeprefix(envelope).replace(b"Ada", b"Bert"))

    await run_until_empty(make.jobs, emq.tasks(task), options=worker_options, raise_errors=True)

    assert greeted == ["Bert"]


@pytest.mark.parametrize("options", OPTIONS, ids=str)
async def test_a_middleware_may_choose_another_task_with_the_same_options(make: Maker, options):
    greeted = []
    old, new = greeter([], "old", **options), greeter(greeted, "new", **options)
    await make.waiting(old.payload("Ada").encode())
    worker_options = replacing(lambda _: new.payload("Ada").encode())

    await run_until_empty(make.jobs, emq.tasks(old, new), options=worker_options, raise_errors=True)

    assert greeted == ["Ada"]


@pytest.mark.slow
async def test_attempts_timeout_and_backoff_apply_behind_a_trace_envelope(make: Maker):
    app = emq.App()

    @app.task(attempts=1, timeout=0.01)
    async def hang() -> None:
        await asyncio.Event().wait()

    @app.task(attempts=2, backoff=timedelta(minutes=10))
    async def fail() -> None:
        raise ValueError("jam")

    expired = await make.waiting(ENVELOPE + hang.payload().encode())
    await make.jobs.claim()
    await expire_lease(make.conn, make.jobs.name, expired)
    hung, failed = [await make.waiting(ENVELOPE + task.payload().encode()) for task in (hang, fail)]
    options = emq.WorkerOptions(middleware=[trace_jobs], backoff=emq.fixed(0))

    async with asyncio.timeout(60):
        stats = await run_until_empty(make.jobs, emq.tasks(app), options=options)

    reasons = {letter.id: letter.reason for letter in await make.jobs.dead_letters.browse()}
    assert reasons[hung] == "the handler took longer than 10 ms"
    assert "may have run" in reasons[expired]
    assert (stats.retried, await make.jobs.admin.state(failed)) == (1, "scheduled")


async def test_quick_jobs_share_an_asyncio_task(make: Maker, monkeypatch):
    """A job that left a context variable behind would need a new task, which halves the worker's throughput."""
    monkeypatch.setattr(dispatcher, "YIELD_AFTER_S", 600)
    monkeypatch.setattr(dispatcher, "MAX_WAIT_S", 600)
    monkeypatch.setattr(Prefetch, "calls", lambda *_: 50)
    app, runners = emq.App(), set()

    @app.task
    async def note() -> None:
        runners.add(asyncio.current_task())

    await make.jobs.enqueue_many([note.job() for _ in range(50)])
    options = emq.WorkerOptions(concurrency=2)
    await emq.Worker(make.jobs, emq.tasks(app), options=options).run(until_empty=True)

    assert 0 < len(runners) < 50
