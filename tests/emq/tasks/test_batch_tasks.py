"""A batch task runs many items in one call, and each item remains a job of its own."""

from __future__ import annotations

import asyncio
import contextlib
import json
import subprocess
import sys
import threading
from dataclasses import dataclass
from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

import flask
import pytest
import sqlalchemy as sa

import emq
from emq.testing import run_until_empty
from tests.emq.control.work_command import work_command
from tests.support import accounts
from tests.support.log_events import records
from tests.support.servers import Kind
from tests.support.steps import age_leases, age_on_server
from tests.support.waiting import running, until


@dataclass
class Click:
    number: int


def recording(app, calls, **options):
    @app.batch(**options)
    def record(numbers: list[int]) -> None:
        calls.append(numbers)

    return record


@pytest.mark.parametrize("is_async", [False, True], ids=["def", "async"])
def test_items_arrive_typed_and_in_order_and_each_has_its_result(emq_worker, is_async):
    app, calls = emq.App(), []

    def double(jobs, clicks: list[Click]) -> list[Click]:
        calls.append((type(jobs[0]), [job.id for job in jobs]))
        return [Click(2 * click.number) for click in clicks]

    async def async_double(jobs, clicks: list[Click]) -> list[Click]:
        return double(jobs, clicks)

    task = app.batch(name="double", size=3, wait=timedelta(hours=1))(async_double if is_async else double)
    handles = app.enqueue_many(task.prepare(Click(number)) for number in range(7))

    stats = emq_worker(app, raise_errors=True)

    ids, kind = [handle.id for handle in handles], emq.HeldJob if is_async else emq.SyncJob
    assert calls == [(kind, ids[:3]), (kind, ids[3:6]), (kind, ids[6:])]
    assert [handle.result() for handle in handles] == [Click(2 * number) for number in range(7)]
    assert stats.task_runs == {"double": 7}


def test_each_value_is_the_outcome_of_its_item_alone(emq_worker, caplog):
    app, hour = emq.App(), timedelta(hours=1)

    @app.batch(backoff=hour)
    def record(numbers: list[int]) -> list[int | emq.Dead | BaseException | None]:
        refused = object()
        return [
            7,
            None,
            emq.Dead("bad"),
            KeyError("x"),
            asyncio.CancelledError(),
            emq.Later(hour),
            emq.Dead,
            refused,
        ]

    handles = app.enqueue_many(map(record.prepare, range(8)))

    stats = emq_worker(app)

    states = "completed completed dead scheduled scheduled scheduled dead completed"
    assert [str(handle.status()) for handle in handles] == states.split()
    assert [handle.result() for handle in handles[:2]] == [7, None]
    assert (stats.retried, stats.delayed, stats.task_failures) == (2, 1, {"record": 4})
    assert [type(each.exc_info[1]) for each in records(caplog, "emq.worker.handler_failed")] == [
        KeyError,
        asyncio.CancelledError,
    ]
    assert len(records(caplog, "emq.tasks.error")) == 1


@pytest.mark.parametrize("queue", [None, "other"])
def test_raise_errors_raises_an_exception_that_was_returned_for_an_item(emq_worker, queue):
    app = emq.App()
    record = app.batch(name="record")(lambda numbers: [KeyError(n) if n else None for n in numbers])
    app.enqueue_many(map(record.using(queue=queue).prepare, range(2)))

    with pytest.raises(KeyError):
        emq_worker(app, raise_errors=True)


@pytest.mark.parametrize(
    "answer", [[1], [1, 2, 3], [], 2, "ab", {0: 1, 1: 2}, iter([1, 2]), KeyError()], ids=type
)
def test_any_other_return_value_dead_letters_the_batch_after_one_call(emq_worker, answer):
    app, calls = emq.App(), []
    record = app.batch(name="record")(lambda numbers: calls.append(numbers) or answer)
    handles = app.enqueue_many(map(record.prepare, range(2)))

    assert (emq_worker(app).dead, calls) == (2, [[0, 1]])
    with pytest.raises(emq.Died, match="a value for each of its 2 items"):
        handles[0].result()


@pytest.mark.parametrize(
    ("answers", "dead"), [(None, 0), ([None] * 3, 0), ([emq.Dead("negative"), None, None], 3)]
)
def test_values_are_not_matched_to_a_list_that_the_function_has_sorted(emq_worker, answers, dead):
    app = emq.App()
    record = app.batch(name="record")(lambda numbers: numbers.sort() or answers)
    app.enqueue_many(map(record.prepare, (5, -1, 7)))

    assert emq_worker(app).dead == dead
    assert all("sorted(" in letter.reason for letter in record.queue.dead_letters.browse())


def test_a_function_may_use_up_its_list_or_replace_the_items_in_it(emq_worker):
    app = emq.App()

    @app.batch
    def consume(numbers: list[int]) -> tuple[int, ...]:
        return tuple(-numbers.pop(0) for _ in range(len(numbers)))

    @app.batch
    def replace(numbers: list[int]) -> list[int]:
        numbers[:] = [-number for number in numbers]
        return numbers

    handles = app.enqueue_many(task.prepare(number) for task in (consume, replace) for number in (2, 1))
    emq_worker(app)

    assert [handle.result() for handle in handles] == [-2, -1] * 2


@pytest.mark.parametrize("mistake", ["for each item", "for the batch", "in an ordinary task"])
def test_a_returned_coroutine_does_not_pass_for_finished_work(emq_worker, mistake):
    app = emq.App()

    async def record(numbers):
        return [asyncio.sleep(0) for _ in numbers] if mistake == "for each item" else asyncio.sleep(0)

    handle = (app.task if mistake == "in an ordinary task" else app.batch)(record).enqueue(1)
    emq_worker(app)

    with pytest.raises(emq.Died, match="await"):
        handle.result()


def test_a_single_outcome_applies_to_every_item(emq_worker):
    app = emq.App()
    record = app.batch(name="record")(lambda numbers: emq.Later(timedelta(hours=1)))
    app.enqueue_many(map(record.prepare, range(3)))

    assert emq_worker(app).delayed == 3


def test_each_part_gets_items_that_no_earlier_call_has_changed(emq_worker):
    app, stored = emq.App(), []

    @app.batch
    def record(clicks: list[Click]) -> None:
        for click in clicks:
            click.number += 10
        if Click(12) in clicks:
            raise emq.Dead("bad")
        stored.extend(click.number for click in clicks)

    app.enqueue_many(record.prepare(Click(number)) for number in range(5))

    assert (emq_worker(app).dead, sorted(stored)) == (1, [10, 11, 13, 14])


async def test_an_item_that_this_worker_cannot_read_waits_and_the_others_run(emq_worker, emq_conn):
    app, calls = emq.App(), []
    record, newer = recording(app, calls), emq.App().task(name="record", queue="record")(lambda item: None)
    handles = [record.enqueue(1), newer.enqueue("two"), record.enqueue(3)]

    async with running(emq.Worker(emq_conn.queue("record"), emq.tasks(app))) as worker:
        await until(lambda: worker.stats.delayed and worker.stats.completed == 2)

    assert (calls, worker.stats.retried, handles[1].status()) == ([[1, 3]], 0, emq.State.SCHEDULED)


@pytest.mark.parametrize(("old_queue", "sizes"), [("record", [2]), ("default", [1, 1])])
def test_the_waiting_jobs_of_an_ordinary_task_run_once_it_is_a_batch_task(emq_worker, old_queue, sizes):
    old_app, app, calls = emq.App(), emq.App(), []
    moment = datetime(2027, 1, 8, tzinfo=ZoneInfo("Europe/Berlin"))

    @old_app.task(name="record", queue=old_queue)
    def old(at: datetime) -> None: ...

    @app.batch
    def record(moments: list[datetime]) -> list[str]:
        calls.append(len(moments))
        return [str(each.tzinfo) for each in moments]

    handles = [old.enqueue(moment), old.enqueue(moment)]
    emq_worker(old_queue, emq.tasks(app), raise_errors=True)

    assert calls == sizes
    assert [record.handle(each.id, queue=old_queue).result() for each in handles] == ["Europe/Berlin"] * 2


def test_another_tasks_job_in_the_queue_gets_a_call_of_its_own(emq_worker):
    app, calls = emq.App(), []
    record, other = recording(app, calls), app.task(name="other")(lambda item: calls.append(item))
    app.enqueue_many(
        [*map(record.prepare, (1, 2)), other.using(queue="record").prepare(3), record.prepare(4)]
    )
    record.queue.enqueue(emq.mint("JOB"), "not a call")

    stats = emq_worker(app)

    assert calls == [[1, 2], 3, [4]]
    assert (stats.task_runs, stats.dead) == ({"record": 3, "other": 1}, 1)


def test_keys_debouncing_delays_priorities_and_lanes_apply_to_each_item(emq_worker):
    app, calls, minute = emq.App(), [], timedelta(minutes=1)
    record = recording(app, calls)
    record.enqueue(1)
    for number in (2, -2):
        record.using(key="once").enqueue(number)
    record.using(priority=5).enqueue(0)
    for number in (-3, 3):
        record.using(key="latest", debounce=minute).enqueue(number)
    record.using(delay=2 * minute, lane="acme").enqueue(4)

    emq_worker(app, skip_delays=True)

    assert calls == [[0, 1, 2], [3], [4]]


def test_items_can_be_the_children_and_the_parents_of_flows(emq_worker):
    app = emq.App()
    square = app.batch(name="square")(lambda numbers: [number**2 for number in numbers])

    @app.batch
    def add_up(jobs: list[emq.SyncJob], offsets: list[int]) -> list[int]:
        return [offset + sum(job.results(square)) for job, offset in zip(jobs, offsets, strict=True)]

    flows = app.enqueue_many(add_up.prepare(n).after(square.prepare(n), square.prepare(10)) for n in (1, 2))
    emq_worker(app, raise_errors=True)

    assert [flow.result() for flow in flows] == [102, 106]


def test_a_hook_gets_each_dead_item(emq_worker):
    app, rejected = emq.App(), []

    @app.batch(on_dead=recording(app, rejected))
    def check(numbers: list[int]) -> list[emq.Dead | None]:
        return [emq.Dead("odd") if number % 2 else None for number in numbers]

    app.enqueue_many(map(check.prepare, range(5)))
    emq_worker(app)

    assert sorted(number for call in rejected for number in call) == [1, 3]


@pytest.mark.slow
def test_committed_items_of_the_outbox_run_as_one_batch(emq_worker, tmp_path):
    engine, metadata, calls = sa.create_engine(f"sqlite:///{tmp_path}/shop.db"), sa.MetaData(), []
    app = emq.App(outbox=emq.sqlalchemy.Outbox(engine, metadata))
    record = recording(app, calls)
    metadata.create_all(engine)
    with engine.begin() as connection:
        app.enqueue_many(map(record.using(transaction=connection).prepare, range(3)))

    emq_worker(app)
    engine.dispose()

    assert calls == [[0, 1, 2]]


def test_remember_applies_to_each_item(emq_worker):
    app = emq.App()
    record = app.batch(name="record", remember=0)(lambda numbers: numbers)
    handles = app.enqueue_many(map(record.prepare, range(2)))
    emq_worker(app)

    with pytest.raises(emq.Gone):
        handles[1].result()


def test_an_item_cannot_wait_for_a_job_of_its_own_queue(emq_worker):
    app = emq.App()
    record = app.batch(name="record")(lambda numbers: [n and record.enqueue(0).result() for n in numbers])
    handle = record.enqueue(1)
    emq_worker(app)

    with pytest.raises(emq.Died, match="must not wait"):
        handle.result()


def test_the_tasks_middleware_replaces_the_apps_and_may_leave_jobs_out(emq_worker):
    app, calls, entered = emq.App(middleware=[lambda job: 1 / 0]), [], []

    async def check_tenant(jobs, call_next):
        outcomes = await call_next([job for job in jobs if job.lane != "banned"])
        return outcomes | {job.id: emq.Dead("banned") for job in jobs if job.lane == "banned"}

    def in_session(jobs):
        entered.append(([type(job) for job in jobs], threading.current_thread()))
        return contextlib.nullcontext()

    @app.batch(middleware=[check_tenant, in_session])
    def record(numbers: list[int]) -> None:
        calls.append((sorted(numbers), threading.current_thread()))

    app.enqueue_many(record.using(lane="banned" if n == 1 else "acme").prepare(n) for n in range(3))

    stats = emq_worker(app)

    ((numbers, thread),) = calls
    assert (numbers, entered, stats.dead) == ([0, 2], [([emq.SyncJob] * 2, thread)], 1)


@pytest.mark.parametrize("owner", ["task", "worker"])
@pytest.mark.parametrize("returns", ["nothing", "some outcomes"])
def test_a_middleware_does_not_lose_the_outcomes_that_it_does_not_return(emq_worker, owner, returns):
    async def forgetful(jobs, call_next):
        await call_next(jobs)
        return None if returns == "nothing" else {jobs[2].id: emq.DONE}

    app, layers = emq.App(), {owner: [forgetful]}
    record = app.batch(name="record", middleware=layers.get("task"))(
        lambda _: [7, emq.Dead("bad"), emq.Dead("bad")]
    )
    handles = app.enqueue_many(map(record.prepare, range(3)))

    stats = emq_worker(app, options=emq.WorkerOptions(middleware=layers.get("worker", ())))

    assert (handles[0].result(), stats.dead) == (7, 2 if returns == "nothing" else 1)


def test_each_call_has_its_own_flask_context(emq_worker):
    web, app, seen = flask.Flask("web"), emq.App(), []

    @app.batch
    def record(numbers: list[int]) -> None:
        seen.append((flask.g.tenant, flask.g.get("is_used")))
        flask.g.is_used = True
        assert len(numbers) == 1

    app.enqueue_many(map(record.prepare, range(2)))
    with web.app_context():
        flask.g.tenant = "acme"
        emq_worker(app)

    assert seen == [("acme", None)] * 3


@pytest.mark.parametrize(
    ("own", "workers", "slots"), [(1, None, 1), (1, 8, 1), (4, None, 4), (4, 2, 2), (32, None, 32)]
)
async def test_the_workers_concurrency_can_only_lower_the_tasks(conn, own, workers, slots):
    record = recording(emq.App(), [], concurrency=own)

    worker = emq.Worker(
        conn.queue("record"), emq.tasks(record), options=emq.WorkerOptions(concurrency=workers)
    )

    assert worker._dispatcher.slots.size == slots


@pytest.mark.parametrize("size", [1, 100, pytest.param(1_000, marks=pytest.mark.slow)])
async def test_a_long_batch_keeps_all_its_leases_with_one_extension_for_each_renewal(
    emq_worker, emq_conn, monkeypatch, size
):
    app, may_end, extended = emq.App(), asyncio.Event(), []
    extend_locks = emq.Queue.extend_locks

    async def watched(self, held, *args, **kwargs):
        extended.append(len(held := [*held]))
        return await extend_locks(self, held, *args, **kwargs)

    @app.batch(size=size)
    async def record(numbers: list[int]) -> None:
        await may_end.wait()

    monkeypatch.setattr(emq.Queue, "extend_locks", watched)
    await app.aenqueue_many(map(record.prepare, range(size)))
    queue, options = emq_conn.queue("record"), emq.WorkerOptions(lease_ms=600_000)
    async with running(emq.Worker(queue, emq.tasks(app), options=options)) as worker:
        await until(lambda: worker.stats.running)
        for _ in range(6):
            await age_on_server(queue, 300)
            await age_leases(worker, 300)
            assert await queue.lanes.reap() == 0
        may_end.set()
        await until(lambda: worker.stats.completed == size)

    assert (extended, worker.stats.claimed) == ([size] * 6, size)


async def test_a_cancelled_item_loses_its_lease_and_the_others_complete(emq_worker, emq_conn):
    app = emq.App()

    @app.batch
    async def record(jobs: list[emq.HeldJob], numbers: list[int]) -> None:
        await handles[1].cancel()
        await jobs[1].lease.lost()

    handles = await app.aenqueue_many(map(record.prepare, range(3)))
    async with running(emq.Worker(emq_conn.queue("record"), emq.tasks(app))) as worker:
        await until(lambda: worker.stats.completed == 2)

    assert [str(await handle.status()) for handle in handles] == ["completed", "cancelled", "completed"]
    assert worker.stats.task_runs == {"record": 2}


@pytest.mark.parametrize("own_real_server", [Kind.VALKEY], indirect=True, ids=str)
@pytest.mark.slow
async def test_the_manuals_account_is_enough(own_real_server):
    url, calls = accounts.create(own_real_server, accounts.EMQ), []
    app = emq.App(url)
    record = recording(app, calls, size=2, wait=timedelta(hours=1))

    async with emq.connect(url) as conn, running(emq.Worker(conn.queue("record"), emq.tasks(app))) as worker:
        await record.using(lane="acme").aenqueue(1)
        await until(lambda: worker._claimer.wait_s)
        await record.aenqueue(1)
        await until(lambda: worker.stats.completed == 2 and worker._claimer.wait_s is None)
    app._producer.close()

    assert (calls, accounts.refusals(own_real_server)) == ([[1, 1]], set())


SENTRY = """
import json, sys, emq, sentry_sdk
from sentry_sdk.transport import Transport
from emq.testing import run_until_empty

def show(event, hint):
    print(json.dumps([event.get("exception", {}).get("values", [{}])[-1].get("value"), event["tags"]["emq.task"]]))

class Nowhere(Transport):
    def capture_envelope(self, envelope): ...

sentry_sdk.init("http://key@sentry.example/1", before_send=show, transport=Nowhere)
app = emq.App(sys.argv[1])

def raising(numbers):
    if 3 in numbers:
        raise emq.Dead(f"of {len(numbers)}")

def returning(numbers):
    return [ValueError("returned") if number == 3 else None for number in numbers]

for name, function, attempts in (("split", raising, 2), ("whole", raising, 1), ("returning", returning, 2)):
    task = app.batch(name=name, queue=sys.argv[2], attempts=attempts)(function)
    app.enqueue_many(map(task.prepare, range(8)))
    task.queue.call(lambda queue: run_until_empty(queue, emq.tasks(task)))
    app = emq.App(sys.argv[1])
"""


@pytest.mark.thorough
def test_sentry_gets_only_the_final_failure_of_an_item(valkey_url, queue):
    output = subprocess.check_output([sys.executable, "-c", SENTRY, valkey_url, queue], text=True, timeout=90)

    events = [*map(json.loads, output.splitlines())]
    assert events == [["of 1", "split"], ["of 8", "whole"], ["returned", "returning"]]


PROGRAM = """
import os, emq

app = emq.App()

@app.batch(size=4, wait=3600, queue={queue!r})
def record(numbers: list[int]) -> None:
    if 1 in numbers:
        raise emq.Dead("bad")
    for number in numbers:
        print(number, os.getpid())
"""


@pytest.mark.thorough
async def test_max_jobs_counts_each_item_once_and_until_empty_does_not_wait(tmp_path, valkey_url, jobs):
    (tmp_path / "clicks.py").write_text(PROGRAM.format(queue=jobs.name))
    await jobs.enqueue_many([recording(emq.App(), []).job(number) for number in range(10)])

    async with work_command(tmp_path, valkey_url, jobs.name) as work:
        code, lines, _ = await work("clicks:app", "--max-jobs", "8", "--until-empty", "--prefetch", "0")

    pids = [line.split()[1] for line in lines[:9]]
    assert (code, [pids.count(pid) for pid in dict.fromkeys(pids)]) == (0, [7, 2])


async def test_items_with_a_single_attempt_run_once_even_if_they_are_sent_again(emq_worker, emq_server):
    app, calls = emq.App(), []
    record = recording(app, calls, attempts=1)
    prepared = [*map(record.prepare, range(3))]

    async with emq.connect(emq_server, remember_ms=0) as conn:
        for _ in range(2):
            await app.aenqueue_many(prepared)
            await run_until_empty(conn.queue("record"), emq.tasks(app))

    assert calls == [[0, 1, 2]]
