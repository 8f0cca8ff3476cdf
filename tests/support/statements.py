"""Inspect a store: the rows that it holds, and the statements that it executes."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from unittest.mock import AsyncMock, patch

from sqlalchemy import Table as SqlTable
from sqlalchemy import event, select
from sqlalchemy.engine.interfaces import ExecuteStyle
from sqlalchemy.util.concurrency import await_

from codemojex.store.engine import Store
from codemojex.store.pipelining import defer
from codemojex.store.postgres_connection import DeadlineConnection
from codemojex.store.schema import metadata


@contextmanager
def sent_by(store: Store) -> Iterator[list[tuple[str, Any]]]:
    """Yield a list that collects each (statement, parameters) executed in the block."""
    sent: list[tuple[str, Any]] = []

    def record(_connection: object, _cursor: object, statement: str, parameters: Any, *_: object) -> None:
        sent.append((statement, parameters))

    engine = store._engine
    event.listen(engine, "before_cursor_execute", record)
    try:
        yield sent
    finally:
        event.remove(engine, "before_cursor_execute", record)


@contextmanager
def round_trips(store: Store) -> Iterator[list[int]]:
    """Yield a list that collects the number of statements in each request to PostgreSQL, apart from COMMIT.

    On SQLite, it collects the requests that the same statements would take on PostgreSQL.
    """
    with (_requests_to_postgres if store.file is None else _simulated_requests)(store) as sizes:
        yield sizes


class _PipeliningSqlite:
    """A SQLite connection whose statements wait for each other, as those of a `DeadlineConnection` do."""

    def __init__(self) -> None:
        self.connection: Any = None
        self.defers_statements = False
        self.sizes: list[int] = []

    def __getattr__(self, name: str) -> Any:
        return getattr(self.connection, name)

    def wrap(self, connection: Any) -> Any:
        self.connection = connection
        return self

    def wait_for_turn(self, *_: object) -> None:
        if self.defers_statements:
            await_(
                defer([AsyncMock])
            )  # a placeholder, since SQLite runs the statement when its call continues
        else:
            self.sizes.append(1)

    async def send_together(self, statements: Any) -> None:
        self.sizes.append(len(statements))


@contextmanager
def _simulated_requests(store: Store) -> Iterator[list[int]]:
    engine, connection = store._engine, _PipeliningSqlite()
    event.listen(engine, "before_cursor_execute", connection.wait_for_turn)
    try:
        with patch.object(engine.dialect, "get_driver_connection", connection.wrap):
            yield connection.sizes
    finally:
        event.remove(engine, "before_cursor_execute", connection.wait_for_turn)


@contextmanager
def _requests_to_postgres(store: Store) -> Iterator[list[int]]:
    send_together, sizes = DeadlineConnection.send_together, []

    def record_single(
        connection: Any, _cursor: object, _sql: str, _values: Any, context: Any, _many: bool
    ) -> None:
        is_executemany = context.execute_style is ExecuteStyle.EXECUTEMANY  # a pipeline cannot include these
        if is_executemany or not connection.connection.driver_connection.defers_statements:
            sizes.append(1)

    async def record_pipeline(connection: DeadlineConnection, statements: Any) -> None:
        sizes.append(len(statements))
        await send_together(connection, statements)

    event.listen(store._engine, "before_cursor_execute", record_single)
    try:
        with patch.object(DeadlineConnection, "send_together", record_pipeline):
            yield sizes
    finally:
        event.remove(store._engine, "before_cursor_execute", record_single)


async def rows(store: Store, table: SqlTable, **where: Any) -> list[Any]:
    """Return the rows of a table that match ``where``, in primary key order."""
    query = select(table).order_by(*table.primary_key.columns)
    for name, value in where.items():
        query = query.where(table.c[name] == value)

    def read(tx):
        return list(tx.execute(query))

    return await store.read(read)


Tables = dict[str, list[dict[str, Any]]]


async def dump_tables(store: Store) -> Tables:
    """Return every row, by table name."""
    return {
        table.name: [row._asdict() for row in await rows(store, table)] for table in metadata.sorted_tables
    }


async def restore_tables(store: Store, tables: Tables) -> None:
    """Replace every row with those from `dump_tables`."""

    def write(tx):
        for table in reversed(metadata.sorted_tables):
            tx.execute(table.delete())
        for table in metadata.sorted_tables:
            if tables[table.name]:
                tx.execute(table.insert(), tables[table.name])

    await store.transact(write)
