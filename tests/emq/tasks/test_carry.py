"""`App(carry=...)`: context variables follow a call into its job, and reach no other job."""

from __future__ import annotations

import asyncio
import enum
import sys
import threading
import uuid
from contextvars import ContextVar
from datetime import UTC, datetime, timedelta

import pytest
import sqlalchemy as sa

import emq
from emq.app import carry as carry_module
from emq.errors import MalformedArgument
from emq.monitoring.journal import read_last_runs
from emq.queue import due_times
from emq.support import facts
from emq.support.stamps import read_stamp
from emq.testing import run_until_empty
from emq.worker import carrying
from tests.emq.tasks import carry_tasks
from tests.emq.tasks.carry_tasks import add_request_id, in_request, request_id
from tests.support.log_events import records
from tests.support.steps import age_calls, age_on_server
from tests.support.waiting import running, until

ONE_SLOT = emq.WorkerOptions(concurrency=1)
LABELS = ["a", "-", "b", "c", "-", "-", "d"]


def echo_in(app: emq.App, **options):
    """Declare a task that appends the variable's value to ``echo.seen``."""

    @app.task(**options)
    async def echo(carry: object = None, project: object = None) -> None:
        echo.seen.append(request_id.get())

    echo.seen = []
    return echo


@pytest.mark.parametrize(
    "task",
    [carry_tasks.in_thread, carry_tasks.on_loop, pytest.param(carry_tasks.in_child, marks=pytest.mark.slow)],
    ids=lambda task: task.name,
)
def test_an_id_is_in_the_log_of_its_job_follow_up_and_hook_and_in_no_other(emq_worker, tmp_path, task):
    for label in LABELS:
        in_request(label, task.enqueue, tmp_path / "log", label)

    emq_worker(carry_tasks.app, options=ONE_SLOT)

    expected = [f"{label} {label} {step}" for label in LABELS for step in ("job", "follow-up", "hook")]
    assert sorted((tmp_path / "log").read_text().splitlines()) == sorted(expected)


def test_a_process_task_whose_child_could_not_find_the_variables_is_refused():
    elsewhere = emq.App(carry=[request_id]).task(process=True)(carry_tasks.log)
    without_variables = emq.App().task(process=True)(carry_tasks.log)

    with pytest.raises(MalformedArgument, match=r"carry.*tests\.emq\.tasks\.carry_tasks"):
        emq.tasks(elsewhere)
    assert emq.tasks(without_variables).queues == ["default"]


async def test_a_thread_does_not_keep_the_id_of_the_job_that_started_it(default_queue):
    """Only a free-threaded Python gives a new thread the context of its creator by default."""
    seen = []

    @(app := emq.App(carry=[request_id])).task
    async def look() -> None:
        seen.append(await asyncio.get_running_loop().run_in_executor(None, request_id.get))

    for label in ("a", "b"):
        await in_request(label, look.prepare).aenqueue()
    await run_until_empty(default_queue, emq.tasks(app), options=ONE_SLOT)

    assert seen == ["-", "-"]


async def test_concurrent_jobs_and_their_middleware_keep_their_own_ids(default_queue):
    all_started, seen = asyncio.Barrier(len(LABELS)), []

    async def middleware(job, call_next):
        seen.append((request_id.get(), await call_next(job) and request_id.get()))

    @(app := emq.App(carry=[request_id], middleware=[middleware])).task
    async def wait(label: str) -> bool:
        await all_started.wait()
        assert request_id.get() == label
        return True

    await app.aenqueue_many([in_request(label, wait.prepare, label) for label in LABELS])
    await run_until_empty(default_queue, emq.tasks(app), raise_errors=True)

    assert sorted(seen) == sorted((label, label) for label in LABELS)


def test_every_way_of_enqueueing_carries_the_value_of_its_call(emq_worker, tmp_path):
    engine, metadata = sa.create_engine(f"sqlite:///{tmp_path}/db"), sa.MetaData()
    app = emq.App(carry=[request_id], outbox=emq.sqlalchemy.Outbox(engine, metadata))
    metadata.create_all(engine)
    echo, hour = echo_in(app), timedelta(hours=1)

    with engine.begin() as connection:
        in_request("outbox", echo.using(transaction=connection).enqueue)
        in_request("delayed outbox", echo.using(transaction=connection, delay=hour).enqueue)
    with app.buffer() as buffer:
        in_request("other", buffer.add, in_request("buffer", echo.prepare))
    flow = in_request("parent", echo.prepare).after(in_request("child", echo.prepare))
    in_request("other", flow.enqueue)
    echo.queue.enqueue(*in_request("pair", echo.job))
    for value in ("first", "duplicate"):
        in_request(value, echo.using(key="a").enqueue)
    for value in ("replaced", "last"):
        in_request(value, echo.using(key="b", debounce=hour).enqueue)
    emq_worker(app, skip_delays=True)
    engine.dispose()

    expected = ["outbox", "delayed outbox", "buffer", "parent", "child", "pair", "first", "last"]
    assert sorted(echo.seen) == sorted(expected)


async def test_a_schedule_carries_nothing_and_a_call_still_counts_as_its_run(jobs):
    echo = echo_in(emq.App(jobs.conn.url, carry=[request_id]), queue=jobs.name, every=timedelta(days=1))
    for payload in (in_request("admin", echo.payload), in_request("admin", echo.job)[1]):
        await jobs.repeats.every("mine", timedelta(days=1), payload)
        await jobs.repeats.run("mine")
    await emq.Worker(jobs, emq.tasks(echo.app)).run(until_empty=True)
    assert echo.seen == ["-", "-"]

    handle = await in_request("admin", echo.using(at=datetime(2026, 1, 8, tzinfo=UTC)).prepare).aenqueue()
    await emq.Worker(jobs, emq.tasks(echo.app)).run(until_empty=True)

    assert (await read_last_runs(jobs, ["task:echo"]))["task:echo"].id == handle.id


def test_json_values_and_uuids_arrive_as_they_were(emq_worker):
    echo, id = echo_in(emq.App(carry=[request_id])), uuid.uuid4()
    text = 'é"\n},"project":"x"}'
    values = [
        id,
        str(id),
        "",
        text,
        "x" * 1_024,
        None,
        True,
        7,
        0.5,
        ["uuid", str(id)],
        {"carry": {"a": [1]}},
    ]
    for value in values:
        in_request(value, echo.enqueue)
        assert read_stamp(in_request(value, echo.job)[1].encode()) == echo.app._context.stamp

    emq_worker(echo.app, options=ONE_SLOT)

    assert [*map(repr, echo.seen)] == [*map(repr, values)]


class Plan(enum.StrEnum):
    FREE = "free"


def test_any_other_value_is_left_out_with_one_warning(emq_worker, caplog):
    tenant, cycle = ContextVar("tenant"), []
    cycle.append(cycle)
    app, seen = emq.App(carry=[request_id, tenant]), []
    note = app.task(name="note")(lambda: seen.append((request_id.get(), tenant.get())))
    values = ["secret" * 200, "é" * 513, "\ud800", (1,), {1: 2}, [uuid.uuid4()], Plan.FREE, cycle, 10**5_000]

    def enqueue():
        tenant.set("acme")
        note.enqueue()

    for value in values:
        in_request(value, enqueue)
    emq_worker(app)

    assert seen == [("-", "acme")] * len(values)
    (warning,) = records(caplog, "emq.tasks.not_carried")
    assert "secret" not in warning.getMessage()
    assert warning.args == ("request_id", "is larger")


def test_a_worker_sets_only_what_the_task_s_own_app_lists(emq_worker):
    producer = emq.App(carry=[request_id])
    own, plain = echo_in(emq.App(carry=[request_id]), name="own"), echo_in(emq.App(), name="plain")
    other = echo_in(emq.App(carry=[ContextVar("tenant")]), name="other")
    for name in ("own", "plain", "other"):
        in_request("a", echo_in(producer, name=name).enqueue)
    own.enqueue({"request_id": "forged"})
    own.enqueue(None, {"carry": {"request_id": "forged"}})
    for stored in ('["json","{"]', '["uuid","x"]', '["pickle","x"]', "7"):
        own.queue.enqueue(
            emq.mint("JOB"), f'{{"task":"own","arguments":{{}},"carry":{{"request_id":{stored}}}}}'
        )

    emq_worker("default", emq.tasks(own, plain, other), options=ONE_SLOT)

    assert (own.seen, plain.seen, other.seen) == (["a", *"-" * 6], ["-"], ["-"])


def test_a_batch_task_gets_no_value_but_an_item_s_hook_does(emq_worker):
    app, seen = emq.App(carry=[request_id]), []

    @app.task
    def failed(item: int) -> None:
        seen.append(("hook", request_id.get()))

    @app.batch(on_dead=failed)
    def record(items: list[int]) -> emq.Dead:
        seen.append(("batch", request_id.get()))
        return emq.Dead("no")

    in_request("a", record.enqueue, 1)
    in_request("b", record.using(queue="default").enqueue, 2)
    emq_worker(app)

    assert sorted(seen) == [("batch", "-"), ("batch", "-"), ("hook", "a"), ("hook", "b")]


async def test_the_worker_s_own_records_of_a_failure_have_its_job_s_id(jobs, caplog):
    caplog.set_level("DEBUG", "emq.jobs")
    caplog.handler.addFilter(add_request_id)
    app, hanging, may_end = emq.App(jobs.conn.url, carry=[request_id]), threading.Event(), threading.Event()

    @app.task(queue=jobs.name, attempts=1, timeout=3_600)
    def fail(how: str) -> None:
        if how == "timeout":
            hanging.set()
            may_end.wait()
        raise OSError

    await in_request("crash", fail.prepare, "").aenqueue()
    await jobs.claim()
    await age_on_server(jobs, 3_600)
    ids = {how: (await in_request(how, fail.prepare, how).aenqueue()).id for how in ("error", "-", "timeout")}
    async with running(emq.Worker(jobs, emq.tasks(app), options=ONE_SLOT)) as worker:
        await until(hanging.is_set)
        age_calls(worker, 3_601)
        await until(lambda: len(records(caplog, "emq.worker.dead_lettered")) == 4)
        may_end.set()
    caplog.handler.removeFilter(add_request_id)

    def ids_in(event):
        return sorted(record.request_id for record in records(caplog, f"emq.{event}"))

    assert ids_in("worker.dead_lettered") == ["-", "crash", "error", "timeout"]
    assert ids_in("worker.handler_failed") == ["-", "error"]
    assert ids_in("worker.timeout") == ids_in("worker.thread_still_running") == ["timeout"]
    assert ids_in("jobs.started") == ["-", "error", "timeout"]
    for how, id in ids.items():
        assert {record.request_id for record in caplog.records if id in record.getMessage()} == {how}


@pytest.mark.parametrize(
    ("carry", "problem"),
    [
        (request_id, "must be a list"),
        ("request_id", "must be a list"),
        (["request_id"], "must be a contextvars.ContextVar"),
        ([request_id, ContextVar("request_id")], "must have different names"),
    ],
)
def test_carry_must_list_distinct_context_variables(carry, problem):
    with pytest.raises(MalformedArgument, match=problem):
        emq.App(carry=carry)
    assert emq.App(carry=iter([request_id, request_id])).carry == (request_id,)


@pytest.mark.parametrize("variables", [[], [request_id]], ids=["unused", "used"])
async def test_only_an_app_that_carries_variables_runs_any_of_this_code_for_each_job(jobs, variables):
    files, calls = {module.__file__ for module in (carry_module, carrying, due_times, facts)}, []
    echo = echo_in(emq.App(jobs.conn.url, carry=variables), queue=jobs.name)

    def note_call(frame, event, _):
        if event == "call" and frame.f_code.co_filename in files:
            calls.append(frame.f_code.co_name)

    async def count_calls(job_count: int) -> int:
        calls.clear()
        sys.setprofile(note_call)
        try:
            for _ in range(job_count):
                await echo.aenqueue()
                await echo.prepare().aenqueue()
            await emq.Worker(jobs, emq.tasks(echo.app)).run(until_empty=True)
        finally:
            sys.setprofile(None)
        return len(calls)

    assert (await count_calls(1) < await count_calls(3)) == bool(variables)
    assert len(echo.seen) == 8
