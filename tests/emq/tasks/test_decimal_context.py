"""Each job starts with the decimal context that startup left, whatever other jobs have done to theirs."""

from __future__ import annotations

import asyncio
import contextlib
import decimal
from contextvars import Context, ContextVar, copy_context

import pytest

import emq
from emq.testing import run_until_empty
from emq.worker.running import dispatcher
from tests.emq.runtime.conftest import enqueued, until_idle
from tests.emq.tasks import decimal_tasks
from tests.emq.tasks.decimal_tasks import read_and_spoil
from tests.support.waiting import running, until

STARTUP = decimal.Context(
    12, decimal.ROUND_HALF_UP, -99, 99, 0, 1, flags=[decimal.Rounded], traps=[decimal.FloatOperation]
)


@contextlib.asynccontextmanager
async def lifespan():
    with decimal.localcontext(STARTUP):
        yield


OPTIONS = emq.WorkerOptions(concurrency=1, batch=1, lifespan=lifespan)


@pytest.fixture(autouse=True)
def reuse_slot_tasks(monkeypatch):
    """Let one asyncio task run job after job, as it does on an idle machine."""
    monkeypatch.setattr(dispatcher, "YIELD_AFTER_S", 600)
    for name in ("PREFETCH_WINDOW_S", "MAX_WINDOW_S"):
        monkeypatch.setattr(f"emq.worker.claiming.prefetch.{name}", 600)


@pytest.mark.parametrize(
    "name",
    [
        "in_loop",
        "in_thread",
        pytest.param("in_child", marks=pytest.mark.slow),
        pytest.param("in_child_loop", marks=pytest.mark.slow),
    ],
)
async def test_a_task_starts_with_the_context_that_the_lifespan_left(default_queue, name):
    task = getattr(decimal_tasks, name)
    handles = [await task.aenqueue() for _ in range(4)]

    await run_until_empty(default_queue, emq.tasks(task), options=OPTIONS)

    assert [await handle.result() for handle in handles] == [repr(STARTUP)] * 4


@pytest.mark.parametrize("kind", ["handler", "batch"])
@pytest.mark.parametrize("how", ["change", "replace", "to_thread", "run_in_executor"])
async def test_a_raw_handler_starts_with_the_context_that_the_lifespan_left(default_queue, kind, how):
    seen = []

    async def handler(_):
        if how == "to_thread":
            seen.append(await asyncio.to_thread(read_and_spoil))
        elif how == "run_in_executor":
            seen.append(await asyncio.get_running_loop().run_in_executor(None, read_and_spoil))
        else:
            seen.append(read_and_spoil())
        if how == "replace":
            decimal.setcontext(decimal.Context(prec=1))

    await enqueued(default_queue, 6)
    await emq.Worker(default_queue, **{kind: handler}, options=OPTIONS).run(until_empty=True)

    assert seen == [repr(STARTUP)] * 6


async def test_concurrent_jobs_do_not_share_a_context(default_queue):
    both_started, seen = asyncio.Barrier(2), []

    async def handler(_):
        await both_started.wait()
        seen.append(read_and_spoil())

    await enqueued(default_queue, 2)
    with decimal.localcontext(STARTUP) as own:
        await emq.Worker(default_queue, handler).run(until_empty=True)

    assert [*seen, repr(own)] == [repr(STARTUP)] * 3


async def test_the_program_around_a_worker_does_not_change_the_context_of_its_jobs(default_queue):
    seen = []

    async def handler(_):
        seen.append(read_and_spoil())

    with decimal.localcontext(STARTUP):
        async with running(emq.Worker(default_queue, handler)) as worker:
            await until_idle(worker)
            read_and_spoil()
            await enqueued(default_queue, 1)
            await until(lambda: seen)

    assert seen == [repr(STARTUP)]


@pytest.mark.parametrize("has_variable", [False, True])
@pytest.mark.parametrize("sets_variable", [False, True])
def test_jobs_share_an_asyncio_task_unless_they_set_a_variable(emq_server, has_variable, sets_variable):
    """The decimal context is a context variable too, but giving each job its own must not cost a task for each."""
    variable, tasks, seen = ContextVar("variable", default="startup"), set(), set()

    async def handler(_):
        tasks.add(asyncio.current_task())
        seen.add(variable.get())
        read_and_spoil()
        if sets_variable:
            variable.set("job")

    async def work():
        if has_variable:
            variable.set("startup")
        async with emq.connect(emq_server) as conn:
            await enqueued(conn.queue("mail"), 50)
            await emq.Worker(conn.queue("mail"), handler, options=OPTIONS).run(until_empty=True)

    Context().run(asyncio.run, work())

    assert (seen, len(tasks) == 50) == ({"startup"}, sets_variable)


def test_a_worker_leaves_no_decimal_context_for_its_callers_tasks_to_share(emq_server):
    async def work():
        async with emq.connect(emq_server) as conn:
            await emq.Worker(conn.queue("default"), emq.tasks(decimal_tasks.in_loop)).run(until_empty=True)
        return [value for value in copy_context().values() if isinstance(value, decimal.Context)]

    assert Context().run(asyncio.run, work()) == []
