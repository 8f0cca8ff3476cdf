"""Blocking code cannot silently drop the coroutine of an enqueue."""

from __future__ import annotations

import asyncio
import contextlib
import gc
import warnings

import pytest
from fastapi import BackgroundTasks

import emq
from emq.errors import Died
from emq.testing import run_until_empty
from tests.emq.runtime.conftest import until

pytestmark = pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")


@emq.task
async def ship() -> None: ...


@emq.task
def forgetful(job: emq.HeldJob, how: str) -> str:
    match how:
        case "dropped":
            ship.enqueue(job.source)
            emq.from_thread(ship.enqueue(job.source))
        case "kept until the return":
            _kept = ship.using(delay=1).enqueue(job.source)
        case "closed":
            ship.enqueue(job.source).close()
        case "handed to the loop":
            asyncio.run_coroutine_threadsafe(ship.enqueue(job.source), job.state)
        case "collecting":
            gc.collect()
    return "done"


async def run(jobs: emq.Queue, *tasks: emq.Task) -> emq.WorkerStats:
    options = emq.WorkerOptions(
        concurrency=1, lifespan=lambda: contextlib.nullcontext(asyncio.get_running_loop())
    )
    return await run_until_empty(jobs, emq.tasks(forgetful, ship, *tasks), options=options)


@pytest.mark.parametrize("how", ["dropped", "kept until the return"])
async def test_a_dropped_enqueue_dead_letters_its_job_without_a_retry(jobs: emq.Queue, how: str) -> None:
    handle = await forgetful.enqueue(jobs, how)

    assert (await run(jobs)).retried == 0
    with pytest.raises(Died, match=r"emq\.from_thread\(enqueue\("):
        await handle.result()


@pytest.mark.parametrize("how", ["closed", "handed to the loop"])
async def test_an_enqueue_that_is_not_dropped_does_not_fail_its_job(jobs: emq.Queue, how: str) -> None:
    handle = await forgetful.enqueue(jobs, how)
    await run(jobs)

    assert await handle.result() == "done"


@pytest.mark.slow
async def test_collecting_the_garbage_of_another_job_does_not_fail_a_job(jobs: emq.Queue) -> None:
    @emq.task
    async def careless(job: emq.HeldJob) -> None:
        cycle = [ship.enqueue(job.source)]
        cycle.append(cycle)

    await careless.enqueue(jobs)
    handle = await forgetful.enqueue(jobs, "collecting")
    gc.disable()
    try:
        await run(jobs, careless)
    finally:
        gc.enable()

    assert await handle.result() == "done"


async def test_an_enqueue_that_another_thread_drops_is_logged_with_the_cure(jobs: emq.Queue, caplog) -> None:
    loop, background = asyncio.get_running_loop(), BackgroundTasks()
    background.add_task(lambda: asyncio.run_coroutine_threadsafe(ship.enqueue(jobs), loop).result())
    background.add_task(ship.enqueue, jobs)

    await background()
    await until(lambda: bool(caplog.records), 5)

    (record,) = caplog.records
    assert (record.levelname, (await jobs.counts()).pending) == ("ERROR", 1)
    assert "task ship was not enqueued" in record.getMessage()
    assert "emq.App" in record.getMessage()


def test_the_warnings_module_is_left_alone() -> None:
    assert warnings._warn_unawaited_coroutine.__module__ in ("warnings", "_py_warnings")
