"""Check that every row and value of an old database or export is still present in a new one."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Collection
from datetime import UTC, datetime
from typing import Any

from sqlalchemy import NullPool, column, create_engine, inspect, table

Row = dict[str, Any]
Tables = dict[str, list[Row]]


def read_tables(database_url: str) -> Tables:
    """Return all data in a database of any revision."""
    with create_engine(database_url, poolclass=NullPool).connect() as connection:
        tables = {}
        # Reflecting whole tables, with their indexes and constraints, would take longer than reading the rows.
        for (_, name), columns in inspect(connection).get_multi_columns().items():
            query = table(name, *(column(each["name"], each["type"]) for each in columns)).select()
            tables[name] = [dict(row) for row in connection.execute(query).mappings()]
        tables.pop("alembic_version", None)
        return tables


def losses(old: Tables, new: Tables, *, ignore: Collection[str] = ()) -> Tables:
    """Return the rows of ``old`` that are missing from ``new`` or differ there.

    Added tables, columns and rows are not losses.

    Args:
        ignore: tables, and columns as ``table.column``, that may change.
    """
    lost = {}
    for table_name, rows in old.items():
        if rows and table_name not in ignore:
            columns = [name for name in rows[0] if f"{table_name}.{name}" not in ignore]
            if missing := _count(rows, columns) - _count(new.get(table_name, []), columns):
                lost[table_name] = [dict(row) for row in missing.elements()]
    return lost


def as_text(row: Row) -> str:
    """Return a row as JSON that does not depend on the database session's time zone."""
    return json.dumps(row, ensure_ascii=False, sort_keys=True, default=_time_as_text)


def _time_as_text(time: datetime) -> str:
    return (time.astimezone(UTC) if time.tzinfo else time).isoformat()


def _count(rows: list[Row], columns: list[str]) -> Counter[tuple[tuple[str, Any], ...]]:
    return Counter(tuple((name, row[name]) for name in columns if name in row) for row in rows)


RESTORED_AT = "deployment.written_at"
"""The column in which a restore records the present time."""


def gains_of_restore(before: Tables, after: Tables) -> Tables:
    """Return the rows that a restore has added, except its records of the bans that were there before."""
    gains = losses(after, before, ignore={RESTORED_AT})
    ban_times = {row["banned_at"] for row in before.get("bans", ())}
    is_record_of_ban = {
        "bans": lambda row: row["banned_at"] in ban_times,
        "monitor_state": lambda row: (
            row["name"].startswith("decision ") and row["value"].startswith("banned ")
        ),
    }
    return {
        table: rows
        for table, rows in gains.items()
        if not (table in is_record_of_ban and all(map(is_record_of_ban[table], rows)))
    }
