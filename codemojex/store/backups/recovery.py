"""Restore a backup: validate the whole file, then replace the data in one transaction."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from sqlalchemy import URL, Connection
from sqlalchemy.exc import DBAPIError

from codemojex.store import deployment, revision
from codemojex.store.backups import access, pg_archives, sqlite_files, tables
from codemojex.store.backups.errors import BadBackup, DamagedBackup, NotABackup
from codemojex.store.backups.other_owner import OnOtherOwner, check_owner
from codemojex.store.backups.transfer import transfer
from codemojex.store.clock import database_time
from codemojex.store.errors import SchemaAhead
from codemojex.store.urls import database_url, display_url
from codemojex.store.usage import read_usage
from codemojex.store.version_table import LAST_SINGLE_COLUMN_REVISION, read_revision


@dataclass(frozen=True, slots=True)
class RestoreResult:
    """The result of a restore.

    Attributes:
        damaged_files: the folder that a damaged SQLite database was moved to.
        replaced_players: the number of players before the restore; None if there was no readable table.
        maintenance: whether the restored data has maintenance mode on.
    """

    revision: str
    players: int
    damaged_files: Path | None = None
    replaced_players: int | None = None
    maintenance: bool = False


@dataclass(frozen=True, slots=True)
class _Request:
    """The arguments of `restore`."""

    target: URL
    file: Path
    replace: bool
    on_other_owner: OnOtherOwner | None
    accept: bool


def restore(
    url: str,
    file: Path,
    *,
    replace: bool = False,
    on_other_owner: OnOtherOwner | None = None,
    accept: bool = False,
) -> RestoreResult:
    """Replace the database's contents with a backup. A failure or crash leaves them unchanged.

    Args:
        replace: overwrite a database that has data or is damaged.
        on_other_owner: is called before an intact game of another bot is overwritten.
        accept: record the present time as the database's last use, so that it is not refused as older than other
            backups. A backup without such a time is never refused, and stays as it is.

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

    header = _read_header(file)
    request = _Request(target, file, replace, on_other_owner if replace else None, accept)
    if header == sqlite_files.MAGIC:
        return _restore_sqlite_file(request)
    if header.startswith(b"\x1f\x8b"):
        raise BadBackup(f"{file} is compressed; unpack it with gunzip first.")
    if not pg_archives.is_archive(header):
        raise NotABackup(file)
    if path:
        raise BadBackup(
            f"{file} is a PostgreSQL backup, but the configured database is {display_url(target)}."
        )
    return _restore_archive(request)


def _read_header(file: Path) -> bytes:
    try:
        with file.open("rb") as stream:
            return stream.read(len(sqlite_files.MAGIC))
    except OSError as error:
        raise BadBackup(f"Cannot read {file}: {error.strerror}.") from None


def _restore_sqlite_file(request: _Request) -> RestoreResult:
    target, file, replace = request.target, request.file, request.replace
    with sqlite_files.open_backup(file) as backup:
        backup_revision = _known_revision(target, file, read_revision(backup))
        _require_complete(backup, file, backup_revision)
        players, in_maintenance = (
            tables.count_rows(backup, "players"),
            _in_maintenance(backup, backup_revision),
        )
        usage = read_usage(backup, count_up_to=1)
        check_owner(target, usage.bot_id, request.on_other_owner, keeps_damaged=True)
        records_time = request.accept and usage.written_at is not None
        if path := access.sqlite_path(target):
            written_at = datetime.now(UTC) if records_time else None
            replaced_database = sqlite_files.restore(
                access.raw_connection(backup), path, replace=replace, written_at=written_at
            )
            return RestoreResult(
                backup_revision,
                players,
                replaced_database.damaged_files,
                replaced_database.players,
                in_maintenance,
            )
        with _transaction_with_tables_dropped(target, replace) as (tx, replaced_players):
            transfer(backup, tx, backup_revision)
            if records_time:
                deployment.set_written_at(tx, database_time(tx))
        return RestoreResult(
            backup_revision, players, replaced_players=replaced_players, maintenance=in_maintenance
        )


def _restore_archive(request: _Request) -> RestoreResult:
    target, file, replace = request.target, request.file, request.replace
    archive_revision, owner = pg_archives.validate(file)
    backup_revision = _known_revision(target, file, archive_revision)
    check_owner(target, owner, request.on_other_owner, keeps_damaged=True)
    with _transaction_with_tables_dropped(target, replace) as (tx, replaced_players):
        pg_archives.load(file, access.raw_connection(tx))
        if _has_only_oldest_tables(tx):
            revision.create_omitted_tables(tx)
        _require_complete(tx, file, backup_revision)
        if tables.HEARTBEATS_TABLE in tables.existing_names(tx):
            tx.exec_driver_sql("DELETE FROM heartbeats")
        if request.accept and read_usage(tx, count_up_to=1).written_at is not None:
            deployment.set_written_at(tx, database_time(tx))
        tables.analyze(tx)
        players, in_maintenance = tables.count_rows(tx, "players"), _in_maintenance(tx, backup_revision)
        return RestoreResult(
            backup_revision, players, replaced_players=replaced_players, maintenance=in_maintenance
        )


def _has_only_oldest_tables(tx: Connection) -> bool:
    """Return whether the tables are exactly those that version 0.2.0 puts in a backup."""
    oldest_names = {name.partition(".")[0] for name in tables.columns_at(LAST_SINGLE_COLUMN_REVISION)}
    return set(tables.existing_names(tx)) == {*oldest_names, tables.VERSION_TABLE}


@contextmanager
def _transaction_with_tables_dropped(target: URL, replace: bool) -> Iterator[tuple[Connection, int | None]]:
    """Drop the game's tables in a PostgreSQL transaction. Yield the transaction and the previous player count."""
    with access.transaction(target) as tx:
        if not replace:
            tables.require_empty(tx)
        players = _count_existing_players(tx) if replace else None
        tables.drop_all(tx)
        yield tx, players


def _count_existing_players(tx: Connection) -> int | None:
    if "players" not in tables.existing_names(tx):
        return None
    access.require_no_clients(tx)  # fail now instead of waiting for other clients' locks
    try:
        with tx.begin_nested():
            return tables.count_rows(tx, "players")
    except DBAPIError:  # a damaged table must not prevent the restore
        return None


def _in_maintenance(tx: Connection, backup_revision: str) -> bool:
    return (
        "deployment.maintenance_at" in tables.columns_at(backup_revision)
        and deployment.maintenance_at(tx) is not None
    )


def _known_revision(target: URL, file: Path, backup_revision: str | None) -> str:
    if backup_revision is None:
        raise NotABackup(file)
    try:
        revision.require_known(target, backup_revision)
    except SchemaAhead:
        raise SchemaAhead(
            f"{file} has the unknown schema revision {backup_revision}; restore it with the version that wrote it."
        ) from None
    return backup_revision


def _require_complete(tx: Connection, file: Path, backup_revision: str) -> None:
    if missing_columns := tables.columns_at(backup_revision) - tables.columns(tx):
        raise DamagedBackup(file, f"column {min(missing_columns)} is missing")
