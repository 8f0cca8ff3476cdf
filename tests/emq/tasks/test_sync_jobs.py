"""A plain ``def`` task receives an `emq.SyncJob`, so none of its calls can do nothing for want of an ``await``."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import gc
import threading
import warnings
from concurrent.futures import ThreadPoolExecutor

import pytest

import emq
from emq.testing import held_job, run_until_empty
from tests.support.timers import PATIENT_S
from tests.support.waiting import until


def in_def(function):
    @functools.wraps(function)
    def wrapper(*args, **kwargs):
        return function(*args, **kwargs)

    return wrapper


def in_async_def(function):
    @functools.wraps(function)
    async def wrapper(*args, **kwargs):
        return await asyncio.to_thread(function, *args, **kwargs)

    return wrapper


def def_with_held_job(job: emq.HeldJob) -> None: ...
def def_with_held_job_last(to: str, *, job: emq.HeldJob) -> None: ...
async def async_with_sync_job(job: emq.SyncJob) -> None: ...


def def_with_sync_job(job: emq.SyncJob) -> bytes | None:
    job.checkpoint(type(job).__name__)
    return job.restore()


async def async_with_held_job(job: emq.HeldJob) -> bytes | None:
    await job.checkpoint(type(job).__name__)
    return await job.restore()


@pytest.mark.parametrize(
    ("function", "needed"),
    [
        (def_with_held_job, "SyncJob"),
        (def_with_held_job_last, "SyncJob"),
        (in_async_def(def_with_held_job), "SyncJob"),
        (async_with_sync_job, "HeldJob"),
        (in_def(async_with_sync_job), "HeldJob"),
    ],
    ids=["def", "def, by keyword", "def in async def", "async def", "async def in def"],
)
def test_a_task_with_the_other_kind_of_job_is_refused_when_it_is_defined(function, needed):
    app = emq.App()

    with pytest.raises(emq.MalformedArgument, match=rf"'job' of task \w+ must be an emq\.{needed},"):
        app.task(function)
    assert not app.tasks


def test_an_annotation_that_is_defined_later_is_refused_before_a_worker_starts(monkeypatch):
    @emq.App().task
    def export(job: DefinedLater) -> None: ...  # noqa: F821

    monkeypatch.setitem(globals(), "DefinedLater", emq.HeldJob)

    with pytest.raises(emq.MalformedArgument, match=r"must be an emq\.SyncJob"):
        emq.tasks(export)


@pytest.mark.parametrize(
    ("function", "kind"),
    [(in_async_def(def_with_sync_job), b"SyncJob"), (in_def(async_with_held_job), b"HeldJob")],
    ids=["def in async def", "async def in def"],
)
async def test_the_innermost_function_decides_which_job_a_decorated_task_receives(jobs, function, kind):
    task = emq.App(jobs.conn.url).task(queue=jobs.name)(function)
    handle = await task.aenqueue()

    await run_until_empty(jobs, emq.tasks(task), raise_errors=True)

    assert await handle.result() == await task(held_job()) == kind


async def test_a_thread_that_the_task_starts_can_use_the_job(jobs):
    app = emq.App(jobs.conn.url)

    def export_page(job: emq.SyncJob) -> tuple[bytes | None, str | None, list[str]]:
        job.progress("half")
        job.log("line")
        job.checkpoint("page 7")
        return job.restore(), export.handle(job.id).progress(), job.source.admin.logs(job.id)

    @app.task(queue=jobs.name)
    def export(job: emq.SyncJob) -> tuple[bytes | None, str | None, list[str]]:
        with ThreadPoolExecutor(1) as threads:  # its thread does not inherit the task's context variables
            return threads.submit(export_page, job).result()

    handle = await export.aenqueue()
    await run_until_empty(jobs, emq.tasks(app), raise_errors=True)

    assert await handle.result() == (b"page 7", "half", ["line"])


async def test_a_def_task_enqueues_a_follow_up_job_through_its_source(jobs):
    app, shipped = emq.App(jobs.conn.url), []
    ship = app.task(name="ship")(lambda order: shipped.append(order))

    @app.task
    def pay(job: emq.SyncJob, order: int) -> None:
        assert isinstance(job.source, emq.sync.Queue)
        assert job.source.enqueue(*ship.job(order)) is emq.ENQUEUED

    await pay.using(queue=jobs.name).aenqueue(7)
    worker = emq.Worker(jobs, emq.tasks(app))
    await worker.run(until_empty=True)

    assert (worker.stats.completed, shipped) == (2, [7])


async def test_a_stopped_worker_leaves_no_thread_behind_for_the_source_of_its_jobs(jobs):
    before = set(threading.enumerate())

    @emq.App().task
    def count(job: emq.SyncJob) -> int:
        return job.source.counts().active

    await jobs.enqueue(*count.job())
    await run_until_empty(jobs, emq.tasks(count), raise_errors=True)

    await until(
        lambda: [thread.name for thread in set(threading.enumerate()) - before],
        "the producer's thread has ended",
        holds=lambda names: "emq-producer" not in names,
        within_s=PATIENT_S,
    )


async def test_held_job_takes_the_kind_of_source_that_the_task_needs(jobs):
    app = emq.App(jobs.conn.url)
    blocking = app.queue(jobs.name)

    @app.task
    def plain(job: emq.SyncJob) -> object:
        return job.source

    @app.task
    async def coroutine(job: emq.HeldJob) -> object:
        return job.source

    assert plain(held_job(source=blocking)) is blocking
    assert await coroutine(held_job(source=jobs)) is jobs
    for source in (jobs, None):
        with pytest.raises(emq.EmqError, match=r"source=app\.queue"):
            plain(held_job(source=source))
    for source in (blocking, None):
        with pytest.raises(emq.EmqError, match=r"source=emq_conn\.queue"):
            await coroutine(held_job(source=source))


@contextlib.contextmanager
def save_checkpoint(job: emq.SyncJob):
    job.checkpoint("entered")
    yield


async def test_a_context_manager_middleware_can_block_in_the_thread_of_a_def_task(jobs):
    @emq.App(jobs.conn.url, middleware=[save_checkpoint]).task(queue=jobs.name)
    def resume(job: emq.SyncJob) -> bytes | None:
        return job.restore()

    handle = await resume.aenqueue()
    await run_until_empty(jobs, emq.tasks(resume), raise_errors=True)

    assert await handle.result() == b"entered"


async def test_a_context_manager_middleware_that_would_block_the_workers_loop_raises(jobs):
    @emq.App(jobs.conn.url, middleware=[save_checkpoint]).task(queue=jobs.name)
    async def resume() -> None: ...

    await resume.aenqueue()

    with pytest.raises(emq.EmqError, match="on the worker's event loop"):
        await run_until_empty(jobs, emq.tasks(resume), raise_errors=True)


async def test_running_a_def_task_patches_neither_warnings_nor_the_collector(jobs):
    task = emq.App(jobs.conn.url).task(queue=jobs.name)(def_with_sync_job)
    before = list(warnings.filters), warnings.showwarning

    await task.aenqueue()
    await run_until_empty(jobs, emq.tasks(task), raise_errors=True)
    task(held_job())

    assert (warnings.filters, warnings.showwarning) == before
    hooks = [warnings._warn_unawaited_coroutine, *gc.callbacks]
    assert [each for each in hooks if each.__module__.startswith("emq.")] == []
