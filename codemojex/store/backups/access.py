"""Open the synchronous database transactions in which a whole backup, restore or copy runs.

Unlike a `Store`, they have no time limits and are never retried. They leave no session state behind, so they are safe
behind a connection pooler.
"""

from __future__ import annotations

import os
import sqlite3
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import psycopg
from sqlalchemy import URL, Connection, NullPool, create_engine
from sqlalchemy.exc import DBAPIError

from codemojex.store import postgres, revision
from codemojex.store.backups.errors import BadBackup, InUse, Unwritable
from codemojex.store.driver_errors import Fault, classify_error, describe_outage, driver_message
from codemojex.store.errors import StoreDown
from codemojex.store.postgres_hosts import create_blocking_engine
from codemojex.store.urls import database_url, display_url

# How long to wait for a disconnecting client to release the database.
DISCONNECT_TIMEOUT_S = 2.0

_DISABLE_TIMEOUTS_SQL = """
SET LOCAL statement_timeout = 0;
SET LOCAL idle_in_transaction_session_timeout = 0;
SET LOCAL lock_timeout = '30s'
"""
# A hosting provider keeps idle connections of its own, as a superuser or as a role that cannot change the game's
# tables. They do not count. Without pg_monitor, a role sees the application_name of other roles' connections, but not
# their backend_type or state.
_COUNT_OTHER_CLIENTS_SQL = """
SELECT count(*) FROM pg_stat_activity LEFT JOIN pg_roles ON pg_roles.oid = usesysid
WHERE datname = current_database() AND pid <> pg_backend_pid() AND (
  application_name ~ '^codemojex($| )'
  OR backend_type = 'client backend' AND (
    usename = session_user OR state <> 'idle' OR application_name = current_setting('application_name')
    OR NOT rolsuper AND has_table_privilege(usesysid, to_regclass('players'), 'INSERT')))
"""


def sqlite_path(url: URL) -> Path | None:
    """Return the absolute path of a SQLite database, or None for PostgreSQL."""
    return Path(os.path.realpath(url.database or "")) if url.get_backend_name() == "sqlite" else None


def sqlite_url(path: Path) -> URL:
    """Return the URL of a SQLite file, whatever characters its name has."""
    return URL.create("sqlite", database=str(path))


def require_folder(file: Path) -> None:
    """Raise `BadBackup` unless ``file`` can be a regular file in an existing folder."""
    if not file.parent.is_dir():
        raise BadBackup(f"The folder {file.parent.absolute()} does not exist.")
    if file.exists() and not file.is_file():
        raise BadBackup(f"{file} must be a file, not a folder or device.")


def make_folder(file: Path) -> None:
    """Create the folder of ``file`` for this user only, then call `require_folder`.

    Missing parents are not created, because they suggest a typo or a disk that is not mounted.
    """
    try:
        file.parent.mkdir(mode=0o700, exist_ok=True)
    except OSError as error:
        raise Unwritable(
            f"Cannot create the folder {file.parent.absolute()}: {error.strerror}. "
            "Create it, and let this user write to it."
        ) from None
    require_folder(file)


@contextmanager
def translate_driver_errors(url: URL) -> Iterator[None]:
    """Turn driver errors into a `StoreError` that names ``url``."""
    try:
        yield
    except (DBAPIError, psycopg.Error, sqlite3.Error) as caught:
        error = caught if isinstance(caught, DBAPIError) else DBAPIError(None, None, caught)
        if classify_error(error) in (Fault.STATEMENT, Fault.OPTION):
            raise BadBackup(
                f"The database at {display_url(url)} reported an error: {driver_message(error)}."
            ) from None
        raise StoreDown(describe_outage(error, url)) from None


@contextmanager
def transaction(url: URL, *, exclusive: bool = False) -> Iterator[Connection]:
    """Yield a transaction with a consistent snapshot. It includes DDL, and commits unless the block raises.

    Args:
        exclusive: raise `InUse` if a SQLite file is open elsewhere, and keep other processes out of it.
            For PostgreSQL, see `require_no_clients`.
    """
    options: dict[str, Any] = {"isolation_level": None, "timeout": DISCONNECT_TIMEOUT_S}
    if not sqlite_path(url):
        options = {name: value for name, value in postgres.CONNECT_OPTIONS.items() if name not in url.query}
        options["prepare_threshold"] = None
        # A server that is busy writing may stop reading for longer than this timeout.
        options.pop("tcp_user_timeout", None)
    create = create_engine if sqlite_path(url) else create_blocking_engine
    engine = create(url, poolclass=NullPool, connect_args=options, hide_parameters=True)
    with translate_driver_errors(url), engine.begin() as tx:
        if tx.dialect.name == "postgresql":
            tx.exec_driver_sql("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
            tx.exec_driver_sql(_DISABLE_TIMEOUTS_SQL)
        elif exclusive:
            lock_file(raw_connection(tx), url)
        else:
            tx.exec_driver_sql("BEGIN")
        yield tx


def raw_connection(tx: Connection) -> Any:
    """Return the sqlite3 or psycopg connection that underlies ``tx``."""
    return tx.connection.driver_connection


def lock_file(connection: sqlite3.Connection, url: URL) -> None:
    """Begin a transaction and lock the file until the connection closes. Raises `InUse` if it is open elsewhere."""
    try:
        connection.execute("PRAGMA locking_mode = EXCLUSIVE")
        connection.execute("BEGIN EXCLUSIVE")
    except sqlite3.OperationalError as error:
        if error.sqlite_errorname.startswith("SQLITE_BUSY"):
            raise InUse(url, "another process has it open") from None
        raise


def is_pooled(tx: Connection) -> bool:
    """Return whether a pooler is in front of PostgreSQL. Poolers give their clients a made-up process ID."""
    return bool(tx.exec_driver_sql("SELECT pg_backend_pid()").scalar() != raw_connection(tx).info.backend_pid)


def require_no_clients(tx: Connection) -> None:
    """Raise `InUse` if a PostgreSQL database has other clients.

    This does nothing on SQLite, where an exclusive transaction already keeps other clients out.
    """
    if tx.dialect.name != "postgresql":
        return
    deadline = time.monotonic() + DISCONNECT_TIMEOUT_S
    while other_client_count := tx.exec_driver_sql(_COUNT_OTHER_CLIENTS_SQL).scalar_one():
        if time.monotonic() >= deadline:
            hint = "; restart the pooler to close its idle ones" if is_pooled(tx) else ""
            raise InUse(tx.engine.url, f"other connections: {other_client_count}{hint}")
        time.sleep(0.05)
        tx.exec_driver_sql("SELECT pg_stat_clear_snapshot()")


def require_unused(url: str) -> None:
    """Raise a `StoreError` if another process is connected to the database, or if it is unavailable."""
    target = database_url(url)
    if not revision.is_missing(target):
        with transaction(target, exclusive=True) as tx:
            require_no_clients(tx)
