"""Answer the question "is this the right database?" for startup, `init` and `doctor`, by comparing it with the backups.

The daily backups of a wrong database would rotate the good ones away. There are two kinds:

- An unused one. Every database that a bot has backed up records that bot as its owner, so a database without an owner
  and without players is not the one that the backups were taken from. The bot refuses it.
- One that is older than the backups. It may be the right one after all, so the bot starts, but spares those backups.
  Running on it makes it look current, so from then on the list of spared backups is the only evidence against it.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import shlex
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path

import structlog

from codemojex.config.errors import CommandError
from codemojex.config.settings import Settings
from codemojex.process.connections import read_database_usage
from codemojex.store.errors import MalformedDatabaseUrl, SchemaMissing, StoreError
from codemojex.store.urls import database_url, display_url
from codemojex.store.usage import Usage
from codemojex.upkeep.backups.candidates import Candidate, describe_candidates, find_candidates
from codemojex.upkeep.backups.catalog import Catalog, catalog_file, read_catalog
from codemojex.upkeep.backups.folder import BackupFolder
from codemojex.upkeep.backups.spared import Mismatch, dated_backups, find_mismatch
from codemojex.upkeep.backups.status import backup_folders, list_spared

log = structlog.get_logger(__name__)

_LOCK_TIMEOUT_S = 2.0  # a starting bot's scheduler holds the lock for a moment


class DatabaseLost(SchemaMissing):
    """The database is missing or unused, although this bot has backups of a game."""


@dataclass(frozen=True, slots=True)
class Diagnosis:
    """Why the configured database may not be the right one.

    Attributes:
        loss: it is unused, although there are backups.
        mismatches: it is older than backups that are still in rotation; by folder.
        previous_url: it has no players, but this other database may have them, and was never found to be old.
    """

    loss: DatabaseLost | None = None
    mismatches: dict[Path, Mismatch] = field(default_factory=dict)
    previous_url: str | None = None


async def diagnose(settings: Settings, previous_urls: Sequence[str] | None = None) -> Diagnosis:
    """Compare the database with the backups, and change nothing.

    Args:
        previous_urls: databases that the bot may have used before; by default, the default SQLite file.

    Raises:
        StoreError: the configured database cannot be read.
    """
    usage = await read_database_usage(settings.store_url)
    bot_id = settings.bot_id or usage.bot_id
    folders = backup_folders(settings, is_bot_known=bot_id is not None)
    catalogs = await asyncio.to_thread(_read_catalogs, folders, bot_id)
    mismatches = _find_mismatches(catalogs, settings.store_url, usage)
    if usage.players:
        return Diagnosis(mismatches=mismatches)
    if previous_urls is None:
        previous_urls = [settings.model_copy(update={"database_url": None}).store_url]
    previous_url, previous_usage = await _find_players(previous_urls, settings.bot_id)
    outdated = None
    if previous_url:
        outdated = await asyncio.to_thread(find_earlier_mismatch, settings, previous_url) or next(
            iter(_find_mismatches(catalogs, previous_url, previous_usage).values()), None
        )
    candidates = await asyncio.to_thread(find_candidates, catalogs, bot_id)
    if candidates and not usage.is_used:
        # If the newest backup was taken of the configured database, the game had already left the previous one.
        has_left = outdated or candidates[-1].entry.database == display_url(database_url(settings.store_url))
        loss = _describe_loss(settings, candidates, outdated)
        return Diagnosis(loss, mismatches, None if has_left else previous_url)
    return Diagnosis(None, mismatches, None if outdated else previous_url)


def has_backup_catalog(settings: Settings) -> bool:
    """Return whether this bot has run with its backup folder before."""
    folder, bot_id = settings.backup_folder, settings.bot_id
    return folder is not None and bot_id is not None and os.path.exists(catalog_file(folder, bot_id))


def find_earlier_mismatch(settings: Settings, url: str) -> Mismatch | None:
    """Return the record that the database at ``url`` was older than another one's backups, while those exist."""
    name, mismatches = display_url(database_url(url)), (mismatch for _, mismatch in list_spared(settings))
    return next((each for each in mismatches if each.database == name and each.other_sources), None)


async def require_database(settings: Settings) -> None:
    """Raise `DatabaseLost` if the database is lost, or another `StoreError` if it cannot be read."""
    # The database is read first, so that a bot with its data never waits for the disk of its backups.
    if not backup_folders(settings) or (await read_database_usage(settings.store_url)).is_used:
        return
    if loss := (await diagnose(settings)).loss:
        raise loss


async def spare_newer_backups(settings: Settings, usage: Usage) -> bool:
    """Take the backups that are newer than the database out of rotation. Return False if this must be tried again."""
    if (bot_id := usage.bot_id) is None:
        return True
    catalogs = await asyncio.to_thread(_read_catalogs, backup_folders(settings), bot_id)
    for path, mismatch in _find_mismatches(catalogs, settings.store_url, usage).items():
        try:
            await asyncio.to_thread(_spare, BackupFolder(path, bot_id), mismatch)
        except OSError as error:
            log.error(
                "cannot take the backups that are newer than the database out of rotation; retrying",
                event_key="backup.spare_failed",
                problem=mismatch.describe(),
                error=str(error),
            )
            return False
    return True


def _spare(folder: BackupFolder, mismatch: Mismatch) -> None:
    deadline = time.monotonic() + _LOCK_TIMEOUT_S
    while (lock := folder.lock()) is None:
        if time.monotonic() > deadline:
            raise TimeoutError("a backup is running")
        time.sleep(0.05)
    with lock:
        folder.spare(folder.load(mismatch.at), mismatch)


def newest_backup_at(settings: Settings) -> datetime | None:
    """Return the time that a restored database must record, so that it does not count as older than the backups."""
    catalogs, now = _read_catalogs(backup_folders(settings), settings.bot_id).values(), datetime.now(UTC)
    return max((entry.at for catalog in catalogs for entry in dated_backups(catalog, now)), default=None)


async def allow_new_game(settings: Settings) -> list[Path]:
    """Take this bot's backups out of rotation by deleting their catalogs, and return their folders.

    Raises:
        CommandError: the database is in use, or there is no token to identify the bot.
    """
    settings.token()
    if (await read_database_usage(settings.store_url)).is_used:
        raise CommandError(
            f"The database at {display_url(database_url(settings.store_url))} already holds a game, which "
            "--new-game never deletes. Leave out the option, or set DATABASE_URL to an empty database."
        )
    catalogs = _read_catalogs(backup_folders(settings), settings.bot_id)
    folders = [folder for folder in catalogs if find_candidates([folder], settings.bot_id)]
    for folder in folders:
        catalog_file(folder, str(settings.bot_id)).unlink(missing_ok=True)
    return folders


def _read_catalogs(folders: list[Path], bot_id: int | None) -> dict[Path, Catalog]:
    """Return the bot's catalog in each folder that has one."""
    catalogs = {}
    for folder in folders:
        with contextlib.suppress(OSError):  # the game must be able to start without the disk of its backups
            if catalog := read_catalog(folder, bot_id):
                catalogs[folder] = catalog
    return catalogs


def _find_mismatches(catalogs: dict[Path, Catalog], url: str, usage: Usage) -> dict[Path, Mismatch]:
    if not usage.is_used or usage.written_at is None:
        return {}
    name, now = display_url(database_url(url)), datetime.now(UTC)
    return {
        folder: mismatch
        for folder, catalog in catalogs.items()
        if (mismatch := find_mismatch(catalog, name, usage.written_at, now))
    }


async def _find_players(urls: Sequence[str], bot_id: int | None) -> tuple[str | None, Usage]:
    """Return the first of these databases that may have this bot's players, and its usage if that is known."""
    for url in urls:
        try:
            if (usage := await read_database_usage(url)).may_have_players_for(bot_id):
                return url, usage
        except MalformedDatabaseUrl:
            continue
        except StoreError:
            return url, Usage()  # an unavailable database may still have players
    return None, Usage()


def _describe_loss(
    settings: Settings, candidates: list[Candidate], outdated: Mismatch | None
) -> DatabaseLost:
    if len(candidates) == 1:
        [(folder, entry)] = candidates
        recovery = (
            f"To recover the game, run `codemojex restore {shlex.quote(str(folder / entry.name))}`, "
            f"which is a backup {entry.describe_origin()}."
        )
    else:
        recovery = (
            "Otherwise run `codemojex restore FILE` with a backup of the right database, which may not be the newest: "
            f"{describe_candidates(candidates)}."
        )
    # An alert has only the start of this message, so the backups come before the warning.
    warning = (
        f"Another database has players, but may be out of date: {outdated.describe()}. " if outdated else ""
    )
    return DatabaseLost(
        f"The database at {display_url(database_url(settings.store_url))} is missing or empty, but this bot has "
        f"backups of a game. If the game is elsewhere, mount its disk or correct DATABASE_URL. {recovery} {warning}"
        "To start afresh and keep the old backups, run `codemojex db upgrade --new-game`."
    )
