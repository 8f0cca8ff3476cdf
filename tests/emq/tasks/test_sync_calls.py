"""Blocking code cannot silently drop one of emq's coroutines."""

from __future__ import annotations

import asyncio
import contextlib
import gc
import warnings

import pytest

import emq
from emq.errors import Died
from emq.testing import held_job, run_until_empty

pytestmark = pytest.mark.usefixtures("recwarn")  # it keeps Python's own warnings out of the report


@emq.task
async def ship() -> None: ...


@emq.App().task
def notify() -> None: ...


MISTAKES = [
    ("aenqueue", lambda job: notify.aenqueue()),
    ("enqueue", lambda job: ship.enqueue(job.source)),
    ("enqueue", lambda job: ship.using(delay=1).enqueue(job.state)),
    ("enqueue_many", lambda job: job.source.conn.queue("other").enqueue_many([ship.job()])),
    ("enqueue", lambda job: job.source.lanes.enqueue(emq.group("USR", 7), *ship.job())),
    ("cancel", lambda job: ship.handle(job.source, job.id).cancel()),
    ("pause", lambda job: job.state.admin.pause()),
    ("checkpoint", lambda job: job.checkpoint("half")),
    ("send_until_landed", lambda job: emq.send_until_landed(job.source, [ship.job()])),
]


@emq.task
def forgetful(job: emq.HeldJob, how: str) -> str:
    match how:
        case _ if how.isdigit():
            _kept_until_return = MISTAKES[int(how)][1](job)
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


async def test_any_dropped_call_dead_letters_only_its_own_job_every_time(jobs: emq.Queue) -> None:
    handles = [await forgetful.enqueue(jobs, str(index)) for index in [*range(len(MISTAKES))] * 2]
    correct = await forgetful.enqueue(jobs, "closed")
    options = emq.WorkerOptions(lifespan=lambda: contextlib.nullcontext(jobs))

    stats = await run_until_empty(jobs, emq.tasks(forgetful, ship), options=options)

    assert (stats.dead, stats.retried, await correct.result()) == (len(handles), 0, "done")
    for handle, (method, _) in zip(handles, MISTAKES * 2, strict=True):
        with pytest.raises(Died, match=rf"emq\.from_thread\({method}\("):
            await handle.result()


def test_a_dropped_progress_report_is_logged_once_and_does_not_fail_the_task(caplog) -> None:
    @emq.task
    def count(job: emq.HeldJob) -> str:
        for number in range(3):
            job.progress(number)
        return "done"

    with pytest.warns(RuntimeWarning, match="never awaited"):
        assert count(held_job()) == "done"
    assert [record.event_key for record in caplog.records] == ["emq.tasks.call_dropped"]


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


@pytest.mark.parametrize("action", ["ignore", "once", "error"])
@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")
@pytest.mark.parametrize("index", [1, 3])
def test_a_dropped_call_is_noticed_under_any_warning_filter(jobs: emq.Queue, action: str, index: int) -> None:
    """This fails on a Python that does not call `warnings._warn_unawaited_coroutine`."""

    @emq.task
    def quiet(job: emq.HeldJob) -> None:
        with warnings.catch_warnings(action=action):
            MISTAKES[index][1](job)

    for _ in range(2):
        with pytest.raises(emq.Dead):
            quiet(held_job(source=jobs))


def test_running_a_task_changes_no_warning_filter_and_adds_no_collector_callback() -> None:
    before = list(warnings.filters), warnings.showwarning

    forgetful(held_job(), "nothing")

    assert (warnings.filters, warnings.showwarning) == before
    assert [each for each in gc.callbacks if each.__module__.startswith("emq.")] == []
