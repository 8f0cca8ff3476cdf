"""Back up a running database to one file."""

from __future__ import annotations

import os
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from sqlalchemy import URL

from codemojex.store import disk_space, revision, sqlite
from codemojex.store.backups import access, checksum, pg_archives, sqlite_files, tables
from codemojex.store.backups.errors import BadBackup, ClientProgramError
from codemojex.store.backups.staging import staged_file
from codemojex.store.backups.transfer import transfer
from codemojex.store.errors import SchemaAhead
from codemojex.store.urls import database_url, display_url
from codemojex.store.version_table import read_revision


@dataclass(frozen=True, slots=True)
class Backup:
    """A summary of a newly created backup."""

    format: Literal["sqlite", "pg_dump"]
    revision: str
    players: int
    size_bytes: int


def back_up(url: str, file: Path, *, replace: bool = False, require_pg_dump: bool = True) -> Backup:
    """Write a snapshot of the database to ``file`` without blocking other clients.

    The file's folder is created if its parent exists. The backup fails rather than use its disk's reserve.

    Args:
        replace: overwrite an earlier backup or an empty file, once the new backup is complete and checked.
        require_pg_dump: if false, write PostgreSQL's data as a SQLite file when pg_dump is missing, too old or fails.

    Raises:
        StoreError: the file cannot be written, or the database is missing, damaged or unavailable.
    """
    source = database_url(url)
    path = access.sqlite_path(source)
    if revision.is_missing(source):
        raise BadBackup(f"There is no database to back up at {display_url(source)}.")
    access.make_folder(file)
    if path and Path(os.path.realpath(file)) in sqlite_files.database_files(path):
        raise BadBackup(f"{file} is part of the database itself; choose another file.")
    if file.exists() and not _is_replaceable(file):
        raise BadBackup(f"{file} already exists and is not a codemojex backup; choose another file.")
    if file.exists() and not replace:
        raise BadBackup(f"{file} already exists; choose another file or add --replace.")

    try:
        return _write(source, file, use_pg_dump=not path)
    except ClientProgramError:
        if require_pg_dump:
            raise
    return _write(source, file, use_pg_dump=False)


def _write(source: URL, file: Path, *, use_pg_dump: bool) -> Backup:
    path = access.sqlite_path(source)
    with staged_file(file) as temp_file:
        with access.transaction(source) as tx:
            source_revision, names = read_revision(tx), tables.existing_names(tx)
            if source_revision is None:
                raise BadBackup(f"The database at {display_url(source)} has no tables to back up.")
            if not path and source_revision > revision.head():
                raise SchemaAhead(
                    f"The database at {display_url(source)} is at the newer revision {source_revision}, whose tables "
                    "this version would leave out. Make the backup with the version that upgraded it."
                )
            players = tables.count_rows(tx, "players")
            use_pg_dump = use_pg_dump and not access.is_pooled(tx)
            if path:
                sqlite.copy(str(path), str(temp_file))
            elif not use_pg_dump:
                with sqlite.writing_to(str(file)), access.transaction(access.sqlite_url(temp_file)) as target:
                    transfer(tx, target, source_revision, lambda *_: disk_space.require_step(temp_file))
        if use_pg_dump:
            pg_archives.dump(tx.engine.url, names, temp_file)
            pg_archives.validate(temp_file)
        elif damage := sqlite_files.find_damage(temp_file):
            raise BadBackup(
                f"No backup was written: the database at {display_url(source)} is damaged ({damage})."
            )
        else:
            checksum.append(temp_file)
    return Backup("pg_dump" if use_pg_dump else "sqlite", source_revision, players, file.stat().st_size)


def _is_replaceable(file: Path) -> bool:
    """Return whether a file is empty or recognizable as a backup, intact or not."""
    try:
        with file.open("rb") as stream:
            header = stream.read(len(sqlite_files.MAGIC))
        if header == sqlite_files.MAGIC:
            return checksum.is_present(file) or not sqlite_files.is_foreign(file)
        return (
            sqlite_files.MAGIC.startswith(header)
            or pg_archives.is_archive(header)
            or checksum.is_present(file)
        )
    except OSError as error:
        raise BadBackup(f"{file} already exists and cannot be read: {error.strerror}.") from None
