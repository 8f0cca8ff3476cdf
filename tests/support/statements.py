"""Inspect a store: the rows that it holds, and the statements that it executes."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from sqlalchemy import Table as SqlTable
from sqlalchemy import event, select

from codemojex.store.engine import Store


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


async def rows(store: Store, table: SqlTable, **where: Any) -> list[Any]:
    """Return the rows of a table that match ``where``, in primary key order."""
    query = select(table).order_by(*table.primary_key.columns)
    for name, value in where.items():
        query = query.where(table.c[name] == value)

    def read(tx):
        return list(tx.execute(query))

    return await store.read(read)
