"""Restore a backup: validate the whole file, then replace the data in one transaction."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from sqlalchemy import URL, Connection

from codemojex.store import revision
from codemojex.store.backups import access, pg_archives, sqlite_files, tables
from codemojex.store.backups.errors import BadBackup, DamagedBackup, NotABackup, NotEmpty
from codemojex.store.backups.transfer import transfer
from codemojex.store.errors import SchemaAhead, database_url, shown


@dataclass(frozen=True, slots=True)
class Restored:
    """The result of a restore.

    Attributes:
        damaged_files: the folder that a damaged SQLite database was moved to.
    """

    revision: str
    players: int
    damaged_files: Path | None = None


def restore(url: str, file: Path, *, replace: bool = False) -> Restored:
    """Replace the database's contents with a backup. A failure or crash leaves them unchanged.

    Args:
        replace: overwrite a database that has tables or is damaged.

    Raises:
        StoreError: the file is not an intact backup, or the database is in use, not empty or unavailable.
    """
    target = database_url(url)
    if not file.is_file():
        raise BadBackup(f"{file} is not a file." if file.exists() else f"{file} does not exist.")
    if path := access.sqlite_path(target):
        access.require_folder(path)
        if path.exists() and path.samefile(file):
            raise BadBackup(f"{file} is the database itself, not a backup of it.")

    header = _header(file)
    if header == sqlite_files.MAGIC:
        return _restore_sqlite_file(target, file, replace)
    if header.startswith(b"\x1f\x8b"):
        raise BadBackup(f"{file} is compressed; unpack it with gunzip first.")
    if not pg_archives.is_archive(header):
        raise NotABackup(file)
    if path:
        raise BadBackup(f"{file} is a PostgreSQL backup, but the configured database is {shown(target)}.")
    return _restore_archive(target, file, replace)


def _header(file: Path) -> bytes:
    try:
        with file.open("rb") as opened:
            return opened.read(len(sqlite_files.MAGIC))
    except OSError as error:
        raise BadBackup(f"Cannot read {file}: {error.strerror}.") from None


def _restore_sqlite_file(target: URL, file: Path, replace: bool) -> Restored:
    with sqlite_files.open_backup(file) as backup:
        found = _known_revision(target, file, tables.revision_of(backup))
        _require_complete(backup, file, found)
        players = tables.count_rows(backup, "players")
        if path := access.sqlite_path(target):
            return Restored(
                found, players, sqlite_files.restore(access.driver_of(backup), path, replace=replace)
            )
        with _emptied(target, replace) as tx:
            transfer(backup, tx, found)
        return Restored(found, players)


def _restore_archive(target: URL, file: Path, replace: bool) -> Restored:
    found = _known_revision(target, file, pg_archives.validate(file))
    with _emptied(target, replace) as tx:
        pg_archives.load(file, access.driver_of(tx))
        _require_complete(tx, file, found)
        if tables.HEARTBEATS in tables.existing(tx):
            tx.exec_driver_sql("DELETE FROM heartbeats")
        tables.analyze(tx)
        return Restored(found, tables.count_rows(tx, "players"))


@contextmanager
def _emptied(target: URL, replace: bool) -> Iterator[Connection]:
    """Yield a PostgreSQL transaction that has dropped the game's tables."""
    with access.transaction(target) as tx:
        if not replace and tables.existing(tx):
            raise NotEmpty(target)
        tables.drop_all(tx)
        yield tx


def _known_revision(target: URL, file: Path, found: str | None) -> str:
    if found is None:
        raise NotABackup(file)
    try:
        revision.must_know(target, found)
    except SchemaAhead:
        raise SchemaAhead(
            f"{file} has the unknown schema revision {found}; restore it with the version that wrote it."
        ) from None
    return found


def _require_complete(tx: Connection, file: Path, found: str) -> None:
    if missing := tables.columns_at(found) - tables.columns(tx):
        raise DamagedBackup(file, f"column {min(missing)} is missing")
