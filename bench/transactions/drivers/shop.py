"""The database in `BENCH_DATABASE`, as every contender's application sees it."""

from __future__ import annotations

import os
from typing import Any

import sqlalchemy as sa
from sqlalchemy.ext.asyncio import AsyncConnection, create_async_engine

DATABASE = os.environ["BENCH_DATABASE"]

engine = create_async_engine(sa.make_url(DATABASE).set(drivername="postgresql+psycopg"))
metadata = sa.MetaData()
orders = sa.Table(
    "orders", metadata, sa.Column("id", sa.BigInteger, primary_key=True), sa.Column("note", sa.Text)
)


async def psycopg_connection(connection: AsyncConnection) -> Any:
    """Return the connection beneath SQLAlchemy's, which is in the same transaction."""
    return (await connection.get_raw_connection()).driver_connection
