"""One bot's files in the backup folder. Every method blocks on the file system and may raise `OSError`."""

from __future__ import annotations

import contextlib
import fcntl
import itertools
import os
import shutil
from collections.abc import Iterable
from datetime import UTC, datetime
from pathlib import Path
from typing import BinaryIO

import structlog

from codemojex import durability
from codemojex.store import safety_copies
from codemojex.upkeep.backups.catalog import Catalog, Entry, catalog_file, source_name

log = structlog.get_logger(__name__)


class BackupFolder:
    """Adds and rotates one bot's backups. Hold its `lock` while you call any other method.

    Attributes:
        partial_file: where the next backup is written. It gets its name only once it is verified.
    """

    def __init__(self, path: Path, bot_id: int) -> None:
        self.path = path
        self._bot_id = bot_id
        self._catalog_file = catalog_file(path, bot_id)
        self.partial_file = self._catalog_file.with_suffix(".partial") / "backup"

    def lock(self) -> BinaryIO | None:
        """Create the folder, and return a file that locks it until closed. Return None if it is already locked."""
        self.path.mkdir(mode=0o700, parents=True, exist_ok=True)
        descriptor = os.open(self._catalog_file.with_suffix(".lock"), os.O_RDWR | os.O_CREAT, 0o600)
        with contextlib.ExitStack() as stack, contextlib.suppress(BlockingIOError):
            file = stack.enter_context(open(descriptor, "r+b"))
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            stack.pop_all()
            return file
        return None

    def load(self, now: datetime) -> Catalog:
        """Delete what a killed backup left behind, and return the catalog. A damaged catalog is replaced."""
        self.remove_partial()
        catalog = Catalog.read(self._catalog_file)
        if catalog is None:
            catalog = Catalog(created_at=now)
            self.save(catalog)
        catalog.drop_missing(self.path)
        return catalog

    def save(self, catalog: Catalog) -> None:
        """Store the catalog."""
        catalog.write(self._catalog_file)

    def prepare_partial(self) -> None:
        """Create the folder of `partial_file`."""
        self.partial_file.parent.mkdir(mode=0o700)

    def remove_partial(self) -> None:
        """Delete `partial_file` and its temporary files."""
        with contextlib.suppress(FileNotFoundError):
            shutil.rmtree(self.partial_file.parent)

    def add(self, catalog: Catalog, at: datetime, url: str, written_at: datetime | None = None) -> Entry:
        """Name and list the verified `partial_file`, which is a backup of the database at ``url``."""
        entry = Entry(
            name=self._unused_name(at),
            at=at,
            size_bytes=self.partial_file.stat().st_size,
            database=source_name(url),
            written_at=written_at,
        )
        # List the file first. After a kill, an entry without a file is dropped, but a file without an entry would
        # never be rotated.
        catalog.backups.append(entry)
        self.save(catalog)
        self.partial_file.rename(self.path / entry.name)
        self._sync()
        return entry

    def rotate(self, catalog: Catalog, kept: int) -> None:
        """Delete all but the last ``kept`` backups, and store the catalog."""
        catalog.drop_missing(self.path)
        for entry in catalog.backups[:-kept]:
            try:
                (self.path / entry.name).unlink(missing_ok=True)
                catalog.backups.remove(entry)
            except OSError as error:  # this must not prevent new backups
                _log_undeletable(error)
        self.save(catalog)

    def rotate_safety_copies(
        self, folders: Iterable[Path], catalog: Catalog, kept: int, now: datetime
    ) -> None:
        """Delete the bot's safety copies in these folders that are older than ``kept`` of its backups."""
        times = [
            entry.at for entry in catalog.backups if entry.at <= now
        ]  # a clock was wrong about the others
        try:
            safety_copies.delete_outdated(folders, self._bot_id, times, kept)
        except OSError as error:
            _log_undeletable(error)

    def _unused_name(self, at: datetime) -> str:
        stem = f"codemojex-{self._bot_id}-{at.astimezone(UTC):%Y-%m-%dT%H%M}Z"
        names = (f"{stem}{f'-{number}' if number else ''}.backup" for number in itertools.count())
        return next(name for name in names if not os.path.lexists(self.path / name))

    def _sync(self) -> None:
        """Make the new name durable before rotation deletes an older backup."""
        descriptor = os.open(self.path, os.O_RDONLY)
        with contextlib.suppress(OSError):  # some network file systems cannot sync a folder
            durability.sync(descriptor)
        os.close(descriptor)


def _log_undeletable(error: OSError) -> None:
    log.warning("cannot delete an old backup", event_key="backup.delete_failed", error=str(error))
