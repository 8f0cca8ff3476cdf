"""The application's database. Each job has an order, written with it, so the orders show which jobs were committed."""

from __future__ import annotations

import sqlalchemy as sa

VARIABLE = "EMQ_TEST_DATABASE"

metadata = sa.MetaData()
orders = sa.Table("orders", metadata, sa.Column("label", sa.String(64), primary_key=True))
seats = sa.Table(
    "seats",
    metadata,
    sa.Column("number", sa.Integer),
    sa.UniqueConstraint("number", deferrable=True, initially="DEFERRED").ddl_if(dialect="postgresql"),
)
"""On PostgreSQL, a duplicate in this table makes the commit itself fail."""


def open_engine(url: str) -> sa.Engine:
    engine = sa.create_engine(url)
    if engine.name == "sqlite":
        # SQLAlchemy's recipe for savepoints: the driver would not begin a transaction before one.
        sa.event.listen(engine, "connect", lambda driver, _: setattr(driver, "isolation_level", None))
        sa.event.listen(
            engine, "connect", lambda driver, _: driver.execute("PRAGMA journal_mode=WAL").close()
        )
        sa.event.listen(engine, "begin", lambda connection: connection.exec_driver_sql("BEGIN"))
    return engine
