"""The test worker runs one job at a time if all jobs would share one database connection."""

from __future__ import annotations

import contextlib

import flask
import flask_sqlalchemy
import pytest
import sqlalchemy as sa

import emq
from emq.worker.options import CONCURRENCY

pytestmark = pytest.mark.slow


@pytest.fixture
def concurrencies(monkeypatch) -> set[int]:
    """The concurrency of each worker that has run."""
    run, seen = emq.Worker.run, set()

    async def note_and_run(worker, **options):
        seen.add(worker._options.concurrency)
        await run(worker, **options)

    monkeypatch.setattr(emq.Worker, "run", note_and_run)
    return seen


@pytest.mark.parametrize(
    ("database", "options", "expected"),
    [
        ("sqlite://", None, 1),
        ("sqlite://", emq.WorkerOptions(max_attempts=1), 1),
        ("sqlite://", emq.WorkerOptions(concurrency=4), 4),
        ("sqlite:///shop.sqlite3", None, CONCURRENCY),
    ],
)
def test_flask_sqlalchemy_s_pool_is_seen_without_an_outbox(
    emq_worker, concurrencies, tmp_path, database, options, expected
):
    web, app = flask.Flask("shop", instance_path=str(tmp_path)), emq.App()
    web.config["SQLALCHEMY_DATABASE_URI"] = database
    db = flask_sqlalchemy.SQLAlchemy(web)
    app.task(name="nothing")(lambda: None)

    with web.app_context():
        emq_worker(app, options=options)
        db.engine.dispose()

    assert concurrencies == {expected}


def test_a_job_s_rollback_leaves_the_other_jobs_writes_in_the_outbox_s_database(emq_worker, concurrencies):
    engine = sa.create_engine("sqlite://", poolclass=sa.StaticPool, connect_args={"check_same_thread": False})
    orders = sa.Table("orders", sa.MetaData(), sa.Column("id", sa.Integer))

    @contextlib.asynccontextmanager
    async def lifespan():
        app.outbox = emq.sqlalchemy.Outbox(engine, orders.metadata)
        orders.metadata.create_all(engine)
        yield

    app = emq.App(lifespan=lifespan)

    @app.task
    def order(job: emq.SyncJob, number: int) -> None:
        with engine.connect() as connection:
            connection.execute(orders.insert().values(id=number))
            job.progress("written")
            connection.rollback() if number % 2 else connection.commit()

    app.enqueue_many(map(order.prepare, range(10)))
    emq_worker(app, raise_errors=True)

    with engine.connect() as connection:
        assert (connection.scalars(orders.select()).all(), concurrencies) == ([0, 2, 4, 6, 8], {1})
    engine.dispose()
