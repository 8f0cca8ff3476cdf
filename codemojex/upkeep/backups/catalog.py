"""The catalog of one bot's daily backups: a small JSON file beside them.

Rotation deletes only files that the catalog lists. It lists them in the order of their creation, which a wrong clock
cannot change.

The catalog is not in the database, so the health checks can read it during an outage, and restoring a backup cannot
roll it back.
"""

from __future__ import annotations

import os
from datetime import datetime, timedelta
from pathlib import Path
from typing import Self

from pydantic import AwareDatetime, BaseModel, Field, ValidationError

from codemojex import durability
from codemojex.store.urls import database_url, display_url

INTERVAL = timedelta(days=1)

# How far a database's last use may lag behind a backup of it. A crash or a failover can lose its last few updates.
_MAX_LAG = timedelta(minutes=5)
# The same for a backup of another source. It is shorter than the delay of the first backup after a move, so that this
# backup exposes the abandoned database. It is not zero, because the source may be another URL of the same database,
# in which processes record the time only every ten seconds.
_MAX_LAG_BEHIND_OTHER_SOURCE = timedelta(seconds=20)

# Each early backup pushes an older one out of rotation, so a URL that changes at every start gets only a few.
_MAX_EARLY_BACKUPS, _EARLY_BACKUP_PERIOD = 3, timedelta(days=30)

_MAX_BYTES = 2**20


class JsonFile(BaseModel):
    """A record that is stored in a file of its own."""

    @classmethod
    def read(cls, file: Path) -> Self | None:
        """Return the record, or None if the file is missing or damaged. Raises `OSError` if it is unreadable."""
        try:
            with file.open("rb") as stream:
                return cls.model_validate_json(stream.read(_MAX_BYTES))
        except (FileNotFoundError, NotADirectoryError, ValidationError):
            return None

    def write(self, file: Path) -> None:
        """Replace ``file`` atomically."""
        temp_file = file.with_name(f"{file.name}.new")
        temp_file.unlink(missing_ok=True)
        with open(
            os.open(temp_file, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w", encoding="utf-8"
        ) as stream:
            stream.write(self.model_dump_json(indent=2))
            stream.flush()
            durability.sync(stream.fileno())
        temp_file.replace(file)


class Failure(JsonFile):
    """A failed backup. ``reason`` is a message for the operator, without secrets."""

    at: AwareDatetime
    reason: str


class Entry(BaseModel):
    """One verified backup.

    Attributes:
        at: the time of its snapshot.
        database: the `source_name` of its database; None if that is unknown.
        written_at: the time that its database had last recorded; None if that is unknown. It is much earlier than
            ``at`` if the database could not be written to, as during a failover or on a full disk.
    """

    name: str = Field(pattern=r"^codemojex-[\w-]+\.backup$")
    at: AwareDatetime
    size_bytes: int
    database: str | None = None
    written_at: AwareDatetime | None = None

    def describe_origin(self) -> str:
        """Return a phrase with the source and the date."""
        return f"of {self.database or 'an unknown database'}, from {self.at:%Y-%m-%d %H:%M} UTC"


class Catalog(JsonFile):
    """What has happened in one backup folder.

    Attributes:
        created_at: when a bot first ran with this folder.
        backups: the oldest comes first.
        elsewhere_at: the last backup that another machine took into its own folder.
        attempts: how many backups were started since the last good one, the last of them at ``attempted_at``.
        failure: the last failure since the last good backup.
        early_backups: when each source was last backed up ahead of the schedule.
    """

    created_at: AwareDatetime
    backups: list[Entry] = []
    elsewhere_at: AwareDatetime | None = None
    attempts: int = 0
    attempted_at: AwareDatetime | None = None
    failure: Failure | None = None
    early_backups: dict[str, AwareDatetime] = {}

    def drop_missing(self, folder: Path) -> None:
        """Forget the backups whose files were deleted, truncated or replaced."""
        self.backups = [entry for entry in self.backups if _size(folder / entry.name) == entry.size_bytes]

    def newer_than(self, source: str, written_at: datetime, now: datetime) -> list[Entry]:
        """Return the backups that are newer than the database ``source``, which was last used at ``written_at``.

        A backup that is dated in the future does not count, because it shows only that a clock was wrong.
        """

        def is_newer(entry: Entry) -> bool:
            max_lag = _MAX_LAG if entry.database in (source, None) else _MAX_LAG_BEHIND_OTHER_SOURCE
            return written_at + max_lag < (entry.written_at or entry.at) <= now

        return list(filter(is_newer, self.backups))

    def needs_early_backup(self, source: str, now: datetime) -> bool:
        """Return whether the game seems to have moved to ``source``, which has no backup yet.

        A source gets only one early backup in a month. Otherwise two bots that use different URLs for one database
        could keep replacing each other's backups.
        """
        if not self.backups or any(entry.database == source for entry in self.backups):
            return False
        recent = self._recent_early_backups(now)
        return source not in recent and len(recent) < _MAX_EARLY_BACKUPS

    def note_early_backup(self, source: str, at: datetime) -> None:
        """Record that ``source`` was backed up ahead of the schedule."""
        self.early_backups = self._recent_early_backups(at) | {source: at}

    def _recent_early_backups(self, now: datetime) -> dict[str, datetime]:
        return {
            source: at for source, at in self.early_backups.items() if abs(now - at) < _EARLY_BACKUP_PERIOD
        }

    def backups_until_deleted(self, entry: Entry, kept: int) -> int:
        """Return the number of further backups after which rotation has deleted ``entry``."""
        return max(kept - len(self.backups) + self.backups.index(entry) + 1, 1)

    def forget_attempts(self) -> None:
        """Clear the attempts and the failure, after a good backup."""
        self.attempts, self.attempted_at, self.failure = 0, None, None

    def latest(self, now: datetime) -> Entry | None:
        """Return the backup closest to ``now``. Others may be dated in the future if the clock was once wrong."""
        return min(self.backups, key=lambda entry: abs(now - entry.at), default=None)

    def last_good_at(self, now: datetime) -> datetime | None:
        """Return the time of the latest backup on any machine."""
        latest = self.latest(now)
        times = [at for at in (latest and latest.at, self.elsewhere_at) if at]
        return min(times, key=lambda at: abs(now - at), default=None)


def source_name(url: str) -> str:
    """Return the name under which catalogs list the database at ``url``. It contains no secret."""
    return display_url(database_url(url))


def catalog_file(folder: Path, bot_id: int | str) -> Path:
    """Return the path of a bot's catalog. Bots that share a folder each have their own."""
    return folder / f".codemojex-{bot_id}.json"


def read_catalog(folder: Path, bot_id: int | None) -> Catalog | None:
    """Read a bot's catalog. A process without a token, such as the console, reads the folder's only catalog."""
    files = [catalog_file(folder, bot_id)] if bot_id else list(folder.glob(catalog_file(folder, "*").name))
    catalog = Catalog.read(files[0]) if len(files) == 1 else None
    if catalog is not None:
        catalog.drop_missing(folder)
    return catalog


def _size(file: Path) -> int | None:
    try:
        return file.stat().st_size
    except FileNotFoundError:
        return None
