"""A job shares the fate of its transaction, whichever of SQLAlchemy's objects holds the transaction."""

from __future__ import annotations

import asyncio
import contextlib
import subprocess
import sys
from datetime import UTC, datetime, timedelta

import flask
import flask_sqlalchemy
import pytest
import sqlalchemy as sa
from sqlalchemy import orm
from sqlalchemy.ext.asyncio import AsyncSession, async_scoped_session, async_sessionmaker, create_async_engine

import emq
from emq.errors import OutboxError
from emq.outbox import relay as outbox_relay
from emq.outbox.waker import wake
from tests.emq.outbox.shops import OPENERS
from tests.support.waiting import running, until


@pytest.mark.core
@pytest.mark.parametrize("kind", OPENERS)
def test_only_committed_jobs_run_and_none_before_its_commit(shop, emq_worker, kind):
    with contextlib.closing(OPENERS[kind](shop)) as transaction:
        enqueue = shop.note.using(transaction=transaction).enqueue
        enqueue("rolled back")
        transaction.rollback()
        handle = enqueue("committed")
        with transaction.begin_nested():
            enqueue("released savepoint")
        with contextlib.suppress(KeyError), transaction.begin_nested():
            enqueue("abandoned savepoint")
            raise KeyError
        assert emq_worker(shop.app).claimed == 0
        transaction.commit()

    assert (handle.status(), shop.note.queue.counts().pending) == ("pending", 0)
    emq_worker(shop.app)
    assert (shop.ran, handle.result(), shop.rows()) == (["committed", "released savepoint"], "committed", [])


def test_a_job_shares_the_fate_of_its_order_after_a_caught_error(shop, emq_worker):
    with orm.Session(shop.engine) as session:
        session.execute(shop.orders.insert().values(id=1))
        shop.note.using(transaction=session).enqueue("order")
        with contextlib.suppress(sa.exc.IntegrityError):
            session.execute(shop.orders.insert().values(id=1))
        session.commit()  # PostgreSQL has aborted the transaction, and reports no error
        orders = session.scalars(shop.orders.select()).all()

    assert emq_worker(shop.app).completed == len(orders) == (shop.engine.name == "sqlite")


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["session", "scoped", "connection"])
async def test_an_async_engine_serves_the_caller_the_handle_and_the_relay(shop, conn, kind):
    engine = create_async_engine(
        shop.url.set(drivername="sqlite+aiosqlite") if shop.engine.name == "sqlite" else shop.url
    )
    shop.app.outbox = emq.sqlalchemy.Outbox(engine, shop.metadata)
    scoped = async_scoped_session(async_sessionmaker(engine), asyncio.current_task)
    transaction = (
        await engine.connect()
        if kind == "connection"
        else scoped
        if kind == "scoped"
        else AsyncSession(engine)
    )
    sender = shop.note.using(transaction=transaction)
    await sender.aenqueue("rolled back")
    await transaction.rollback()
    kept, cancelled = await shop.app.aenqueue_many([sender.prepare("kept"), sender.prepare("cancelled")])
    with pytest.raises(emq.MalformedArgument, match="aenqueue"):
        sender.enqueue("blocking")
    await transaction.commit()
    await transaction.close()

    await cancelled.cancel()
    with pytest.raises(OutboxError, match="async_handle"):
        shop.note.handle(kept.id).status()
    assert await kept.status() == "pending"
    result, _ = await asyncio.gather(kept.result(), shop.work(conn))

    assert (result, shop.ran, await cancelled.status()) == ("kept", ["kept"], "cancelled")
    await engine.dispose()


@pytest.mark.slow
def test_every_option_and_a_flow_work_in_a_transaction(shop, emq_worker):
    other = shop.app.task(queue="other", name="other", limit=1)(lambda: 7)

    @shop.app.task(priority=3)
    def total(job: emq.SyncJob) -> list:
        return [job.group, *job.results(other), *job.results(shop.note)]

    id, lane = emq.mint("JOB"), emq.group("CUS", 7)
    later, at = (
        shop.commit("later", delay=timedelta(hours=1)),
        shop.commit("at", at=datetime(2100, 1, 1, tzinfo=UTC)),
    )
    for label in ("first", "second"):
        shop.commit(f"{label} id", id=id)
        shop.commit(f"{label} key", key="unique", lane=lane)
        shop.commit(f"{label} throttled", key="throttled", ttl=60)
        shop.commit(f"{label} debounced", key="debounced", debounce=0.001, priority=1)
    with shop.engine.begin() as connection:
        chain = shop.note.prepare("chain").after(other.prepare())
        flow = total.using(transaction=connection).prepare().after(other.prepare(), chain).enqueue()
    shop.pass_time(1_800)

    emq_worker(shop.app, skip_delays=timedelta(minutes=1), raise_errors=True)

    assert sorted(shop.ran) == ["chain", "first id", "first key", "first throttled", "second debounced"]
    assert (flow.result(), later.status()) == ([emq.group("PRY", 3), 7, "chain"], "scheduled")
    emq_worker(shop.app, skip_delays=timedelta(minutes=30))
    assert (later.status(), at.status()) == ("completed", "scheduled")


def test_mistakes_raise_at_the_call_and_write_nothing(shop, tmp_path):
    elsewhere = sa.create_engine(f"sqlite:///{tmp_path}/other.sqlite3", poolclass=sa.NullPool)
    with shop.engine.begin() as connection, elsewhere.begin() as wrong_database:
        inside, outside = shop.note.using(transaction=connection).prepare("in"), shop.note.prepare("out")
        for mistake, error, cure in [
            (lambda: shop.note.using(transaction=wrong_database).enqueue("x"), OutboxError, "that database"),
            (lambda: shop.note.using(transaction=shop.engine).enqueue("x"), emq.MalformedArgument, "Session"),
            (lambda: asyncio.run(inside.aenqueue()), emq.MalformedArgument, "call enqueue"),
            (lambda: emq.App().task(print).using(transaction=connection), emq.MalformedArgument, "outbox="),
            (lambda: shop.app.enqueue_many([inside, outside]), emq.MalformedArgument, "same transaction"),
            (lambda: outside.after(inside), emq.MalformedArgument, "last step"),
            (lambda: inside.after(outside, outside).enqueue(), emq.MalformedArgument, "twice"),
            (lambda: emq.App(outbox=shop.engine), emq.MalformedArgument, "Outbox"),
            (lambda: emq.sqlalchemy.Outbox("sqlite://", shop.metadata), emq.MalformedArgument, "Engine"),
        ]:
            with pytest.raises(error, match=cure):
                mistake()

    assert shop.rows() == []


def test_a_missing_table_names_the_cure_to_the_caller_and_the_worker(shop, emq_worker):
    shop.table.drop(shop.engine)

    for operation in (lambda: shop.commit("x"), lambda: emq_worker(shop.app)):
        with pytest.raises(OutboxError, match="create_all"):
            operation()


@pytest.mark.slow
@pytest.mark.parametrize("database", ["sqlite://", "sqlite:///shop.sqlite3"])
def test_flask_sqlalchemy_works_with_an_app_factory(emq_worker, tmp_path, database):
    db = flask_sqlalchemy.SQLAlchemy()
    orders = db.Table("orders", sa.Column("id", sa.Integer, primary_key=True))
    app = emq.App(outbox=emq.sqlalchemy.Outbox(lambda: db.engine, db.metadata))

    @app.task
    def order(number: int) -> None:
        db.session.execute(orders.insert().values(id=number))
        if number < 3:
            order.using(transaction=db.session).enqueue(number + 1)
        db.session.commit()

    web = flask.Flask("shop", instance_path=str(tmp_path))
    web.config["SQLALCHEMY_DATABASE_URI"] = database
    db.init_app(web)
    with pytest.raises(OutboxError, match="app_context"):
        emq_worker(app)
    with web.app_context():
        db.create_all()
        order.enqueue(1)

        assert emq_worker(app, raise_errors=True).completed == 3
        assert db.session.scalars(orders.select()).all() == [1, 2, 3]
        db.session.close()
        db.engine.dispose()


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["session", "open connection"])
async def test_a_commit_wakes_an_idle_worker(shop, jobs, monkeypatch, kind):
    monkeypatch.setattr(outbox_relay, "POLL_INTERVAL_S", 3_600)
    delayed = []

    def hold_delayed(producer, queues, delay_s=0):
        """Let a delayed wake come after its commit, however long that takes."""
        if delay_s:
            delayed.append((producer, queues, delay_s))
        else:
            wake(producer, queues)

    monkeypatch.setattr("emq.sqlalchemy.transactions.wake", hold_delayed)
    shop.commit("at start")
    async with running(emq.Worker(jobs, emq.tasks(shop.app))):
        await until(lambda: shop.ran and not shop.rows())
        await asyncio.sleep(0.3)  # the first commit's wake is over
        with contextlib.closing(OPENERS[kind.split()[-1]](shop)) as transaction:
            shop.note.using(transaction=transaction).enqueue("woken")
            transaction.commit()
            if kind == "open connection":  # a session must not need the delayed wake
                wake(*delayed[-1])
            await until(lambda: "woken" in shop.ran)


def test_the_fixture_refuses_a_pool_that_is_tied_to_another_event_loop(shop, emq_worker, monkeypatch):
    monkeypatch.setattr(shop.engine.dialect, "driver", "asyncpg")

    with pytest.raises(OutboxError, match="NullPool"):
        emq_worker(shop.app)


@pytest.mark.slow
def test_an_app_without_an_outbox_imports_no_sqlalchemy():
    code = "import sys; from emq import *; tasks(App().task(lambda: 1)); print('sqlalchemy' in sys.modules)"

    assert subprocess.check_output([sys.executable, "-c", code], text=True) == "False\n"
