"""Backups of the database: made while everything runs, restored while nothing does.

SQLite copies itself; PostgreSQL has programs for it. Either way a backup is one file, there only when it is whole.
"""

from __future__ import annotations

import os
import re
import shutil
import sqlite3
import subprocess
from contextlib import closing
from pathlib import Path

import psycopg
from psycopg import sql
from sqlalchemy import URL

from codemojex.store import revision, sqlite
from codemojex.store.errors import StoreDown, StoreError, database_url, shown
from codemojex.store.schema import metadata

_TABLES = frozenset(metadata.tables) | {"alembic_version"}
_REVISION = re.compile(r"^COPY \S*alembic_version .*\n(\w+)$", re.MULTILINE)
_OTHERS = (
    "SELECT count(*) FROM pg_stat_activity"
    " WHERE datname = current_database() AND pid <> pg_backend_pid() AND backend_type = 'client backend'"
)


class BadBackup(StoreError):
    """A file cannot be written as a backup, or be restored."""


def back_up(url: str, file: Path, *, replace: bool = False) -> None:
    """Write one state of the database to ``file``; nobody waits for it.

    Args:
        replace: when ``file`` is there, put the new backup in its place once it is whole.

    Raises:
        BadBackup: the file is there, or a program is missing.
        StoreError: there is no such database, or it does not answer.
    """
    source = database_url(url)
    if revision.is_missing(source):
        raise BadBackup(f"There is no database at {shown(source)} yet.")
    if file.exists() and not replace:
        raise BadBackup(f"{file} is there already. Name another file, or add --replace.")
    part = file.with_name(f"{file.name}.part")
    part.unlink(missing_ok=True)
    try:
        if source.get_backend_name() == "sqlite":
            sqlite.copy(str(source.database), str(part))
        else:
            tables = [f"--table={name}" for name in sorted(_TABLES)]
            _run(
                source,
                "pg_dump",
                "--format=custom",
                "--no-owner",
                "--no-privileges",
                *tables,
                f"--file={part}",
            )
        os.replace(part, file)
    finally:
        part.unlink(missing_ok=True)


def restore(url: str, file: Path, *, replace: bool = False) -> str:
    """Make the database what it was when ``file`` was written; its revision.

    Args:
        replace: also where there are tables by now, which are lost.

    Raises:
        BadBackup: it is no backup of this kind of database, there are tables, or somebody is connected.
        SchemaAhead: a newer version of the program wrote it.
        StoreError: the database does not answer.
    """
    target = database_url(url)
    if not file.is_file():
        raise BadBackup(f"There is no file {file}.")
    if target.get_backend_name() == "sqlite":
        return _restore_file(target, file, replace)
    return _restore_dump(target, file, replace)


def require_unused(url: str) -> None:
    """Raise a `StoreError` if another process is connected to the database, or if it does not answer."""
    target = database_url(url)
    try:
        if target.get_backend_name() != "sqlite":
            with psycopg.connect(_address(target, with_password=True)) as server:
                _require_no_others(server, target)
        elif not revision.is_missing(target):
            with closing(sqlite3.connect(str(target.database), isolation_level=None)) as file:
                _lock_file(file)
    except sqlite3.OperationalError as error:
        raise _in_use(target, str(error)) from None
    except (psycopg.OperationalError, sqlite3.DatabaseError) as error:
        raise StoreDown(f"Cannot open the database at {shown(target)}: {error}") from None


def _lock_file(connection: sqlite3.Connection) -> None:
    """Begin a transaction that fails if any other connection has the file open."""
    connection.execute("PRAGMA locking_mode = EXCLUSIVE")
    connection.execute("BEGIN EXCLUSIVE")


def _require_no_others(connection: psycopg.Connection, target: URL) -> None:
    ((others,),) = connection.execute(_OTHERS)
    if others:
        raise _in_use(target, f"{others} connections")


def _restore_file(target: URL, file: Path, replace: bool) -> str:
    path = Path(target.database or "")
    with closing(sqlite3.connect(f"{file.absolute().as_uri()}?immutable=1", uri=True)) as backup:
        try:
            ((found,),) = backup.execute("SELECT version_num FROM alembic_version")
            ((sound,),) = backup.execute("PRAGMA quick_check(1)")
        except (sqlite3.DatabaseError, ValueError):
            raise BadBackup(f"{file} is no backup of a SQLite database of codemojex.") from None
        if sound != "ok":
            raise BadBackup(f"{file} is damaged ({sound}). Take another backup.")
        revision.must_know(target, found)
        with closing(sqlite3.connect(path, isolation_level=None)) as there:
            try:
                _lock_file(there)
                ((tables,),) = there.execute("SELECT count(*) FROM sqlite_master")
                there.execute("COMMIT")
                _may_replace(target, bool(tables), replace)
                backup.backup(there)
            except sqlite3.OperationalError as error:
                raise _in_use(target, str(error)) from None
    return str(found)


def _restore_dump(target: URL, file: Path, replace: bool) -> str:
    said = _run(target, "pg_restore", "--data-only", "--table=alembic_version", "--file=-", str(file))
    found = _REVISION.search(said)
    if found is None:
        raise BadBackup(f"{file} is no backup of a PostgreSQL database of codemojex.")
    revision.must_know(target, found[1])
    saved = set(re.findall(r" TABLE \S+ (\w+) ", _run(target, "pg_restore", "--list", str(file))))
    try:
        with psycopg.connect(_address(target, with_password=True)) as there:
            _require_no_others(there, target)
            names = there.execute(
                "SELECT relname FROM pg_class WHERE relkind = 'r' AND pg_table_is_visible(oid)"
            )
            tables = {name for (name,) in names} & _TABLES
            _may_replace(target, bool(tables), replace)
            if newer := tables - saved:
                # They point to those that are about to be replaced, which a backup from before them does not know.
                there.execute(sql.SQL("DROP TABLE {} CASCADE").format(_listed(newer)))
    except psycopg.OperationalError as error:
        raise StoreDown(f"The database at {shown(target)} does not answer: {error}") from None
    _run(
        target,
        "pg_restore",
        "--clean",
        "--if-exists",
        "--no-owner",
        "--no-privileges",
        "--single-transaction",
        f"--dbname={_address(target)}",
        str(file),
    )
    return found[1]


def _listed(names: set[str]) -> sql.Composed:
    return sql.SQL(", ").join(map(sql.Identifier, sorted(names)))


def _may_replace(target: URL, tables: bool, replace: bool) -> None:
    if tables and not replace:
        raise BadBackup(
            f"The database at {shown(target)} is not empty. Add --replace, and what is in it now is lost."
        )


def _in_use(target: URL, why: str) -> BadBackup:
    return BadBackup(
        f"Somebody uses the database at {shown(target)} ({why}). Stop bots, workers and whatever else is connected."
    )


def _run(url: URL, name: str, *words: str) -> str:
    """What one of PostgreSQL's programs prints."""
    program = shutil.which(name)
    if program is None:
        raise BadBackup(
            f"{name} was not found. Install PostgreSQL's client programs, as new as the server "
            "(on Debian: postgresql-client)."
        )
    where = [f"--dbname={_address(url)}"] if name == "pg_dump" else []
    done = subprocess.run(
        [program, "--no-password", *where, *words],
        env=os.environ | {"PGPASSWORD": str(url.password or "")},  # where no list of processes shows it
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode:
        why = " ".join(done.stderr.split())
        cure = " Install client programs as new as the server." if "version mismatch" in why else ""
        raise BadBackup(f"{why or f'{name} failed.'}{cure}")
    return done.stdout


def _address(url: URL, *, with_password: bool = False) -> str:
    """The database as PostgreSQL's own library wants to be told."""
    address = url.set(drivername="postgresql")
    return (address if with_password else address._replace(password=None)).render_as_string(
        hide_password=False
    )
