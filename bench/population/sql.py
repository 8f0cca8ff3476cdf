"""Building blocks for generating rows in SQL that both SQLite and PostgreSQL run."""

from __future__ import annotations

import contextlib
import math
import string
from collections.abc import Iterator
from datetime import datetime
from typing import Any, TypeAlias

from sqlalchemy import (
    BigInteger,
    ColumnElement,
    Connection,
    Integer,
    String,
    Table,
    cast,
    func,
    insert,
    literal,
    select,
    text,
)

from codemojex.store.schema import UtcDateTime, metadata
from emq import ids

Sql: TypeAlias = ColumnElement[Any]

_DRAW_RANGE = 2**20
_ID_DIGITS = string.digits + string.ascii_uppercase + string.ascii_lowercase


def insert_rows(tx: Connection, table: Table, *conditions: Sql, **columns: object) -> None:
    """Run INSERT ... SELECT. Each column is an SQL expression or a constant."""
    values = [
        value if isinstance(value, ColumnElement) else literal(value, table.c[name].type)
        for name, value in columns.items()
    ]
    tx.execute(insert(table).from_select(list(columns), select(*values).where(*conditions)))


def numbers(first: int, end: int, name: str = "series") -> Sql:
    """Return a column of the integers from ``first`` up to, but excluding, ``end``."""
    start = literal(first, BigInteger)
    series = select(start.label("n")).where(start < end).cte(name, recursive=True)
    return series.union_all(select(series.c.n + 1).where(series.c.n < end - 1)).c.n


def draw(n: Sql, prime: int, choices: int) -> Sql:
    """Map consecutive numbers evenly onto ``range(choices)``. Draws with different primes are independent.

    This takes the fractional part of ``n * sqrt(prime)``, which gives accurate shares even in a small population.
    """
    step = int(math.sqrt(prime) % 1 * _DRAW_RANGE) | 1
    return (cast(n, BigInteger) + 1) * step % _DRAW_RANGE * choices // _DRAW_RANGE


def chance(n: Sql, prime: int, share: float) -> Sql:
    """Return a condition that is true for this share of consecutive numbers."""
    return draw(n, prime, _DRAW_RANGE) < round(share * _DRAW_RANGE)


def base62(n: Sql, width: int) -> Sql:
    """Return a number as ``width`` digits that sort in numeric order."""
    digits = [
        func.substr(_ID_DIGITS, cast(n // literal(62**power, BigInteger) % 62 + 1, Integer), 1, type_=String)
        for power in reversed(range(width))
    ]
    return sum(digits[1:], digits[0])


def job_id_prefix(at: datetime) -> str:
    """Return the start of a job id from just before ``at``. Five `base62` digits complete it."""
    snowflake = (int(at.timestamp() * 1_000) - ids.EPOCH_MS) << 22
    return ids.encode("JOB", snowflake - 62**5)[:-5]


def timestamp(time: datetime) -> Sql:
    """Return a time as an SQL constant."""
    return literal(time, UtcDateTime)


def next_id(tx: Connection, table: Table) -> int:
    """Return the id after the highest one in a table."""
    return int(tx.scalar(select(func.max(table.c.id))) or 0) + 1


@contextlib.contextmanager
def bulk_load(tx: Connection, *, rebuild_indexes: bool) -> Iterator[None]:
    """Speed up the inserts in the block, which may assign their own ids. Then update PostgreSQL's statistics."""
    is_postgres = tx.dialect.name == "postgresql"
    if is_postgres:
        tx.execute(text("SET LOCAL jit = off; SET LOCAL work_mem = '256MB'"))
        tx.execute(text("SET LOCAL idle_in_transaction_session_timeout = 0"))
        if tx.scalar(text("SHOW is_superuser")) == "on":
            tx.execute(text("SET LOCAL session_replication_role = replica"))  # skips foreign key checks
    indexes = tx.execute(text(_SELECT_INDEXES[tx.dialect.name])).all() if rebuild_indexes else []
    for name, _ in indexes:
        tx.exec_driver_sql(f"DROP INDEX {name}")
    yield
    for _, definition in indexes:
        tx.exec_driver_sql(definition)
    if is_postgres:
        for table in metadata.sorted_tables:
            if table.autoincrement_column is not None:
                sequence = func.pg_get_serial_sequence(table.name, "id")
                tx.execute(select(func.setval(sequence, next_id(tx, table), False)))
        tx.execute(text("ANALYZE"))


# The indexes that no constraint depends on.
_SELECT_INDEXES = {
    "sqlite": "SELECT name, sql FROM sqlite_master WHERE type = 'index' AND sql IS NOT NULL ORDER BY rowid",
    "postgresql": "SELECT indexname, indexdef FROM pg_indexes WHERE schemaname = current_schema() "
    "AND indexname NOT IN (SELECT conname FROM pg_constraint)",
}
