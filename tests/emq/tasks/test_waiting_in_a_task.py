"""A task cannot wait for an unfinished job of its own queue, because every slot of the queue could be waiting."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterator
from typing import Any

import pytest

import emq
from emq.testing import run_until_empty
from tests.emq.tasks import process_tasks

HOUR = 3_600


def child() -> int:
    return 7


@contextlib.contextmanager
def stub(url: str, queue: str) -> Iterator[Any]:
    """Yield the child task as another app declares it."""
    app = emq.App(url)
    with app._producer:
        yield app.task(queue=queue)(child)


async def reason_of_death(task: Any, jobs: emq.Queue, *args: object, **options: Any) -> str:
    handle = await task.using(**options).aenqueue(*args)
    stats = await run_until_empty(jobs, emq.tasks(task))
    assert (stats.dead, stats.retried) == (1, 0)
    with pytest.raises(emq.Died) as raised:
        await handle.result()
    return raised.value.reason


@pytest.mark.parametrize("way", ["blocking", "async", "thread", "queue"])
async def test_waiting_for_a_job_of_the_same_queue_fails_at_once(default_queue: emq.Queue, way: str) -> None:
    app = emq.App()
    later = app.task(child).using(delay=HOUR)

    def blocking() -> int:
        return later.enqueue().result(1)

    async def parent(job: emq.HeldJob) -> object:
        if way == "thread":
            return await asyncio.to_thread(blocking)
        handle = await later.aenqueue()
        return await (handle.result(1) if way == "async" else job.source.result(handle.id, within_s=1))

    assert ".after(" in await reason_of_death(
        app.task(blocking if way == "blocking" else parent), default_queue
    )


@pytest.mark.slow
async def test_a_task_in_a_child_process_cannot_wait_either(valkey_url: str, jobs: emq.Queue) -> None:
    with stub(valkey_url, jobs.name) as other:
        task = other.app.task(queue=jobs.name, process=True)(process_tasks.wait_for)
        id = other.using(delay=HOUR).enqueue().id

        assert ".after(" in await reason_of_death(task, jobs, valkey_url, jobs.name, id)


async def test_a_task_cannot_wait_for_itself_through_its_key(default_queue: emq.Queue) -> None:
    @emq.App().task
    def again() -> None:
        again.using(key="k").enqueue().result(1)

    assert ".after(" in await reason_of_death(again, default_queue, key="k")


async def test_another_spelling_of_the_url_is_the_same_server(valkey_url: str, jobs: emq.Queue) -> None:
    with stub(valkey_url, jobs.name) as own, stub(valkey_url.replace(":///", ":///./"), jobs.name) as other:

        @own.app.task(queue=jobs.name)
        def parent() -> None:
            other.using(delay=HOUR).enqueue().result(1)

        assert ".after(" in await reason_of_death(parent, jobs)


@pytest.mark.parametrize("place", ["queue", "database", "server"])
@pytest.mark.parametrize("reuses_id", [False, True])
async def test_a_task_can_wait_for_a_job_elsewhere(
    valkey_url: str, own_real_server: Any, jobs: emq.Queue, place: str, reuses_id: bool
) -> None:
    url = {"database": valkey_url.partition("?")[0] + "?db=5", "server": own_real_server.url}.get(
        place, valkey_url
    )
    queue = f"{jobs.name}.other" if place == "queue" else jobs.name
    with stub(valkey_url, jobs.name) as own, stub(url, queue) as other:

        @own.app.task(queue=jobs.name)
        def parent(job: emq.SyncJob) -> None:
            handle = other.using(id=job.id if reuses_id else None).enqueue()
            other.queue.call(lambda queue: queue.claim())
            with pytest.raises(TimeoutError):
                handle.result(0.05)
            other.queue.admin.remove(handle.id)

        await parent.aenqueue()

        assert (await run_until_empty(jobs, emq.tasks(parent))).completed == 1


async def test_a_task_can_read_the_outcomes_of_finished_jobs(default_queue: emq.Queue) -> None:
    app = emq.App()
    task = app.task(child)
    done, cancelled = task.enqueue(), task.enqueue()
    cancelled.cancel()
    await run_until_empty(default_queue, emq.tasks(app))

    @app.task
    def parent() -> int:
        for handle in (cancelled, task.handle(emq.mint("JOB"))):
            with pytest.raises(emq.Gone):
                handle.result()
        return done.result()

    handle = parent.enqueue()
    await run_until_empty(default_queue, emq.tasks(app))

    assert handle.result(1) == 7


async def test_a_coroutine_that_outlives_its_task_can_wait(default_queue: emq.Queue) -> None:
    app, waiters, ended = emq.App(), list[asyncio.Task[None]](), asyncio.Event()
    later = app.task(child).using(delay=HOUR)

    async def wait() -> None:
        await ended.wait()
        with pytest.raises(TimeoutError):
            await (await later.aenqueue()).result(0.05)

    @app.task
    async def parent() -> None:
        waiters.append(asyncio.create_task(wait()))

    async def settle_late(job: emq.HeldJob, call_next: Any) -> object:
        outcome = await call_next(job)
        ended.set()
        await waiters[0]  # the task has returned, but the server still lists its job as active
        return outcome

    await parent.aenqueue()
    options = emq.WorkerOptions(middleware=[settle_late])

    assert (await run_until_empty(default_queue, emq.tasks(app), options=options)).completed == 1
