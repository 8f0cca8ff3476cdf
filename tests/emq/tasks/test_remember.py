"""A task's `remember` decides how long its result and its id are kept."""

from __future__ import annotations

import asyncio
import contextlib
import threading
from datetime import timedelta

import pytest
import sqlalchemy as sa

import emq
from emq.errors import MalformedArgument
from tests.support.log_events import records
from tests.support.releases import OLD, import_emq, require
from tests.support.waiting import until

pytestmark = pytest.mark.slow

MINUTE_MS = 60_000
MINUTE, DAY = timedelta(minutes=1), timedelta(days=1)


@pytest.fixture
def app(jobs):
    app = emq.App(jobs.conn.url)
    yield app
    app._producer.close()


def declare(app, jobs, result="done", **options):
    async def function() -> str | None:
        return result

    return app.task(queue=jobs.name, name=f"task{len(app.tasks)}", **options)(function)


async def work(app, jobs, worker_minutes=5):
    queue = jobs.conn.queue(jobs.name, remember_ms=worker_minutes * MINUTE_MS)
    await asyncio.wait_for(emq.Worker(queue, emq.tasks(app)).run(until_empty=True), 60)


async def minutes_left(jobs, id) -> tuple[int, int]:
    """Return for how many minutes a completed job's result and its id are still kept, rounded up."""
    row = emq.Keyspace(jobs.name).job(id)
    id_ms = max(await jobs.conn.command("PTTL", row), 0)
    linger_ms = int(await jobs.conn.command("HGET", row, "linger") or 0)
    return -(-max(id_ms - linger_ms, 0) // MINUTE_MS), -(-id_ms // MINUTE_MS)


async def test_tasks_of_one_batch_keep_their_results_for_different_times_and_the_previous_release_reads_them(
    app, jobs
):
    require(OLD)
    tasks = [declare(app, jobs, "report", remember=DAY), declare(app, jobs, "ping", remember=2 * MINUTE)]
    tasks.append(declare(app, jobs, "usual"))
    report, ping, usual = await app.aenqueue_many(task.prepare() for task in tasks)

    await work(app, jobs)

    assert [await minutes_left(jobs, each.id) for each in (report, ping, usual)] == [
        (1_440, 1_440),
        (2, 5),
        (5, 5),
    ]
    previous = import_emq(OLD)
    async with previous.connect(jobs.conn.url) as conn:
        queue = conn.queue(jobs.name)
        assert [await queue.result(each.id) for each in (report, ping)] == [b'"report"', b'"ping"']

        # Two and a half minutes pass.
        await jobs.conn.command("PEXPIRE", emq.Keyspace(jobs.name).job(ping.id), 150_000)
        with pytest.raises(previous.Gone):
            await queue.result(ping.id)
    with pytest.raises(emq.Gone):
        await ping.result()
    assert (await tasks[1].using(id=ping.id).aenqueue()).duplicate


@pytest.mark.parametrize(
    ("options", "worker_minutes", "expected"),
    [
        ({"remember": MINUTE}, 60, (1, 5)),
        ({"remember": MINUTE}, 3, (1, 3)),
        ({"remember": 10 * MINUTE}, 60, (10, 10)),
        ({"remember": 120}, 0, (2, 2)),
        ({"remember": 0}, 5, (0, 5)),
        ({"remember": 0}, 0, (0, 0)),
        ({"remember": 0, "attempts": 1}, 0, (0, 1)),
        ({"remember": DAY, "attempts": 1}, 0, (1_440, 1_440)),
    ],
)
async def test_the_id_is_kept_as_long_as_the_result_but_never_below_its_minimum(
    app, jobs, options, worker_minutes, expected
):
    tasks = [declare(app, jobs, result, **options) for result in ("done", None)]

    for task in tasks:  # separately, because a flush without any result takes a shortcut
        handle = await task.aenqueue()
        await work(app, jobs, worker_minutes)
        assert await minutes_left(jobs, handle.id) == expected


async def test_a_worker_with_an_outbox_keeps_the_id_for_five_minutes(app, jobs, tmp_path):
    engine, metadata = sa.create_engine(f"sqlite:///{tmp_path}/outbox.sqlite3"), sa.MetaData()
    app.outbox = emq.sqlalchemy.Outbox(engine, metadata)
    metadata.create_all(engine)
    handle = await declare(app, jobs, remember=MINUTE).aenqueue()

    await work(app, jobs, worker_minutes=0)
    engine.dispose()

    assert await minutes_left(jobs, handle.id) == (1, 5)


async def test_the_time_also_holds_for_a_job_that_is_completed_only_when_its_thread_ends(app, jobs, caplog):
    may_end = threading.Event()

    @app.task(queue=jobs.name, limit=1, remember=DAY)
    async def outlives_its_cancellation() -> None:
        loop, task = asyncio.get_running_loop(), asyncio.current_task()
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.to_thread(lambda: (loop.call_soon_threadsafe(task.cancel), may_end.wait(60)))

    handle = await outlives_its_cancellation.aenqueue()
    working = asyncio.create_task(work(app, jobs))
    await until(lambda: records(caplog, "emq.worker.thread_still_running"))
    may_end.set()
    await working

    assert await minutes_left(jobs, handle.id) == (1_440, 1_440)


async def test_a_result_that_is_not_remembered_takes_no_memory_but_reaches_the_parent(app, jobs):
    child = declare(app, jobs, remember=timedelta(0))

    @app.task(queue=jobs.name)
    async def parent(job: emq.HeldJob) -> list[str]:
        return await job.results(child)

    call = child.prepare()
    handle = await parent.prepare().after(call).aenqueue()
    await work(app, jobs)

    assert await handle.result() == ["done"]
    assert await jobs.conn.command("HMGET", emq.Keyspace(jobs.name).job(call.id), "state", "result") == [
        b"completed",
        None,
    ]


async def test_a_debounced_call_s_handle_follows_the_job_but_its_own_id_expires_as_usual(app, jobs):
    debounced = declare(app, jobs, remember=DAY).using(key="report", debounce=DAY)
    calls = [debounced.prepare(), debounced.prepare()]
    _, handle = [await call.aenqueue() for call in calls]
    await jobs.conn.command("ZADD", emq.Keyspace(jobs.name).schedule, 0, handle.id)

    await work(app, jobs)

    assert await minutes_left(jobs, handle.id) == (1_440, 1_440)
    assert await minutes_left(jobs, calls[1].id) == (5, 5)


@pytest.mark.parametrize("remember", [-MINUTE, "1d", True])
def test_an_invalid_time_is_refused(remember):
    with pytest.raises(MalformedArgument, match="remember"):
        emq.App().task(remember=remember)(lambda: None)
