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

done = sa.Table("done_jobs", metadata, sa.Column("id", sa.String(14), primary_key=True))
effects = sa.Table("effects", metadata, sa.Column("label", sa.String(64)))
"""A task that follows the manual's recipe adds a row to both. Nothing else keeps an effect from repeating."""
