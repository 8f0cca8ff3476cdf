"""The shop with SQLAlchemy's default pool. Its worker's engine is an async one if ``ASYNC`` is set."""

from __future__ import annotations

import os
import runpy
import sys

import sqlalchemy as sa
from sqlalchemy.ext.asyncio import create_async_engine

import emq
from tests.faults.switchover_shop import CREATE_ORDERS, main, record

url, metadata = sa.make_url(os.environ["DATABASE_URL"]).set(drivername="postgresql+psycopg"), sa.MetaData()
options = {"connect_args": {"prepare_threshold": None}}  # the manual requires this behind an older PgBouncer
engine = sa.create_engine(url, **options)
own_engine = create_async_engine(url, **options) if os.environ.get("ASYNC") else engine
outbox = emq.sqlalchemy.Outbox(own_engine, metadata)
app = emq.App(os.environ["REDIS_URL"], outbox=outbox)


@app.task(queue=os.environ["QUEUE"], name="confirm")
def confirm(label: str) -> None:
    record("ran", label)


def setup() -> None:
    with engine.begin() as connection:
        metadata.create_all(connection)
        connection.exec_driver_sql(CREATE_ORDERS)


def order(label: str) -> None:
    with engine.begin() as connection:
        connection.exec_driver_sql("INSERT INTO orders VALUES (%s)", (label,))
        confirm.using(transaction=connection).enqueue(label)


def work() -> None:
    sys.argv[1:] = ["work", f"{__package__}.with_sqlalchemy:app"]
    runpy.run_module("emq", run_name="__main__")


if __name__ == "__main__":
    main(setup, order, work)
