"""A thread runs def jobs back to back, and the worker still treats each job as if it had run alone."""

from __future__ import annotations

import asyncio
import contextvars
import decimal
import functools
import random
import threading
import time

import pytest

import emq
from emq.opentelemetry import trace_jobs
from emq.worker import interruptions
from emq.worker.running import dispatcher
from emq.worker.running.driver import CALLS_PER_SLOT, Driver
from emq.worker.slots import current_slot
from tests.emq.runtime.conftest import TIMEOUT_MS
from tests.support.log_events import records
from tests.support.steps import age_calls, block_for, release_late
from tests.support.waiting import eventually, running, until

WAIT_S = 60


@pytest.fixture
def jobs(app, queue, direct_jobs):
    return direct_jobs


@pytest.fixture(autouse=True)
def brief_calls(always_prefetch, monkeypatch):
    """Make every worker expect brief calls from the start, so that its first claim takes the whole backlog."""
    monkeypatch.setattr("emq.worker.claiming.prefetch.Prefetch.calls", lambda *_: 400)
    monkeypatch.setattr("emq.worker.claiming.prefetch.Prefetch.record_call", lambda *_: None)


@pytest.fixture(autouse=True)
def no_internal_error(caplog):
    yield
    assert "emq.worker.internal_error" not in [
        vars(each).get("event_key") for each in caplog.get_records("call")
    ]


class Script:
    """A def task whose jobs are numbered. A job whose number is in ``gated`` waits until `open` is called."""

    def __init__(self, app, jobs, *gated, **options):
        self.started, self.driven, self.jobs = [], [], jobs
        self._gate = threading.Event()

        def step(number: int) -> None:
            self.driven.append(current_slot().is_driven)
            self.started.append(number)
            if number in gated:
                assert self._gate.wait(WAIT_S)

        self.app, self.task = app, app.task(queue=jobs.name, **options)(step)

    async def enqueue(self, count):
        self.handles = [await self.task.aenqueue(number) for number in range(count)]

    def worker(self, concurrency=1, **options):
        options = emq.WorkerOptions(concurrency=concurrency, **options)
        return emq.Worker(self.jobs, emq.tasks(self.app), options=options)

    def open(self):
        self._gate.set()

    async def states(self):
        return await self.jobs.admin.states([handle.id for handle in self.handles])


async def pass_on(job, call_next):
    await asyncio.sleep(0)
    return await call_next(job)


async def pass_on_too(job, call_next):
    return await pass_on(job, call_next)


@pytest.mark.parametrize(
    ("task_options", "middleware", "is_driven"),
    [
        ({}, [], True),
        ({"timeout": 600}, [], True),
        ({}, [trace_jobs], True),
        ({}, [pass_on], False),
        ({}, [functools.wraps(trace_jobs)(pass_on_too)], False),
        ({"attempts": 1}, [], False),
        ({"finish": True}, [], False),
    ],
    ids=["plain", "timeout", "tracing", "async middleware", "wrapped tracing", "single attempt", "finish"],
)
async def test_a_thread_drives_the_jobs_that_need_no_event_loop(
    app, jobs, task_options, middleware, is_driven
):
    script = Script(app, jobs, **task_options)
    await script.enqueue(5)

    await (worker := script.worker(middleware=middleware)).run(until_empty=True)

    assert (script.started, script.driven) == ([*range(5)], [is_driven] * 5)
    assert (worker.stats.completed, worker.stats.task_runs) == (5, {script.task.name: 5})


async def test_an_async_middleware_of_the_app_keeps_its_jobs_on_the_loop(valkey_url, jobs):
    script = Script(emq.App(valkey_url, middleware=[pass_on]), jobs)
    await jobs.enqueue(emq.mint("JOB"), script.task.payload(0))

    await script.worker().run(until_empty=True)

    assert script.driven == [False]


@pytest.mark.parametrize("concurrency", [1, 8])
async def test_every_kind_of_task_shares_a_queue_in_order(app, jobs, concurrency):
    runs = []

    def plain(number: int) -> None:
        runs.append((number, current_slot().is_driven))

    async def coroutine(number: int) -> None:
        await asyncio.sleep(0)
        runs.append((number, current_slot().is_driven))

    def wrapped(number: int):
        return coroutine(number)

    driven = app.task(queue=jobs.name)(plain)
    others = [app.task(queue=jobs.name)(each) for each in (coroutine, wrapped)]
    others.append(app.task(queue=jobs.name, name="once", attempts=1)(plain))
    tasks = random.Random(1).choices([driven, *others], [4, 1, 1, 1], k=300)
    await jobs.enqueue_many([(emq.mint("JOB"), task.payload(number)) for number, task in enumerate(tasks)])
    worker = emq.Worker(jobs, emq.tasks(app), options=emq.WorkerOptions(concurrency=concurrency))

    await worker.run(until_empty=True)

    numbers = [number for number, _ in runs]
    assert (numbers if concurrency == 1 else sorted(numbers)) == [*range(300)]
    assert {tasks[number] for number, is_driven in runs if is_driven} == {driven}
    assert worker.stats.completed == sum(worker.stats.task_runs.values()) == 300


async def test_a_thread_that_takes_an_async_call_by_mistake_passes_it_to_the_loop(app, jobs, monkeypatch):
    """Another thread can take the blocking call that this one has just seen at the head of the line."""
    monkeypatch.setattr(dispatcher.Dispatcher, "_is_next_blocking", lambda _: True)
    script, loops = Script(app, jobs), []

    @app.task(queue=jobs.name, attempts=1)
    async def marked(job: emq.HeldJob) -> None:
        loops.append(asyncio.get_running_loop())
        assert await jobs.conn.command("HGET", emq.Keyspace(jobs.name).job(job.id), "started")

    await script.enqueue(1)
    await marked.aenqueue()

    await (worker := script.worker()).run(until_empty=True)

    assert (worker.stats.completed, loops) == (2, [asyncio.get_running_loop()])


async def test_a_job_leaves_nothing_in_the_next_jobs_context(app, jobs):
    variable, seen = contextvars.ContextVar("tenant", default=None), []

    @app.task(queue=jobs.name)
    def spoil() -> None:
        seen.append((variable.get(), decimal.getcontext().prec))
        variable.set("ada")
        decimal.getcontext().prec = 1

    for _ in range(4):
        await spoil.aenqueue()
    await emq.Worker(jobs, emq.tasks(app), options=emq.WorkerOptions(concurrency=1)).run(until_empty=True)

    assert seen == [(None, decimal.DefaultContext.prec)] * 4


async def test_an_outcome_is_sent_while_the_next_job_blocks_the_same_thread(app, jobs):
    script = Script(app, jobs, 2)
    await script.enqueue(3)

    async with running(script.worker()) as worker:
        await until(lambda: worker.stats.completed == 2 and len(script.started) == 3)
        assert (worker.stats.running, worker.stats.held) == (1, 1)
        script.open()


@pytest.mark.parametrize("gated", [[0], [7], [3, 4, 20]], ids=str)
async def test_a_blocked_job_delays_no_other_while_a_slot_is_free(app, jobs, gated):
    script = Script(app, jobs, *gated)
    await script.enqueue(30)

    async with running(script.worker(concurrency=len(gated) + 1)) as worker:
        await until(lambda: worker.stats.completed == 30 - len(gated))
        script.open()

    assert sorted(script.started) == [*range(30)]


async def test_no_more_jobs_run_than_there_are_slots(app, jobs):
    script = Script(app, jobs, *range(2, 10))
    await script.enqueue(10)

    async with running(script.worker(concurrency=3)) as worker:
        await until(lambda: worker.stats.completed == 2 and len(script.started) == 5)
        release_late(worker)
        worker.stop_claiming()
        script.open()

    assert sorted(script.started) == [*range(5)]
    assert await script.states() == ["completed"] * 5 + ["pending"] * 5


async def test_a_timeout_fails_only_the_job_that_the_thread_is_running(app, jobs, caplog):
    script = Script(app, jobs, 2, timeout=TIMEOUT_MS / 1_000, backoff=emq.fixed(ms=3_600_000))
    await script.enqueue(5)

    async with running(script.worker()) as worker:
        await until(lambda: len(script.started) == 3)
        age_calls(worker, TIMEOUT_MS / 1_000)
        await until(lambda: worker.stats.overdue)
        assert script.started == [0, 1, 2]  # the thread keeps the only slot
        script.open()
        await until(lambda: worker.stats.completed + worker.stats.retried == 5)

    assert await script.states() == ["completed", "completed", "scheduled", "completed", "completed"]
    (record,) = records(caplog, "emq.worker.timeout")
    thread_stack = record.getMessage().partition("In its thread")[2]
    assert "in step" in thread_stack
    assert "in _drive" not in thread_stack


async def test_the_timer_fires_for_a_job_that_a_thread_has_started(app, jobs):
    script = Script(app, jobs, 0)
    ended = threading.Event()
    hang = app.task(queue=jobs.name, name="hang", timeout=0.01)(lambda: ended.wait(WAIT_S))
    await script.enqueue(1)
    await hang.aenqueue()

    async with running(script.worker(backoff=emq.fixed(ms=3_600_000))) as worker:
        await until(lambda: script.started)
        first_check = worker._dispatcher._timeouts._timer
        await until(lambda: worker._dispatcher._timeouts._timer is not first_check)  # `hang` is still waiting
        script.open()
        await until(lambda: worker.stats.overdue)
        ended.set()
        await until(lambda: worker.stats.retried)


async def test_a_job_that_ends_as_it_times_out_does_not_cancel_the_next(app, jobs):
    script = Script(app, jobs, 0, timeout=TIMEOUT_MS / 1_000)
    ended = threading.Event()
    following = app.task(queue=jobs.name, name="following")(
        lambda: script.started.append(1) or ended.wait(WAIT_S)
    )
    await script.enqueue(1)
    await following.aenqueue()

    async with running(script.worker()) as worker:
        await until(lambda: script.started)
        (late_call,) = worker._dispatcher.running
        script.open()
        eventually(lambda: len(script.started) == 2)
        worker._dispatcher._time_out(late_call)
        worker._dispatcher._cancel(late_call)
        ended.set()
        await until(lambda: worker.stats.completed == 2)


async def test_a_job_that_ends_just_after_its_timeout_has_still_timed_out(app, jobs):
    script = Script(app, jobs, 0, timeout=TIMEOUT_MS / 1_000, backoff=emq.fixed(ms=3_600_000))
    await script.enqueue(2)

    async with running(script.worker()) as worker:
        await until(lambda: script.started)
        (slot,) = worker._dispatcher._drivers
        age_calls(worker, TIMEOUT_MS / 1_000)
        script.open()
        eventually(lambda: not slot.is_driven)  # the loop has not yet cancelled the slot's task
        assert script.started == [0]
        await until(lambda: worker.stats.completed + worker.stats.retried == 2)

    assert await script.states() == ["scheduled", "completed"]


async def test_a_recalled_thread_leaves_its_call_to_the_loop(app, jobs):
    script = Script(app, jobs, 0)
    await script.enqueue(2)

    async with running(script.worker()) as worker:
        await until(lambda: script.started)
        (call,) = worker._dispatcher.running
        slot = worker._dispatcher._recall(call)
        script.open()
        eventually(lambda: not slot.is_driven)
        assert (script.started, worker._dispatcher.running) == ([0], [call])
        await until(lambda: worker.stats.completed == 2)


async def test_a_cancelled_job_is_dropped_and_the_others_complete(app, jobs):
    script = Script(app, jobs, 1)
    await script.enqueue(3)

    async with running(script.worker()) as worker:
        await until(lambda: len(script.started) == 2)
        await jobs.cancel(script.handles[1].id)
        await until(lambda: worker.stats.cancelled)
        script.open()
        await until(lambda: worker.stats.completed == 2)

    assert await script.states() == ["completed", "cancelled", "completed"]


@pytest.mark.parametrize("has_grace", [True, False])
async def test_a_stopping_worker_starts_no_further_job_in_its_threads(app, jobs, has_grace):
    script = Script(app, jobs, 1)
    await script.enqueue(4)
    run = asyncio.create_task((worker := script.worker()).run())
    await until(lambda: len(script.started) == 2)
    (slot,) = worker._dispatcher._drivers

    worker.stop(grace_ms=600_000 if has_grace else 0)
    if has_grace:
        script.open()
    await run
    script.open()
    await until(lambda: not slot.threads)

    assert script.started == [0, 1]
    assert await script.states() == [
        "completed",
        "completed" if has_grace else "pending",
        "pending",
        "pending",
    ]


async def test_the_guard_sends_the_outcomes_of_threads_while_the_loop_is_blocked(app, jobs):
    script = Script(app, jobs, 0)
    await script.enqueue(3)

    async with running(script.worker()) as worker:
        await until(lambda: script.started)
        script.open()
        eventually(lambda: len(worker._completer) == 3)
        block_for(worker, 1)
        eventually(lambda: len(worker._completer._guard_answers) == 3)
        await until(lambda: worker.stats.completed == 3)


async def test_a_thread_runs_only_a_few_jobs_before_the_loop_has_a_turn(app, jobs):
    script = Script(app, jobs, 0)
    await script.enqueue(20)

    async with running(script.worker()) as worker:
        await until(lambda: script.started)
        (slot,) = worker._dispatcher._drivers
        script.open()
        eventually(lambda: not slot.is_driven)
        assert len(script.started) == CALLS_PER_SLOT
        await until(lambda: worker.stats.completed == 20)


async def test_a_worker_is_not_idle_while_a_thread_moves_a_call(app, jobs, monkeypatch):
    settle, counts = dispatcher.Dispatcher._settle, []

    def count_and_settle(self, *args):
        counts.append(self.count_unfinished())
        settle(self, *args)

    monkeypatch.setattr(dispatcher.Dispatcher, "_settle", count_and_settle)
    script = Script(app, jobs)
    await script.enqueue(1)

    await script.worker().run(until_empty=True)

    assert counts == [1]


async def test_a_thread_that_a_job_leaves_behind_keeps_its_slot(app, jobs):
    script, loop, ended = Script(app, jobs), asyncio.get_running_loop(), threading.Event()

    async def start_thread():
        loop.run_in_executor(None, ended.wait, WAIT_S)

    @app.task(queue=jobs.name)
    def leave() -> None:
        asyncio.run_coroutine_threadsafe(start_thread(), loop).result()

    await leave.aenqueue()
    await script.enqueue(1)

    async with running(script.worker()) as worker:
        await until(lambda: worker.stats.completed)
        assert (worker.stats.overdue, script.started) == (1, [])
        ended.set()
        await until(lambda: script.started)


async def test_a_job_that_is_cancelled_on_its_way_to_the_loop_is_unwound(app, jobs, monkeypatch, caplog):
    step, suspended, never = Driver._step, [], asyncio.Future()

    def step_and_stop(self, *args):
        outcomes = step(self, *args)
        suspended.append(self._suspended[1])
        loop.call_soon_threadsafe(lambda: worker.stop(grace_ms=0))
        eventually(self._slot.task.cancelling)
        return outcomes

    monkeypatch.setattr(Driver, "_step", step_and_stop)
    handle = await app.task(queue=jobs.name, name="wrapped")(lambda: never).aenqueue()
    loop, worker = asyncio.get_running_loop(), emq.Worker(jobs, emq.tasks(app))

    await worker.run()
    await until(lambda: suspended[0].cr_frame is None)

    assert await jobs.admin.state(handle.id) == "pending"
    assert not records(caplog, "emq.worker.handler_failed")


@pytest.mark.parametrize("error", [asyncio.CancelledError, KeyboardInterrupt, SystemExit, StopIteration])
async def test_any_exception_fails_only_its_own_job(app, jobs, error):
    def fail() -> None:
        raise error

    script = Script(app, jobs)
    await app.task(queue=jobs.name)(fail).aenqueue()
    await script.enqueue(2)

    await (worker := script.worker(backoff=emq.fixed(ms=3_600_000))).run(until_empty=True)

    assert (worker.stats.retried, worker.stats.completed) == (1, 2)


async def test_a_failure_is_judged_on_the_loop_which_may_have_a_stop_signal_to_handle(app, jobs):
    @app.task(queue=jobs.name)
    def lose_subprocess() -> None:
        may_fail.wait(WAIT_S)
        raise ChildProcessError

    def signal_while_the_loop_is_busy():
        (slot,) = worker._dispatcher._drivers
        may_fail.set()
        eventually(lambda: not slot.is_driven)
        interruptions.note_stop_signal()
        worker.stop()

    handle, may_fail, worker = (
        await lose_subprocess.aenqueue(),
        threading.Event(),
        emq.Worker(jobs, emq.tasks(app)),
    )
    with interruptions.recognizing(reruns_single_attempts=False):
        async with running(worker):
            await until(lambda: any(slot.is_driven for slot in worker._dispatcher._drivers))
            signal_while_the_loop_is_busy()

    assert (await jobs.admin.state(handle.id), worker.stats.retried) == ("pending", 0)


@pytest.mark.slow
async def test_many_threads_lose_no_outcome_and_no_count(app, jobs):
    @app.task(queue=jobs.name)
    def answer(number: int) -> int | None:
        time.sleep(0)
        return number if number % 3 == 0 else None

    await jobs.enqueue_many([(emq.mint("JOB"), answer.payload(number)) for number in range(3_000)])

    await (worker := emq.Worker(jobs, emq.tasks(app))).run(until_empty=True)

    assert (worker.stats.completed, worker.stats.task_runs) == (3_000, {answer.name: 3_000})
