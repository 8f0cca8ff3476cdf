"""Temporary databases for the benchmarks. `CODEMOJEX_TEST_POSTGRES` selects the PostgreSQL server."""

from __future__ import annotations

import contextlib
import os
import tempfile
import uuid
from collections.abc import Iterator
from pathlib import Path

import psycopg
from psycopg import sql

from codemojex.store import revision

SQLITE, POSTGRES = "SQLite", "PostgreSQL"


@contextlib.contextmanager
def empty_database(kind: str) -> Iterator[str]:
    """Yield the URL of a new database without tables, and delete the database afterwards."""
    if kind == SQLITE:
        with tempfile.TemporaryDirectory(prefix="cmx-bench-") as folder:
            yield f"sqlite:///{Path(folder, 'game.sqlite3')}"
        return
    name = f"codemojex_bench_{uuid.uuid4().hex}"
    with _connect() as connection:
        connection.execute(sql.SQL("CREATE DATABASE {}").format(sql.Identifier(name)))
        try:
            yield f"{_server_url().rpartition('/')[0]}/{name}"
        finally:
            connection.execute(sql.SQL("DROP DATABASE {} WITH (FORCE)").format(sql.Identifier(name)))


def available_kinds() -> tuple[str, ...]:
    """Return the kinds of database that are available. PostgreSQL needs a running server."""
    try:
        _connect().close()
    except psycopg.OperationalError:
        print("Skipping PostgreSQL: set CODEMOJEX_TEST_POSTGRES to a running server.", flush=True)
        return (SQLITE,)
    return (SQLITE, POSTGRES)


@contextlib.contextmanager
def databases() -> Iterator[dict[str, str]]:
    """Create one database of each available kind with the current schema, and yield their URLs by kind."""
    with contextlib.ExitStack() as stack:
        urls = {kind: stack.enter_context(empty_database(kind)) for kind in available_kinds()}
        for url in urls.values():
            revision.upgrade(url)
        yield urls


def _server_url() -> str:
    return os.environ.get("CODEMOJEX_TEST_POSTGRES", "postgresql://postgres@127.0.0.1:5432/postgres")


def _connect() -> psycopg.Connection:
    return psycopg.connect(_server_url(), autocommit=True, connect_timeout=3)
