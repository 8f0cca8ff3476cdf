"""Each job starts with what Django had at startup, changes nothing for other jobs, and borrows its caches."""

from __future__ import annotations

import asyncio
import decimal
import threading
from contextvars import Context, copy_context
from datetime import timedelta
from types import SimpleNamespace

import asgiref
import flask
import pytest
from asgiref.sync import sync_to_async
from django.core.cache import cache, caches
from django.core.cache.backends.base import BaseCache
from django.core.cache.backends.locmem import LocMemCache
from django.core.cache.backends.memcached import BaseMemcachedCache
from django.test import override_settings
from django.urls import get_script_prefix, get_urlconf, set_script_prefix, set_urlconf
from django.utils import timezone, translation
from packaging.version import parse

import emq
from emq.integrations.django import cache_loans
from emq.integrations.django.state import with_own_state
from emq.testing import run_until_empty
from emq.worker.running import dispatcher
from tests.emq.django.in_process import django_handler, django_project, django_task
from tests.support.steps import age_calls
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow

KINDS = ["def", "async", "driven def", "async inside def"]
kinds = pytest.mark.parametrize("kind", KINDS)


class Counted(LocMemCache):
    created: list[Counted]

    def __init__(self, name, params):
        super().__init__(name, params)
        self.name, self.closed = name, 0
        self.created.append(self)

    def close(self, **_):
        self.closed += 1


def caches_named(name: str):
    return override_settings(CACHES={"default": {"BACKEND": f"{__name__}.Counted", "LOCATION": name}})


@pytest.fixture
def app(valkey_url, queue, monkeypatch):
    monkeypatch.setattr(Counted, "created", [], raising=False)
    with django_project(valkey_url, [queue], None), caches_named("first"):
        yield emq.App(valkey_url)


def define(app, queue, kind, body, **options):
    """Define a task that calls ``body`` in a thread, as each kind of task does its blocking work."""

    def plain() -> None:
        body()

    async def asynchronous() -> None:
        await sync_to_async(body)()

    def wrapper():
        return asynchronous()

    function = {"async": asynchronous, "async inside def": wrapper}.get(kind, plain)
    attempts = 1 if kind in ("def", "async") else 2  # a job with a single attempt starts on the event loop
    return app.task(queue=queue, attempts=attempts, backoff=emq.fixed(ms=3_600_000), **options)(function)


async def work(jobs, app, task, count, **options) -> None:
    await jobs.enqueue_many([task.job() for _ in range(count)])
    await emq.Worker(jobs, emq.tasks(app), options=emq.WorkerOptions(**options)).run(until_empty=True)
    assert not await jobs.dead_letters.browse()
    assert not (await jobs.counts()).scheduled


def read_state():
    return (
        translation.get_language(),
        timezone.get_current_timezone_name(),
        get_script_prefix(),
        get_urlconf(),
        decimal.getcontext().prec,
    )


def set_state(language, zone, prefix, urlconf, precision):
    decimal.getcontext().prec = precision
    translation.activate(language)
    timezone.activate(zone)
    set_script_prefix(prefix)
    set_urlconf(urlconf)


@pytest.mark.parametrize(
    ("kind", "through"), [*((kind, "app") for kind in KINDS), ("def", "django"), ("async", "django")]
)
@pytest.mark.sampled(6)
async def test_a_job_starts_with_what_startup_set_and_leaks_nothing(app, jobs, kind, through):
    startup, seen = ("de", "Europe/Berlin", "/shop/", "shop.urls", 12), []

    def body():
        seen.append(read_state())
        set_state("fr", "Europe/Paris", "/other/", "other.urls", 3)

    async def change_state():
        await sync_to_async(body)()
        translation.activate("es")

    async def start_and_work():
        decimal.setcontext(decimal.Context())
        set_state(*startup)
        if through == "app":
            await work(jobs, app, define(app, jobs.name, kind, body), 3, concurrency=1)
        else:
            task = django_task(body if kind == "def" else change_state, queue_name=jobs.name)
            for _ in range(3):
                await task.aenqueue()
            options = emq.WorkerOptions(concurrency=1)
            await emq.Worker(jobs, django_handler(), options=options).run(until_empty=True)
        return read_state()

    assert [await asyncio.create_task(start_and_work()), *seen] == [startup] * 4


@kinds
async def test_the_url_prefix_is_set_even_if_the_worker_did_not_inherit_it(app, jobs, kind):
    seen = []

    with override_settings(FORCE_SCRIPT_NAME="/shop"):
        await work(jobs, app, define(app, jobs.name, kind, lambda: seen.append(get_script_prefix())), 1)

    assert seen == ["/shop/"]


@kinds
@pytest.mark.parametrize("where", ["app", "worker"])
async def test_a_middleware_s_language_and_cache_reach_its_job_only(app, jobs, kind, where):
    seen, languages, barrier = [], ["de", "fr"] * 2, threading.Barrier(2)

    async def localize(job, call_next):
        with translation.override(language := languages.pop()):
            cache.set(language, 1)
            return await call_next(job)

    def body():
        barrier.wait(90)
        seen.append((translation.get_language(), cache.get(translation.get_language())))
        barrier.wait(90)

    translation.activate("es")
    app = emq.App(jobs.conn.url, middleware=[localize]) if where == "app" else app
    task = define(app, jobs.name, kind, body)
    await work(jobs, app, task, 4, concurrency=2, middleware=[localize] * (where == "worker"))

    assert sorted(seen) == [("de", 1)] * 2 + [("fr", 1)] * 2
    assert len(Counted.created) == 2


@kinds
@pytest.mark.parametrize("used_at_startup", [False, True])
@pytest.mark.sampled(4)
async def test_running_jobs_never_share_a_backend_and_later_ones_reuse_them(app, jobs, kind, used_at_startup):
    barrier, users = threading.Barrier(3), []
    if used_at_startup:
        cache.get("key")

    def body():
        users.append(cache.get.__self__)
        barrier.wait(90)

    await work(jobs, app, define(app, jobs.name, kind, body), 12, concurrency=3)

    assert len(Counted.created) == 3
    assert [len(set(users[start : start + 3])) for start in range(0, 12, 3)] == [3] * 4


async def test_jobs_that_start_together_in_threads_create_one_pool(app, jobs, monkeypatch):
    arrivals, pools, create_pool, init = (
        threading.Barrier(3),
        [],
        cache_loans._create_pool,
        cache_loans._Pool.__init__,
    )
    monkeypatch.setattr(cache_loans, "_create_pool", lambda: (arrivals.wait(90), create_pool())[1])
    monkeypatch.setattr(cache_loans._Pool, "__init__", lambda pool: (pools.append(pool), init(pool))[1])

    await work(jobs, app, define(app, jobs.name, "driven def", lambda: None), 3, concurrency=3)

    assert len(pools) == 1


@pytest.mark.parametrize("used_at_startup", [False, True])
async def test_a_job_leaves_its_context_as_it_was_so_that_its_asyncio_task_is_reused(app, used_at_startup):
    async def job():
        translation.activate("fr")
        cache.get("key")

    async def start_and_work():
        translation.activate("de")
        if used_at_startup:
            cache.get("key")
        before = copy_context()
        await with_own_state(job)
        assert dispatcher._same_context(copy_context(), before)
        assert translation.get_language() == "de"

    await asyncio.create_task(start_and_work(), context=Context())


@pytest.mark.parametrize("name", ["locmem.LocMemCache", "dummy.DummyCache"])
async def test_a_cache_without_connections_is_not_lent(app, name):
    async def job():
        return caches.all(initialized_only=True)

    with override_settings(CACHES={"default": {"BACKEND": f"django.core.cache.backends.{name}"}}):
        assert await with_own_state(job) == []


async def test_a_job_that_uses_no_cache_creates_no_backend(app, jobs):
    await work(jobs, app, define(app, jobs.name, "def", lambda: None), 2)

    assert Counted.created == []


async def test_overridden_settings_take_effect(app, jobs):
    names = []
    task = define(app, jobs.name, "def", lambda: names.append(caches["default"].name))

    await work(jobs, app, task, 2, concurrency=1)
    with caches_named("second"):
        await work(jobs, app, task, 1)
    await work(jobs, app, task, 1)

    assert names == ["first", "first", "second", "first"]


@kinds
async def test_a_backend_returns_when_the_thread_of_a_timed_out_job_has_ended(app, jobs, kind, monkeypatch):
    monkeypatch.setattr("emq.worker.running.dispatcher.CANCEL_TIMEOUT_S", 0)
    end, users = threading.Event(), []

    def body():
        users.append(cache.get.__self__)
        if len(users) == 1:
            end.wait(90)

    if "async" in kind and parse(asgiref.__version__) < parse("3.14"):
        pytest.skip("an older asgiref may block the event loop until the thread has ended")

    task = define(app, jobs.name, kind, body, timeout=timedelta(minutes=10))
    async with running(emq.Worker(jobs, emq.tasks(app))) as worker:
        try:
            await jobs.enqueue(*task.job())
            await until(lambda: users)
            age_calls(worker, 600)
            await until(lambda: worker.stats.overdue or worker.stats.dead or worker.stats.retried)
            await jobs.enqueue(*task.job())
            await until(lambda: worker.stats.completed)
        finally:
            end.set()
        await until(lambda: len(cache_loans._pool.first + cache_loans._pool.others) == 2)

    assert users[0] is not users[1]


class CountedMemcached(Counted, BaseMemcachedCache):
    def __init__(self, name, params):
        BaseCache.__init__(self, params)
        self.closed = 0
        self.created.append(self)


@pytest.mark.parametrize(
    ("backend", "used_at_startup", "expected"),
    [
        ("CountedMemcached", False, [0, 0, 1, 1]),
        ("CountedMemcached", True, [0] * 4),
        ("Counted", False, [0] * 4),
    ],
)
async def test_only_a_memcached_backend_that_no_other_job_can_use_is_closed_now_and_then(
    app, jobs, monkeypatch, backend, used_at_startup, expected
):
    clock = SimpleNamespace(now=0)
    monkeypatch.setattr(cache_loans, "time", SimpleNamespace(monotonic=lambda: clock.now))
    task, closed = define(app, jobs.name, "def", lambda: cache.make_key("key")), []

    with override_settings(CACHES={"default": {"BACKEND": f"{__name__}.{backend}"}}):
        if used_at_startup:
            cache.make_key("key")
        for clock.now in (0, 1, 60, 61):
            await work(jobs, app, task, 1)
            closed.append(Counted.created[0].closed)

    assert closed == expected


async def test_a_raw_handler_gets_its_own_state_and_any_arguments_of_its_middleware(jobs):
    seen = []

    async def with_session(job, call_next):
        return await call_next(job, "session", function="keyword")

    async def handle(job, session="none", *, function="none"):
        seen.append((session, function, translation.get_language()))
        translation.activate("de")

    with (
        django_project(jobs.conn.url, [jobs.name], None),
        flask.Flask(__name__).app_context(),
        translation.override("fr"),
    ):
        for middleware in ([with_session], []):
            await jobs.enqueue_many([(emq.mint("JOB"), "") for _ in range(2)])
            options = emq.WorkerOptions(concurrency=1, max_attempts=1, middleware=middleware)
            await run_until_empty(jobs, handle, options=options)

    assert seen == [("session", "keyword", "fr")] * 2 + [("none", "none", "fr")] * 2
