"""Inspect and drop the game's tables, at any schema revision. Other applications' tables are ignored."""

from __future__ import annotations

from collections.abc import Iterable
from functools import cache

import psycopg
from psycopg import sql
from sqlalchemy import Connection, MetaData, NullPool, Table, create_engine, func, inspect, select, table

from codemojex.store import revision, version_table
from codemojex.store.backups.access import raw_connection, require_no_clients
from codemojex.store.backups.errors import BadBackup, NotEmpty
from codemojex.store.schema import deployment, metadata
from codemojex.store.urls import display_url

VERSION_TABLE = version_table.TABLE_NAME
# Heartbeats are never copied or restored, because their processes would be reported as dead.
HEARTBEATS_TABLE = "heartbeats"
# These tables get rows as soon as the bot starts, so they are ignored when checking whether a database is empty.
BOOKKEEPING_TABLES = {VERSION_TABLE, HEARTBEATS_TABLE, deployment.name}


def existing_names(tx: Connection) -> list[str]:
    """Return the names of the game's tables that exist, including the one that holds the revision."""
    return sorted({*metadata.tables, VERSION_TABLE}.intersection(inspect(tx).get_table_names()))


def count_rows(tx: Connection, name: str) -> int:
    """Return the number of rows in a table."""
    return tx.execute(select(func.count()).select_from(table(name))).scalar_one()


def require_empty(tx: Connection) -> None:
    """Raise a `StoreError` if the game's tables hold data. Those that `codemojex init` has just created hold none."""
    names, current_revision = set(existing_names(tx)), version_table.read_revision(tx)
    if current_revision is not None:
        revision.require_known(tx.engine.url, current_revision)
    # If there are tables but no schema revision, the tables belong to another application.
    if (names and current_revision is None) or any(
        count_rows(tx, name) for name in names - BOOKKEEPING_TABLES
    ):
        raise NotEmpty(tx.engine.url)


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
