"""Check backups that are SQLite files, and restore them over a healthy or damaged SQLite database."""

from __future__ import annotations

import fcntl
import os
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from datetime import UTC, datetime
from pathlib import Path
from tempfile import mkdtemp
from typing import NamedTuple

from sqlalchemy import Connection, NullPool, create_engine, exists, select

from codemojex.store import sqlite
from codemojex.store.backups import access, checksum, tables
from codemojex.store.backups.errors import BadBackup, DamagedBackup, InUse, NotEmpty
from codemojex.store.backups.staging import staged_file
from codemojex.store.schema import metadata

MAGIC = b"SQLite format 3\0"
_DAMAGE_ERRORS = ("SQLITE_CORRUPT", "SQLITE_NOTADB", "SQLITE_ERROR")


class ReplacedDatabase(NamedTuple):
    """The database before a restore: its number of players, or the folder it was moved to if it was damaged."""

    players: int | None = None
    damaged_files: Path | None = None


def database_files(path: Path) -> list[Path]:
    """Return the paths of a database's WAL, shared-memory and journal files, followed by the database file."""
    return [Path(f"{path}{suffix}") for suffix in ("-wal", "-shm", "-journal", "")]


def find_damage(file: Path) -> str | None:
    """Check every page and index of a backup, and describe the first problem."""
    try:
        with closing(_connect_read_only(file)) as backup:
            ((page_size,),) = backup.execute("PRAGMA page_size")
            # SQLite would not notice, because it pads a short page with zeros.
            if file.stat().st_size % page_size:
                return "its last page is truncated"
            ((result,),) = backup.execute("PRAGMA integrity_check(1)")
    except sqlite3.DatabaseError as error:
        result = str(error)
    except UnicodeDecodeError:  # SQLite's error message quoted corrupt bytes, which could not be decoded
        result = "malformed database schema"
    return None if result == "ok" else result.splitlines()[-1]


def is_foreign(file: Path) -> bool:
    """Return whether a SQLite file may be another application's working database."""
    try:
        with closing(_connect_read_only(file)) as database:
            names = _table_names(database)
    except sqlite3.DatabaseError as error:
        return not error.sqlite_errorname.startswith(_DAMAGE_ERRORS)
    except UnicodeDecodeError:
        return False
    return bool(names) and not names >= {tables.VERSION_TABLE, "players", "guesses"}


def _table_names(database: sqlite3.Connection) -> set[str]:
    return {name for (name,) in database.execute("SELECT name FROM sqlite_master WHERE type = 'table'")}


@contextmanager
def open_backup(file: Path) -> Iterator[Connection]:
    """Open a backup for reading. Raises `DamagedBackup` unless it is intact."""
    if damage := find_damage(file):
        raise DamagedBackup(file, damage)
    if checksum.is_mismatched(file):
        raise DamagedBackup(file, "checksum mismatch")
    engine = create_engine(
        access.sqlite_url(file), creator=lambda: _connect_read_only(file), poolclass=NullPool
    )
    with access.translate_driver_errors(engine.url), engine.connect() as backup:
        yield backup


def _connect_read_only(file: Path) -> sqlite3.Connection:
    # `immutable` also works on read-only media, but ignores the write-ahead log. If a log was copied along with the
    # file, use `mode=ro` so that its commits are read.
    file = file.resolve()
    mode = "mode=ro" if Path(f"{file}-wal").exists() else "immutable=1"
    return sqlite3.connect(f"{file.as_uri()}?{mode}", uri=True)


def restore(
    backup: sqlite3.Connection, path: Path, *, replace: bool, written_at: datetime | None
) -> ReplacedDatabase:
    """Overwrite the database at ``path``, or move it aside if it is damaged. ``written_at`` replaces the backup's."""
    url = access.sqlite_url(path)
    with access.translate_driver_errors(url):
        with closing(
            sqlite.connect(path, isolation_level=None, timeout=access.DISCONNECT_TIMEOUT_S)
        ) as target:
            if _lock_and_check(target, path):
                if not replace and _has_data(target):
                    raise NotEmpty(url)
                players = None
                if replace and "players" in _table_names(target):
                    ((players,),) = target.execute("SELECT count(*) FROM players")
                target.execute("COMMIT")
                _overwrite(target, backup, written_at)
                return ReplacedDatabase(players)
        if not replace:
            raise BadBackup(f"The database at {path} is damaged; add --replace to move it aside and restore.")
        return ReplacedDatabase(damaged_files=_replace_damaged(backup, path, written_at))


def _has_data(database: sqlite3.Connection) -> bool:
    """Return whether a file has more than the empty tables that `codemojex init` creates."""
    names = {
        name for name in _table_names(database) if not name.startswith("sqlite_")
    } - tables.BOOKKEEPING_TABLES
    return not names.issubset(metadata.tables) or any(
        database.execute(str(select(exists().select_from(metadata.tables[name])))).fetchall()[0][0]
        for name in names
    )


def _overwrite(target: sqlite3.Connection, backup: sqlite3.Connection, written_at: datetime | None) -> None:
    backup.backup(target)  # one transaction, which SQLite rolls back after a crash
    if target.execute("SELECT 1 FROM sqlite_master WHERE name = ?", [tables.HEARTBEATS_TABLE]).fetchall():
        target.execute("DELETE FROM heartbeats")
    if written_at:
        target.execute(
            "UPDATE deployment SET written_at = ?", [f"{written_at.astimezone(UTC):%Y-%m-%d %H:%M:%S.%f}"]
        )
    target.commit()


def is_intact(database: sqlite3.Connection) -> bool:
    """Return whether a database passes SQLite's quick check. Gross damage raises an error instead."""
    return database.execute("PRAGMA quick_check(1)").fetchall() == [("ok",)]


def _lock_and_check(target: sqlite3.Connection, path: Path) -> bool:
    """Lock a database and return whether it is intact."""
    try:
        access.lock_file(target, access.sqlite_url(path))
        return is_intact(target)
    except UnicodeDecodeError:
        return False
    except sqlite3.DatabaseError as error:
        if error.sqlite_errorname.startswith(_DAMAGE_ERRORS):
            return False
        raise


def _replace_damaged(backup: sqlite3.Connection, path: Path, written_at: datetime | None) -> Path:
    original_stat = path.stat()
    with path.open("r+b") as damaged_file, staged_file(path) as temp_file:
        try:
            # The file is locked directly, because SQLite cannot lock a file that has no valid header.
            fcntl.lockf(damaged_file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except (BlockingIOError, PermissionError):
            raise InUse(access.sqlite_url(path), "another process has it open") from None
        with closing(sqlite.connect(temp_file)) as restored_database:
            _overwrite(restored_database, backup, written_at)
        with suppress(PermissionError):  # after a restore by root, the bot must still own its database
            temp_file.chmod(original_stat.st_mode)
            os.chown(temp_file, original_stat.st_uid, original_stat.st_gid)
        folder = Path(mkdtemp(prefix=f"{path.name}.damaged-{datetime.now(UTC):%Y%m%d}-", dir=path.parent))
        for file in database_files(path):
            with suppress(FileNotFoundError):
                file.rename(folder / file.name)
    return folder
