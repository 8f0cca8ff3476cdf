"""Inspect and drop the game's tables, at any schema revision. Other applications' tables are ignored."""

from __future__ import annotations

from collections.abc import Iterable
from functools import cache

import psycopg
from psycopg import sql
from sqlalchemy import Connection, MetaData, NullPool, Table, create_engine, func, inspect, select, table

from codemojex.store import revision, version_table
from codemojex.store.backups.access import raw_connection, require_no_clients
from codemojex.store.backups.errors import BadBackup
from codemojex.store.schema import metadata
from codemojex.store.urls import display_url

VERSION_TABLE = version_table.TABLE_NAME
# Heartbeats are never copied or restored, because their processes would be reported as dead.
HEARTBEATS_TABLE = "heartbeats"


def existing_names(tx: Connection) -> list[str]:
    """Return the names of the game's tables that exist, including the one that holds the revision."""
    return sorted({*metadata.tables, VERSION_TABLE}.intersection(inspect(tx).get_table_names()))


def count_rows(tx: Connection, name: str) -> int:
    """Return the number of rows in a table."""
    return tx.execute(select(func.count()).select_from(table(name))).scalar_one()


def columns(tx: Connection) -> set[str]:
    """Return the columns of the game's tables, as ``table.column``."""
    columns_by_table = inspect(tx).get_multi_columns(filter_names=list(metadata.tables))
    return {
        f"{name}.{column_info['name']}"
        for (_, name), table_columns in columns_by_table.items()
        for column_info in table_columns
    }


@cache
def columns_at(target_revision: str) -> frozenset[str]:
    """Return the columns that the schema has at revision ``target_revision``, as ``table.column``."""
    with create_engine("sqlite://", poolclass=NullPool).begin() as tx:
        create_all(tx, target_revision)
        return frozenset(columns(tx))


def quote_identifiers(names: Iterable[str]) -> sql.Composed:
    """Return names as a quoted list for a PostgreSQL statement."""
    return sql.SQL(", ").join(map(sql.Identifier, names))


def analyze(tx: Connection) -> None:
    """Gather PostgreSQL's planner statistics, which newly loaded tables lack."""
    raw_connection(tx).execute(sql.SQL("ANALYZE {}").format(quote_identifiers(existing_names(tx))))


def create_all(tx: Connection, target_revision: str) -> None:
    """Create the empty tables of a revision inside the transaction."""
    revision.create_schema(tx, target_revision)
    # Migration 0017 saves points in this table for 0025. An empty copy would stop 0025 from rebuilding the points.
    tx.exec_driver_sql("DROP TABLE IF EXISTS seasons_before_ratings")


def drop_all(tx: Connection) -> None:
    """Drop the game's tables inside the transaction.

    Raises:
        BadBackup: the database is in use, or other objects depend on the tables.
    """
    names = existing_names(tx)
    if tx.dialect.name == "sqlite":
        for name in names:
            Table(name, MetaData()).drop(tx)
    elif names:
        require_no_clients(tx)
        try:
            raw_connection(tx).execute(sql.SQL("DROP TABLE {}").format(quote_identifiers(names)))
        except psycopg.errors.DependentObjectsStillExist as error:
            example = (error.diag.message_detail or "").partition("\n")[0]
            raise BadBackup(
                f"Other objects in {display_url(tx.engine.url)} depend on the game's tables ({example}); "
                "drop them first."
            ) from None
