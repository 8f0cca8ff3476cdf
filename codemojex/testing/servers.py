"""Create the queue server and the databases that are shared by the tests in one process."""

from __future__ import annotations

import contextlib
import functools
import shutil
import uuid
from collections.abc import Iterator
from pathlib import Path

import psycopg
from psycopg import sql
from sqlalchemy import URL, make_url

from codemojex.store import revision
from codemojex.store.schema import metadata
from codemojex.testing.queues import contents, paused

# `contents` and `paused` are defined in `codemojex.testing.queues` and re-exported here.
__all__ = [
    "SQLITE",
    "Databases",
    "conninfo",
    "contents",
    "empty",
    "paused",
    "postgres_database",
    "queue_server",
]

SQLITE = "sqlite"


class Databases:
    """Provides each test with an empty database that has the current schema.

    Args:
        server: ``sqlite``, or the URL of a PostgreSQL server whose user may create databases.
        folder: where SQLite files go.
    """

    def __init__(self, server: str, folder: Path) -> None:
        self._server = None if server == SQLITE else make_url(server)
        self._folder = folder
        self._stack = contextlib.ExitStack()
        self._prepared_database: str | None = None

    @contextlib.contextmanager
    def fresh(self) -> Iterator[str]:
        """Yield the DATABASE_URL of an empty database for one test."""
        if self._server is None:
            path = self._folder / f"{uuid.uuid4().hex}.sqlite3"
            shutil.copy(self._template(), path)
            try:
                yield f"sqlite:///{path}"
            finally:
                for file in self._folder.glob(f"{path.name}*"):
                    file.unlink()
        else:
            # Reuse one database: creating one takes half a second, while emptying it is much faster.
            self._prepared_database = self._prepared_database or self._create(self._server)
            try:
                yield self._prepared_database
            finally:
                empty(self._prepared_database)

    def close(self) -> None:
        """Drop the databases created on a PostgreSQL server."""
        self._stack.close()

    def _template(self) -> str:
        if self._prepared_database is None:
            self._prepared_database = str(self._folder / "template")
            revision.upgrade(f"sqlite:///{self._prepared_database}")
        return self._prepared_database

    def _create(self, server: URL) -> str:
        url = self._stack.enter_context(postgres_database(server))
        revision.upgrade(url)
        return url


@contextlib.contextmanager
def postgres_database(server: URL, template: str = "template0") -> Iterator[str]:
    """Create a uniquely named database, and drop it afterwards even if clients are still connected.

    Args:
        server: the server's URL. Its user must be allowed to create databases.
        template: the database to copy, which must have no connections.

    Yields:
        its DATABASE_URL.
    """
    name = f"codemojex_test_{uuid.uuid4().hex}"
    create_statement = sql.SQL("CREATE DATABASE {} TEMPLATE {}").format(
        sql.Identifier(name), sql.Identifier(template)
    )
    drop_statement = sql.SQL("DROP DATABASE IF EXISTS {} WITH (FORCE)").format(sql.Identifier(name))
    with psycopg.connect(conninfo(server), autocommit=True) as connection:
        connection.execute(create_statement)
        try:
            # These tests never crash the server, so commits can safely skip waiting for the disk.
            no_fsync_options = {"options": "-csynchronous_commit=off"}
            url = server.set(drivername="postgresql+psycopg", database=name).update_query_dict(
                no_fsync_options
            )
            yield url.render_as_string(hide_password=False)
        finally:
            connection.execute(drop_statement)


def empty(database: str) -> None:
    """Disconnect any remaining clients of a PostgreSQL database and delete all its rows."""
    with psycopg.connect(conninfo(make_url(database)), autocommit=True) as connection:
        _empty_through(connection)


def _empty_through(connection: psycopg.Connection) -> None:
    connection.execute(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
        "WHERE datname = current_database() AND pid <> pg_backend_pid()"
    )
    connection.execute(_delete_all_rows())


@functools.cache
def _delete_all_rows() -> sql.Composed:
    """Return one command that empties every table, starting with those that refer to others."""
    names = (sql.Identifier(table.name) for table in reversed(metadata.sorted_tables))
    return sql.SQL("; ").join(sql.SQL("DELETE FROM {}").format(name) for name in names)


def queue_server() -> contextlib.AbstractContextManager[str]:
    """Start a temporary queue server for a ``with`` block, which receives its URL."""
    from emq import testing  # imported late because it needs pytest, unlike the rest of this module

    return testing.queue_server()


def conninfo(server: URL) -> str:
    """Return the psycopg connection string for a server or a database."""
    return server.set(drivername="postgresql").render_as_string(hide_password=False)
