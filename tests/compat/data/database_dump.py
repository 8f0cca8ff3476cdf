"""Dump a database and load it again, without any of the game's code: SQLite as its file, PostgreSQL as SQL."""

from __future__ import annotations

import re
import sqlite3
import subprocess
from contextlib import closing
from pathlib import Path

import psycopg
from sqlalchemy import make_url

from codemojex.testing.servers import conninfo

# Lines that only psql, or only a server as new as pg_dump, understands.
_NOT_PORTABLE = re.compile(rb"^(\\(un)?restrict \w+|SET \w+_timeout = 0;)\n", re.MULTILINE)
_SELECT_TABLES = "SELECT sql FROM sqlite_master WHERE type = 'table' AND name != 'alembic_version'"


def dump(database_url: str) -> bytes:
    """Return the schema and rows of a database that is not in use."""
    url = make_url(database_url)
    if url.get_backend_name() == "sqlite":
        with closing(sqlite3.connect(str(url.database))) as connection:
            connection.execute("PRAGMA wal_checkpoint(TRUNCATE)")
        return Path(str(url.database)).read_bytes()
    options = ["--no-owner", "--no-privileges", "--encoding=UTF8", "--rows-per-insert=1000"]
    return _NOT_PORTABLE.sub(b"", subprocess.check_output(["pg_dump", *options, conninfo(url)], timeout=60))


def sqlite_schema(database_url: str) -> set[tuple[str]]:
    """Return the statements that create the game's tables."""
    with closing(sqlite3.connect(str(make_url(database_url).database))) as connection:
        return set(connection.execute(_SELECT_TABLES))


def load(dumped: bytes, database_url: str) -> None:
    """Load a dump into an empty database of the same kind."""
    url = make_url(database_url)
    if url.get_backend_name() == "sqlite":
        Path(str(url.database)).write_bytes(dumped)
    else:
        with psycopg.connect(conninfo(url), client_encoding="UTF8") as connection:
            connection.execute(dumped)
