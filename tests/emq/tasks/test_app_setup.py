"""An app's URL, lifespan, middleware and queue operations."""

from __future__ import annotations

import asyncio
import contextlib
import socket
import threading
from datetime import UTC, datetime, timedelta

import pydantic
import pytest

import emq
from emq.connection.urls import parse_url
from emq.testing import run_until_empty
from tests.support.waiting import running, until


def test_a_url_object_is_kept_as_its_text():
    assert emq.App(pydantic.RedisDsn("redis://queue.example:1/2")).url == "redis://queue.example:1/2"


def test_the_url_can_be_set_until_first_use(valkey_url, queue):
    app = emq.App("unix:///missing.sock")
    task = app.task(queue=queue)(lambda: None)
    early_queue = task.queue

    app.url = valkey_url
    task.enqueue()
    app.url = valkey_url  # an app factory runs for each test

    assert early_queue.counts().pending == 1
    with pytest.raises(emq.EmqError, match="before the app's first use"):
        app.url = "redis://queue.example"
    with pytest.raises(emq.MalformedUrl):
        app.url = "letters"
    assert app.url == valkey_url


@pytest.mark.parametrize(
    ("url", "port", "db"),
    [("redis://", 6379, None), ("redis:///2", 6379, 2), ("rediss://:7000", 7000, None)],
)
def test_a_url_without_a_host_means_localhost(url, port, db):
    endpoint = parse_url(emq.App(url).url)

    assert (endpoint.hosts, endpoint.options.get("db")) == ((("localhost", port),), db)


def test_defining_tasks_and_preparing_calls_contacts_no_server(monkeypatch):
    monkeypatch.setattr(socket, "socket", None)
    app = emq.App("redis://queue.example")
    nightly = app.task(cron="0 3 * * *", limit=1, rate=(1, 1), name="nightly")(lambda: None)

    assert nightly.prepare().after(nightly.prepare()).id.startswith("JOB")
    assert emq.tasks(app) is not nightly.queue


@pytest.mark.slow
@pytest.mark.parametrize("is_async", [False, True])
def test_the_fixture_applies_the_lifespan_once_and_the_middleware_in_order(emq_worker, is_async):
    events = []

    @contextlib.asynccontextmanager
    async def lifespan():
        events.append("open")
        yield "pool"
        events.append("close")

    async def outer(job, call_next):
        events.append((job.task_name, job.is_last_attempt))
        return await call_next(job)

    @contextlib.contextmanager
    def inner(job):
        threads.append(threading.current_thread())
        yield

    def work(job: emq.SyncJob) -> None:
        events.append((job.state, threads.pop() is threading.current_thread()))
        raise ValueError

    async def async_work(job: emq.HeldJob) -> None:
        work(job)

    app, threads = emq.App(lifespan=lifespan, middleware=[inner, outer]), []
    for name, attempts in (("a", 2), ('b "ü"', 1)):
        app.task(queue=name[0], name=name, attempts=attempts)(async_work if is_async else work).enqueue()

    assert emq_worker(app).task_failures == {"a": 2, 'b "ü"': 1}
    ran = ("pool", True)
    assert events == ["open", ("a", False), ran, ("a", True), ran, ('b "ü"', True), ran, "close"]


async def test_a_worker_in_a_program_enters_the_apps_lifespan(jobs):
    app = emq.App(jobs.conn.url, lifespan=lambda: contextlib.nullcontext("pool"))

    @app.task(queue=jobs.name)
    def state(job: emq.SyncJob) -> str:
        return job.state

    handle = await state.aenqueue()
    await emq.Worker(jobs, emq.tasks(app)).run(until_empty=True)

    assert await handle.result() == "pool"


def generator(job):
    yield


@pytest.mark.parametrize("layer", [lambda job, call_next: None, generator, "app_context"])
def test_a_middleware_of_another_form_is_refused(layer):
    with pytest.raises(emq.MalformedArgument):
        emq.App(middleware=[layer])
    app = emq.App()
    app.task(lambda: None)
    app.middleware.append(layer)
    with pytest.raises(emq.MalformedArgument):
        emq.tasks(app)


def test_an_apps_queue_offers_the_operators_commands(emq_worker):
    app, lane = emq.App(), emq.group("CUS", 7)
    broken = app.task(attempts=1, name="broken")(lambda: 1 / 0)
    queue, first, _ = broken.queue, broken.using(lane=lane).enqueue(), broken.enqueue()

    queue.lanes.limit(lane, 1)
    queue.admin.pause()
    assert (emq_worker(app).claimed, queue.admin.paused(), queue.lanes.depth(lane)) == (0, True, 1)
    queue.admin.resume()
    emq_worker(app)
    assert "ZeroDivisionError" in queue.dead_letters.browse()[0].reason
    queue.dead_letters.requeue(first.id)
    assert queue.dead_letters.purge(before=datetime.now(UTC) + timedelta(hours=1)) == 1
    first.cancel()
    with pytest.raises(emq.Cancelled):
        first.result()


def test_raise_errors_raises_the_tasks_exception_without_retrying(emq_worker):
    app, calls = emq.App(), []

    @app.task
    def broken() -> None:
        calls.append(1)
        raise KeyError("no card")

    broken.enqueue()

    with pytest.raises(KeyError) as raised:
        emq_worker(app, raise_errors=True)
    assert (calls, raised.traceback[-1].name) == ([1], "broken")


@pytest.mark.slow
async def test_raise_errors_reports_a_job_that_dies_without_an_exception(jobs):
    await jobs.enqueue(*emq.App().task(name="unknown")(lambda: None).job())

    with pytest.raises(emq.Died, match="unknown task"):
        await run_until_empty(jobs, emq.tasks(emq.App().task(lambda: None)), raise_errors=True)


@pytest.mark.slow
def test_the_calls_of_one_test_share_an_event_loop(emq_worker):
    app, loops = emq.App(), set()

    @app.task
    async def note() -> None:
        loops.add(asyncio.get_running_loop())

    for _ in range(2):
        note.enqueue()
        emq_worker(app)

    assert len(loops) == 1


@pytest.mark.parametrize(
    ("options", "grace_ms", "state"),
    [
        ({"attempts": 1}, None, "completed"),
        ({"finish": True}, None, "completed"),
        ({"attempts": 1}, 1, "dead"),
    ],
)
async def test_a_stopping_worker_waits_for_a_task_that_must_finish_unless_given_a_limit(
    jobs, options, grace_ms, state
):
    app = emq.App(jobs.conn.url)

    @app.task(queue=jobs.name, **options)
    async def charge() -> None:
        started.set()
        await stopped.wait()
        await asyncio.sleep(0.1 if grace_ms is None else 60)

    started, stopped, handle = asyncio.Event(), asyncio.Event(), await charge.aenqueue()
    async with running(emq.Worker(jobs, emq.tasks(app), options=emq.WorkerOptions(grace_ms=1))) as worker:
        await until(started.is_set)
        worker.stop(grace_ms=grace_ms)
        stopped.set()

    assert await handle.status() == state
    assert all("omit --grace" in letter.reason for letter in await jobs.dead_letters.browse())


async def test_a_stopping_worker_does_not_wait_for_the_other_tasks_of_that_app(jobs):
    app = emq.App(jobs.conn.url)
    app.task(queue=jobs.name, name="charge", finish=True)(lambda: None)

    @app.task(queue=jobs.name, attempts=2)
    async def browse() -> None:
        started.set()
        await asyncio.sleep(30)

    started, handle = asyncio.Event(), await browse.aenqueue()
    async with running(emq.Worker(jobs, emq.tasks(app), options=emq.WorkerOptions(grace_ms=1))):
        await until(started.is_set)

    assert await handle.status() == "pending"
