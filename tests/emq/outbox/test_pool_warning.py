"""A worker warns once if its process keeps running more jobs than a database's pool has connections."""

from __future__ import annotations

import asyncio
import contextlib
import threading

import flask
import pytest
import sqlalchemy as sa
from django.db import connections
from flask_sqlalchemy import SQLAlchemy

import emq
from emq.worker.integrations import database_pools
from emq.worker.integrations.database_pools import PATIENCE_SAMPLES, PoolWatcher
from tests.emq.django.in_process import DATABASE, django_task
from tests.support.log_events import records
from tests.support.servers import in_matrix
from tests.support.waiting import WITHIN_S, running, until

on_sqlite = pytest.mark.parametrize("empty_database_url", ["sqlite"], indirect=True)
on_postgres = pytest.mark.parametrize("empty_database_url", [in_matrix("postgres")], indirect=True)

POOL_OF_TWO = {"pool_size": 1, "max_overflow": 1}


@pytest.fixture(autouse=True)
def warnings(monkeypatch, caplog):
    """Return a function that lists the numbers of jobs and connections in each warning."""
    monkeypatch.setattr(database_pools, "_warned_names", set())
    return lambda: [(each.args[0], each.args[2]) for each in records(caplog, "emq.worker.pool_full")]


@pytest.fixture
def observe(monkeypatch):
    """Return a function that runs workers until they have sampled a number of jobs often enough to warn."""
    samples, sample, may_end = [], PoolWatcher.sample, threading.Event()
    monkeypatch.setattr(database_pools, "SAMPLE_INTERVAL_S", 0.002)
    monkeypatch.setattr(PoolWatcher, "sample", lambda self, jobs: (sample(self, jobs), samples.append(jobs)))

    async def observe(*workers: emq.Worker, jobs: int, holders: int) -> None:
        async with contextlib.AsyncExitStack() as stack:
            for worker in workers:
                await stack.enter_async_context(running(worker))
            stack.callback(may_end.set)
            await until(lambda: len(observe.holders) == holders)
            samples.clear()
            await until(lambda: samples.count(jobs) > 3 * len(workers) * PATIENCE_SAMPLES)

    observe.holders = []
    observe.hold = lambda: (observe.holders.append(None), may_end.wait(WITHIN_S))
    return observe


def worker_of(app: emq.App, conn: emq.Connector, queue: str, concurrency: int) -> emq.Worker:
    return emq.Worker(conn.queue(queue), emq.tasks(app), options=emq.WorkerOptions(concurrency=concurrency))


@on_sqlite
@pytest.mark.parametrize(
    ("queues", "concurrency", "expected"), [(1, 3, [(3, 2)]), (2, 2, [(4, 2)]), (1, 2, [])]
)
async def test_the_pool_of_the_outbox_is_compared_with_the_jobs_of_all_queues(
    shop, conn, observe, warnings, queues, concurrency, expected
):
    engine, names = shop.use_engine(shop.url, **POOL_OF_TWO), [shop.queue, f"{shop.queue}-b"][:queues]

    @shop.app.task(queue=shop.queue)
    def report() -> None:
        with engine.connect():
            observe.hold()

    for name in names:
        await shop.app.aenqueue_many([report.using(queue=name).prepare() for _ in range(4)])
    workers = [worker_of(shop.app, conn, name, concurrency) for name in names]

    await observe(*workers, jobs=queues * concurrency, holders=2)

    assert warnings() == expected


@pytest.mark.slow
@pytest.mark.parametrize(("concurrency", "expected"), [(16, [(16, 15)]), (15, [])])
async def test_the_default_pool_of_flask_sqlalchemy_is_seen_without_an_outbox(
    valkey_url, conn, queue, tmp_path, observe, warnings, concurrency, expected
):
    web = flask.Flask("web")
    web.config["SQLALCHEMY_DATABASE_URI"] = f"sqlite:///{tmp_path / 'shop.sqlite3'}"
    db, app = SQLAlchemy(web), emq.App(valkey_url, middleware=[lambda job: web.app_context()])

    @app.task(queue=queue)
    def report() -> None:
        db.session.connection()
        observe.hold()

    with app._producer:
        await app.aenqueue_many([report.prepare() for _ in range(16)])

    await observe(worker_of(app, conn, queue, concurrency), jobs=concurrency, holders=15)

    with web.app_context():
        db.engine.dispose()
    assert warnings() == expected


@on_postgres
@pytest.mark.parametrize("store", ["django"])
@pytest.mark.parametrize(("concurrency", "expected"), [(8, [(8, 4)]), (4, [])])
async def test_the_default_pool_of_django_is_seen(shop, conn, observe, warnings, concurrency, expected):
    def report() -> None:
        connections[DATABASE].ensure_connection()
        observe.hold()

    task = django_task(report, queue_name=shop.queue)
    connections.settings[DATABASE]["OPTIONS"]["pool"] = True
    shop.callback(connections.create_connection(DATABASE).close_pool)
    await asyncio.to_thread(lambda: ([task.enqueue() for _ in range(8)], connections.close_all()))

    await observe(shop.worker(conn, concurrency=concurrency), jobs=concurrency, holders=4)

    assert warnings() == expected


@on_sqlite
def test_the_pool_must_be_too_small_in_every_sample(shop, warnings):
    engine = shop.use_engine(shop.url, **POOL_OF_TWO)
    watcher = PoolWatcher(None, shop.store)
    engine.dispose()  # this replaces the pool

    def sample(times: int, *, jobs: int = 3, held: int = 2) -> list:
        with contextlib.ExitStack() as stack:
            for _ in range(held):
                stack.enter_context(engine.connect())
            for _ in range(times):
                watcher.sample(jobs)
        return warnings()

    assert sample(PATIENCE_SAMPLES) == sample(1, held=1) == []
    assert sample(PATIENCE_SAMPLES) == sample(1, jobs=2) == []
    assert sample(PATIENCE_SAMPLES) == []
    assert sample(1) == sample(2 * PATIENCE_SAMPLES) == [(3, 2)]


@on_sqlite
@pytest.mark.parametrize(
    "options", [{"poolclass": sa.NullPool}, {"pool_size": 0}, {"pool_size": 1, "max_overflow": -1}], ids=str
)
def test_a_pool_without_a_limit_gets_no_warning(shop, warnings, options):
    engine = shop.use_engine(shop.url, **options)
    watcher = PoolWatcher(None, shop.store)
    with engine.connect(), engine.connect():
        for _ in range(2 * PATIENCE_SAMPLES):
            watcher.sample(16)

    assert warnings() == []
