"""Stream the game's tables from one database into another, SQLite or PostgreSQL, in bounded memory."""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from typing import TypeAlias

import psycopg
from psycopg import sql
from sqlalchemy import Connection, DateTime, MetaData, TableClause, column, func, inspect, select, table
from sqlalchemy.schema import AddConstraint, DropConstraint

from codemojex.store.backups import tables
from codemojex.store.backups.access import raw_connection, translate_driver_errors
from codemojex.store.backups.errors import BadBackup
from codemojex.store.schema import AnyRow, UtcDateTime
from codemojex.store.urls import display_url

Progress: TypeAlias = Callable[[str, int, int], None]
"""Receives the current step, the rows copied so far, and the total."""

BATCH_ROWS = 2_000


def no_progress(step: str, done: int, total: int) -> None:
    """Discard a progress report."""


def transfer(
    source: Connection, target: Connection, target_revision: str, progress: Progress = no_progress
) -> dict[str, int]:
    """Create ``target_revision``'s schema in ``target``, fill it from ``source``, and return the row counts by table.

    Raises:
        StoreError: the copy would be incomplete. The caller must roll ``target`` back.
    """
    tables.create_all(target, target_revision)
    names = [
        name
        for name in tables.existing_names(target)
        if name not in (tables.VERSION_TABLE, tables.HEARTBEATS_TABLE)
    ]
    expected_columns = tables.columns(target)
    with translate_driver_errors(source.engine.url):
        if mismatched_columns := tables.columns(source) ^ expected_columns:
            raise BadBackup(
                f"Cannot copy {display_url(source.engine.url)}: column {min(mismatched_columns)} "
                f"does not match schema {target_revision}."
            )
        counts = {name: tables.count_rows(source, name) for name in names}

    copied_rows, total = 0, sum(counts.values())
    with _bulk_load(target, names):
        for name in filter(counts.get, names):
            table_clause = _reflect_table(target, name)
            with closing(_read_batches(source, table_clause)) as batches:
                for batch in batches:
                    _insert(target, table_clause, batch)
                    copied_rows += len(batch)
                    progress(f"Copying {name}", copied_rows, total)
            _advance_sequence(target, table_clause)
        progress("Checking references", copied_rows, total)

    for name, count in counts.items():
        if (target_count := tables.count_rows(target, name)) != count:
            raise BadBackup(
                f"The copy was rolled back: table {name} has {target_count:,} rows instead of {count:,}."
            )
    return counts


def _reflect_table(tx: Connection, name: str) -> TableClause:
    """Reflect a table with portable column types. `schema` cannot be used: it has only the latest revision."""
    types = {
        column_info["name"]: column_info["type"].as_generic() for column_info in inspect(tx).get_columns(name)
    }
    return table(
        name,
        *(
            column(key, UtcDateTime if isinstance(column_type, DateTime) else column_type)
            for key, column_type in types.items()
        ),
    )


def _read_batches(source: Connection, table_clause: TableClause) -> Generator[Sequence[AnyRow]]:
    query = select(table_clause).execution_options(yield_per=BATCH_ROWS)
    try:
        with translate_driver_errors(source.engine.url), source.execute(query) as rows:
            yield from rows.partitions()
    except (TypeError, ValueError) as error:  # SQLite does not enforce column types
        raise _invalid_value_error(table_clause, error) from None


def _insert(target: Connection, table_clause: TableClause, rows: Iterable[AnyRow]) -> None:
    keys = table_clause.c.keys()
    if target.dialect.name == "sqlite":
        target.execute(table_clause.insert(), [dict(zip(keys, row, strict=True)) for row in rows])
        return
    statement = sql.SQL("COPY {} ({}) FROM STDIN").format(
        sql.Identifier(table_clause.name), tables.quote_identifiers(keys)
    )
    try:
        with raw_connection(target).cursor() as cursor, cursor.copy(statement) as copy:
            for row in rows:
                copy.write_row(tuple(row))
    except psycopg.DataError as error:
        raise _invalid_value_error(table_clause, error) from None


def _invalid_value_error(table_clause: TableClause, error: Exception) -> BadBackup:
    # Keep only the first line, because later ones quote the row, which may hold an open game's secret.
    reason = str(error).partition("\n")[0]
    return BadBackup(
        f"Table {table_clause.name} has a value that cannot be copied ({reason}); correct it and retry."
    )


@contextmanager
def _bulk_load(target: Connection, names: list[str]) -> Iterator[None]:
    """On PostgreSQL, check foreign keys once after loading rather than for each row, and gather statistics."""
    if target.dialect.name == "sqlite":
        yield
        return
    reflected_metadata = MetaData()
    reflected_metadata.reflect(target, only=names)
    keys = [
        key
        for reflected_table in reflected_metadata.tables.values()
        for key in reflected_table.foreign_key_constraints
    ]
    for key in keys:
        target.execute(DropConstraint(key))
    yield
    tables.analyze(target)
    for key in keys:
        target.execute(AddConstraint(key))


def _advance_sequence(target: Connection, table_clause: TableClause) -> None:
    """Advance the PostgreSQL id sequence past the copied rows. SQLite does this automatically."""
    if target.dialect.name == "sqlite" or "id" not in table_clause.c:
        return
    if sequence := target.scalar(select(func.pg_get_serial_sequence(table_clause.name, "id"))):
        target.execute(select(func.setval(sequence, func.greatest(func.max(table_clause.c.id), 1))))
