"""Flask's contexts in a producer's calls and in jobs."""

from __future__ import annotations

import asyncio
import contextvars
import gc
import sqlite3
import threading
import weakref

import flask
import pytest

import emq
from emq import sync
from tests.support.log_events import records

pytestmark = pytest.mark.slow


def test_a_call_sees_the_request_of_its_view(valkey_url, queue):
    web = flask.Flask("web")

    @web.post("/")
    def sign_up():
        return str(mail.call(lambda jobs: jobs.enqueue(emq.mint("JOB"), flask.request.form["to"])))

    with sync.Producer(valkey_url) as producer:
        mail = producer.queue(queue)
        assert [web.test_client().post("/", data={"to": to}).text for to in "ab"] == ["enqueued"] * 2
        assert [job.payload for job in mail.call(lambda jobs: jobs.claim_batch(2))] == [b"a", b"b"]


async def test_an_async_call_gets_a_copy_of_its_callers_context(valkey_url, queue):
    tenant = contextvars.ContextVar("tenant")

    async def replace_tenant(_):
        return tenant.set("other").old_value

    async def call_as(name):
        tenant.set(name)
        return await producer.queue(queue).acall(replace_tenant), tenant.get()

    with sync.Producer(valkey_url) as producer:
        assert await asyncio.gather(call_as("a"), call_as("b")) == [("a", "a"), ("b", "b")]


def test_a_producer_does_not_keep_the_request_that_connected_it(valkey_url, queue):
    with sync.Producer(valkey_url) as producer:
        with flask.Flask("web").test_request_context():
            request = weakref.ref(flask.request._get_current_object())
            producer.queue(queue).counts()
        producer.queue(queue).counts()
        gc.collect()

        assert request() is None


@pytest.mark.parametrize("kind", ["def", "async", "middleware", "raw"])
def test_each_job_has_its_own_copy_of_a_flask_context_that_was_pushed_at_import(emq_worker, kind):
    web, app, barrier, seen, closed = flask.Flask("web"), emq.App(), threading.Barrier(4, timeout=30), [], []
    web.teardown_appcontext(lambda _: closed.append(flask.g.get("thread") is threading.current_thread()))

    def export(number: int) -> None:
        flask.g.number, flask.g.thread = number, threading.current_thread()
        barrier.wait()
        seen.append((flask.g.number == number, flask.g.tenant))

    async def async_export(number: int) -> None:
        await asyncio.to_thread(export, number)

    async def commit(job, call_next):
        outcome = await call_next(job)
        assert "number" in flask.g  # it shares the job's context, and so its session
        return outcome

    async def raw_handler(job):
        await async_export(hash(job.id))

    app.middleware = [commit] if kind == "middleware" else []
    task = app.task(async_export if kind == "async" else export)
    app.enqueue_many(map(task.prepare, range(4)))
    with web.app_context():
        flask.g.tenant = "acme"
        emq_worker(*(("default", raw_handler) if kind == "raw" else (app,)), raise_errors=True)
        assert (seen, "number" in flask.g) == ([(True, "acme")] * 4, False)
        assert closed == [kind == "def"] * 4


@pytest.mark.parametrize("is_async", [False, True], ids=["def", "async"])
def test_a_jobs_teardown_closes_its_own_objects_and_no_inherited_one(emq_worker, is_async):
    web, app, torn_down = flask.Flask("web"), emq.App(), []

    @web.teardown_appcontext
    def close(_):
        torn_down.append((flask.g.tenant, "db" in flask.g))
        if (db := flask.g.pop("db", None)) is not None:
            db.close()

    def query(how: str) -> None:
        if how == "own":
            flask.g.db = sqlite3.connect(":memory:")
        flask.g.db.execute("SELECT missing" if how == "failing" else "SELECT 1")

    async def async_query(how: str) -> None:
        query(how)

    task = app.task(attempts=1)(async_query if is_async else query)
    app.enqueue_many(map(task.prepare, ["shared", "failing", "own", "shared"]))
    with web.app_context():
        flask.g.tenant, flask.g.db = "acme", sqlite3.connect(":memory:", check_same_thread=False)
        stats = emq_worker(app, options=emq.WorkerOptions(concurrency=1))

        assert (stats.completed, stats.dead) == (3, 1)
        assert torn_down == [("acme", has_own) for has_own in (False, False, True, False)]


@pytest.mark.parametrize("read", [lambda: flask.g.client, lambda: flask.g.pop("client")])
def test_a_teardown_that_requires_an_inherited_object_changes_no_outcome(emq_worker, caplog, read):
    web, app = flask.Flask("web"), emq.App()
    web.teardown_appcontext(lambda _: read())

    @app.task(attempts=1)
    def invert(number: int) -> float:
        return 1 / number

    works, fails = invert.enqueue(2), invert.enqueue(0)
    with web.app_context():
        flask.g.client = object()
        emq_worker(app)

    assert works.result() == 0.5
    with pytest.raises(emq.Died, match="ZeroDivisionError"):
        fails.result()
    assert records(caplog, "emq.worker.teardown_failed")


def test_any_other_error_in_a_teardown_fails_the_job(emq_worker):
    web, app = flask.Flask("web"), emq.App()
    web.teardown_appcontext(lambda _: "client" in flask.g or flask.g.misspelt)
    app.task(name="nothing")(lambda: None).enqueue()

    with web.app_context():
        flask.g.client = object()
        with pytest.raises(AttributeError, match="misspelt"):
            emq_worker(app, raise_errors=True)
