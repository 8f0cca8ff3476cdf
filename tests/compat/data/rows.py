"""Check that every row and value of an old database or export is still present in a new one."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Collection
from datetime import UTC, datetime
from typing import Any

from sqlalchemy import MetaData, NullPool, create_engine

from codemojex.store.indexes import skip_expression_indexes

Row = dict[str, Any]
Tables = dict[str, list[Row]]


def read_tables(database_url: str) -> Tables:
    """Return all data in a database of any revision."""
    with create_engine(database_url, poolclass=NullPool).connect() as connection:
        found = MetaData()
        with skip_expression_indexes():
            found.reflect(connection, only=lambda name, _: name != "alembic_version")
        return {
            name: [dict(row) for row in connection.execute(table.select()).mappings()]
            for name, table in found.tables.items()
        }


def losses(old: Tables, new: Tables, *, ignore: Collection[str] = ()) -> Tables:
    """Return the rows of ``old`` that are missing from ``new`` or differ there.

    Added tables, columns and rows are not losses.

    Args:
        ignore: tables, and columns as ``table.column``, that may change.
    """
    lost = {}
    for table, rows in old.items():
        if rows and table not in ignore:
            columns = [name for name in rows[0] if f"{table}.{name}" not in ignore]
            if missing := _count(rows, columns) - _count(new.get(table, []), columns):
                lost[table] = [dict(row) for row in missing.elements()]
    return lost


def as_text(row: Row) -> str:
    """Return a row as JSON that does not depend on the database session's time zone."""
    return json.dumps(row, ensure_ascii=False, sort_keys=True, default=_time_as_text)


def _time_as_text(time: datetime) -> str:
    return (time.astimezone(UTC) if time.tzinfo else time).isoformat()


def _count(rows: list[Row], columns: list[str]) -> Counter[tuple[tuple[str, Any], ...]]:
    return Counter(tuple((name, row[name]) for name in columns if name in row) for row in rows)
