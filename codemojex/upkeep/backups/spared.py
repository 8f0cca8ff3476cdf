"""Backups that are newer than their bot's database, and that rotation therefore spares.

A running bot records the time in its database every few seconds, so no backup of that database is much newer than the
record. A newer one comes from another database, or from before this one was set back. It may be the game's only copy.

Spared backups are removed from the catalog, so that no release rotates them. A file of its own lists them.
"""

from __future__ import annotations

from collections.abc import Iterable
from datetime import datetime
from pathlib import Path

from pydantic import AwareDatetime, BaseModel

from codemojex.store.deployment import MAX_RECORD_GAP
from codemojex.upkeep.backups.catalog import Catalog, Entry, JsonFile, catalog_file


class Mismatch(BaseModel):
    """Backups that were found to be newer than a database.

    Attributes:
        at: when this was found.
        database: its URL, without secrets.
        written_at: when a process had last used it.
    """

    at: AwareDatetime
    database: str
    written_at: AwareDatetime
    backups: list[Entry]

    @property
    def other_sources(self) -> set[str | None]:
        """The sources of the backups, except the database itself, which is their source if it was set back."""
        return {entry.database for entry in self.backups} - {self.database}

    def describe(self) -> str:
        """Return a clause with both dates."""
        return (
            f"the database at {self.database} had last been used on {self.written_at:%Y-%m-%d %H:%M} UTC, "
            f"but the newest backup was from {max(entry.at for entry in self.backups):%Y-%m-%d %H:%M} UTC"
        )


class _SparedList(JsonFile):
    mismatches: list[Mismatch]


def dated_backups(catalog: Catalog, now: datetime) -> list[Entry]:
    """Return the backups whose dates count. One that is dated in the future shows only that a clock was wrong."""
    return [entry for entry in catalog.backups if entry.at <= now + MAX_RECORD_GAP]


def find_mismatch(catalog: Catalog, database: str, written_at: datetime, now: datetime) -> Mismatch | None:
    """Return the backups that are newer than a database, if there are any."""
    newer = [entry for entry in dated_backups(catalog, now) if entry.at > written_at + MAX_RECORD_GAP]
    return Mismatch(at=now, database=database, written_at=written_at, backups=newer) if newer else None


def find_abandoned(mismatches: Iterable[Mismatch]) -> set[str]:
    """Return the databases that were found to be older than the backups of another. Pass the oldest mismatch first.

    When the bot returns to the right database, that is older than the abandoned one's backups. This does not count.
    """
    abandoned: set[str] = set()
    for mismatch in mismatches:
        if mismatch.other_sources - abandoned:
            abandoned.add(mismatch.database)
    return abandoned


def read_spared(folder: Path, bot_id: int | None) -> list[Mismatch]:
    """Return the mismatches whose backups still exist, oldest first. Without ``bot_id``, return every bot's."""
    files = [_list_file(folder, bot_id)] if bot_id else folder.glob(_list_file(folder, "*").name)
    mismatches = [each for record in filter(None, map(_SparedList.read, files)) for each in record.mismatches]
    for mismatch in mismatches:
        mismatch.backups = [entry for entry in mismatch.backups if (folder / entry.name).exists()]
    return [mismatch for mismatch in mismatches if mismatch.backups]


def add_spared(folder: Path, bot_id: int, mismatch: Mismatch) -> None:
    """Add a mismatch to the list, replacing any earlier record of the same backups."""
    earlier = [each for each in read_spared(folder, bot_id) if each.backups != mismatch.backups]
    _SparedList(mismatches=[*earlier, mismatch]).write(_list_file(folder, bot_id))


def _list_file(folder: Path, bot_id: int | str) -> Path:
    return catalog_file(folder, bot_id).with_suffix(".spared")
