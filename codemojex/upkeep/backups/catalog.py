"""The catalog of one bot's daily backups: a small JSON file beside them.

Rotation deletes only files that the catalog lists. It lists them in the order of their creation, which a wrong clock
cannot change.
"""

from __future__ import annotations

import os
from collections.abc import Collection
from datetime import datetime, timedelta
from pathlib import Path
from typing import Self

from pydantic import AwareDatetime, BaseModel, Field, ValidationError

from codemojex import durability

INTERVAL = timedelta(days=1)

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
    """One verified backup. ``at`` is the time of its snapshot, and ``database`` its source, unless that is unknown."""

    name: str = Field(pattern=r"^codemojex-[\w-]+\.backup$")
    at: AwareDatetime
    size_bytes: int
    database: str | None = None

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
    """

    created_at: AwareDatetime
    backups: list[Entry] = []
    elsewhere_at: AwareDatetime | None = None
    attempts: int = 0
    attempted_at: AwareDatetime | None = None
    failure: Failure | None = None

    def drop_missing(self, folder: Path) -> None:
        """Forget the backups whose files were deleted, truncated or replaced."""
        self.backups = [entry for entry in self.backups if _size(folder / entry.name) == entry.size_bytes]

    def without(self, sources: Collection[str]) -> Self:
        """Return a copy that lacks the backups of these databases."""
        backups = [entry for entry in self.backups if entry.database not in sources]
        return self.model_copy(update={"backups": backups})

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
