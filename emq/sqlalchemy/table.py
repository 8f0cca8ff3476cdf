"""Defines the outbox table, and queries it with SQLAlchemy Core."""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Iterator, Sequence
from itertools import starmap
from typing import Any

import sqlalchemy as sa

from ..errors import OutboxError
from ..outbox.rows import HEAD_COLUMNS, JOB_COLUMNS, KEPT, LARGE_BYTES, Row
from ..outbox.store import RELAY_SETTINGS_SQL, Backlog, Key, exact_matches, is_missing_table
from .engines import can_copy_pool, display


def define_table(name: str, metadata: sa.MetaData) -> sa.Table:
    """Add the table to an application's metadata."""
    if (known := metadata.tables.get(f"{metadata.schema}.{name}" if metadata.schema else name)) is not None:
        # The table is already defined, as happens when an app factory runs more than once.
        return known
    table = sa.Table(
        name,
        metadata,
        sa.Column("id", sa.BigInteger().with_variant(sa.Integer(), "sqlite"), primary_key=True),
        sa.Column("job_id", sa.String(14), nullable=False),
        sa.Column("queue", sa.String(128), nullable=False),
        sa.Column("payload", sa.Text(), nullable=False),
        sa.Column("options", sa.Text(), nullable=False),
        sa.Column("size", sa.Integer(), nullable=False),
        sa.Column("created_ms", sa.BigInteger(), nullable=False),
        sa.Column("due_ms", sa.BigInteger(), nullable=False),
        sa.Column("sent_ms", sa.BigInteger()),
        sa.Column("error", sa.Text()),
        sa.Index(f"{name}_job", "job_id"),
        sa.Index(f"{name}_due", "due_ms", "id"),
        # Without this option, SQLite reuses the ids of deleted rows. A worker that has just sent a row, which another
        # worker has meanwhile deleted, could then mark a new row with the same id as sent.
        sqlite_autoincrement=True,
    )
    # Python 3.11 creates an object's `__dict__` when it is first read, and can corrupt it if two threads do that at
    # once. SQLAlchemy reads a type's `__dict__` when it compiles a statement, which the relay's thread and the
    # application's can do at the same time. So create each one here, before any thread shares the table.
    for column in table.columns:
        vars(column.type)
    return table


class CoreTable:
    """Implements `emq.outbox.store.Table`.

    For an async engine, pass its ``sync_engine``, and call the methods from inside SQLAlchemy's greenlet.

    Args:
        connection: an open connection to use. By default, the table connects at first use.
    """

    def __init__(
        self,
        table: sa.Table,
        engine: sa.Engine,
        *,
        own_connection: bool = False,
        connection: sa.Connection | None = None,
    ) -> None:
        self._table = table
        self._engine = engine
        # The relay's own connection comes from a copy of the engine's pool, which keeps the pool's arguments and event
        # listeners.
        self._own_pool = engine.pool.recreate() if own_connection and can_copy_pool(engine) else None
        self._connection = connection
        self._select_heads = sa.select(*table.c[HEAD_COLUMNS])

    def take(self, now_ms: int, limit: int, *, since_ms: int | None = None) -> list[Row]:
        due = (
            self._select_due if since_ms is None else self._select_due.where(self._table.c.due_ms >= since_ms)
        )
        return self._rows(due, now_ms=now_ms, limit=limit)

    def lock(self, ids: Sequence[int]) -> list[int]:
        if self._engine.name == "sqlite":
            return list(ids)
        free = sa.select(self._table.c.id).where(self._among("id", ids)).with_for_update(skip_locked=True)
        return list(self._execute(free).scalars().all())

    def end_reading(self) -> None:
        if self._connection is not None and self._engine.name == "sqlite":
            self._connection.rollback()

    def first(self, column: Key, value: object) -> Row | None:
        c = self._table.c
        found = self._rows(sa.select(*c[Row._fields]).where(c[column] == value).order_by(c.id))
        return next(iter(exact_matches(found, column, [value])), None)

    def heads(self, column: Key, values: Sequence[Any]) -> list[Row]:
        return exact_matches(
            self._rows(self._select_heads.where(self._among(column, values))), column, values
        )

    def page(self, after_id: int, limit: int) -> list[Row]:
        id = self._table.c.id
        return self._rows(self._select_heads.where(id > after_id).order_by(id).limit(limit))

    def ends_of_queues(self, sent_before_ms: int) -> list[int]:
        c = self._table.c
        ends = sa.select(sa.func.min(c.id), sa.func.max(c.id)).where(
            c.error == KEPT, c.sent_ms < sent_before_ms
        )
        return [id for pair in self._execute(ends.group_by(c.queue)).all() for id in pair]

    def update(self, ids: Sequence[int], *, if_kept: bool = False, **values: object) -> int:
        c, update = self._table.c, sa.update(self._table).where(self._among("id", ids)).values(values)
        if if_kept:
            update = update.where(c.error == KEPT, c.sent_ms.is_not(None))
        return self._execute(update).rowcount

    def delete(self, ids: Sequence[int]) -> None:
        self._execute(sa.delete(self._table).where(self._among("id", ids)))

    def backlog(self, due_by_ms: int) -> Backlog:
        c = self._table.c
        totals = sa.select(
            sa.func.count(), sa.func.min(c.created_ms), sa.func.count(sa.func.nullif(c.error, KEPT))
        )
        return Backlog._make(self._execute(totals.where(c.sent_ms.is_(None), c.due_ms <= due_by_ms)).one())

    def commit(self) -> None:
        if self._connection is not None:
            self._connection.commit()

    def close(self) -> None:
        connection, self._connection = self._connection, None
        if connection is not None:
            connection.close()

    def disconnect(self) -> None:
        if self._own_pool is not None and self._connection is not None:
            # Discard the connection without a rollback, which would hang if the database has stopped answering.
            self._connection.invalidate()
        self.close()
        if self._own_pool is not None:
            self._own_pool.dispose()

    @functools.cached_property
    def _select_due(self) -> sa.Select[Any]:
        c, limit = self._table.c, sa.bindparam("limit", type_=sa.Integer, literal_execute=True)
        job = [sa.case((c.size <= LARGE_BYTES, column)) for column in c[JOB_COLUMNS]]
        due = self._select_heads.add_columns(*job).where(c.due_ms <= sa.bindparam("now_ms"))
        return due.order_by(c.due_ms, c.id).limit(limit).with_for_update(skip_locked=True)

    def _among(self, column: Key, values: Sequence[Any]) -> sa.ColumnElement[bool]:
        # In most batches the ids are consecutive, and a BETWEEN condition can then replace the IN list.
        if column == "id" and max(values) - min(values) < len(set(values)):
            return self._table.c.id.between(min(values), max(values))
        # The values are written into the statement, because drivers take several times longer to bind a thousand
        # parameters.
        return self._table.c[column].in_(sa.bindparam("values", values, expanding=True, literal_execute=True))

    def _rows(self, statement: sa.Executable, **parameters: object) -> list[Row]:
        return list(starmap(Row, self._execute(statement, **parameters).all()))

    def _execute(self, statement: sa.Executable, **parameters: object) -> sa.CursorResult[Any]:
        with explaining(self._table, self._engine):
            return (self._connection or self._connect()).execute(statement, parameters)

    def _connect(self) -> sa.Connection:
        if self._own_pool is None:
            self._connection = self._engine.connect()
            return self._connection
        self._connection = sa.Connection(self._engine, self._own_pool.connect())
        if self._engine.name == "postgresql":
            # At a stricter isolation level, the relay's reads would make the application's serializable transactions
            # fail.
            self._connection.execution_options(isolation_level="READ COMMITTED")
            self._connection.exec_driver_sql(RELAY_SETTINGS_SQL)
        return self._connection


@contextlib.contextmanager
def explaining(table: sa.Table, engine: sa.Engine) -> Iterator[None]:
    """Replace the database's error about a missing table with one that says how to create the table."""
    try:
        yield
    except sa.exc.StatementError as error:
        error.hide_parameters = True  # they include the jobs' arguments
        if not (isinstance(error, sa.exc.DBAPIError) and is_missing_table(error.orig)):
            raise
        raise OutboxError(
            f"the table {table.fullname} does not exist in {display(engine)}. If that is the right database, create "
            "the table with an Alembic migration or metadata.create_all(engine), after importing the app's module"
        ) from error.orig
