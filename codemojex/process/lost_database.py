"""Refuse to start a new game in place of a lost database, because its daily backups would rotate the good ones away.

Every database that a bot has backed up records that bot as its owner. If there are backups, a database without an owner
and without players is therefore not the one that they were taken from.
"""

from __future__ import annotations

import asyncio
import contextlib
import shlex
from pathlib import Path

from codemojex.config.errors import CommandError
from codemojex.config.settings import Settings
from codemojex.process.connections import read_database_usage
from codemojex.store.errors import SchemaMissing
from codemojex.store.urls import database_url, display_url
from codemojex.store.usage import Usage
from codemojex.upkeep.backups.catalog import catalog_file, read_catalog


class DatabaseLost(SchemaMissing):
    """The database is missing or unused, although this bot has backups of a game."""


async def require_database(settings: Settings) -> None:
    """Raise `DatabaseLost` if the database is lost, or another `StoreError` if it cannot be read."""
    if error := await find_loss(settings):
        raise error


async def find_loss(settings: Settings) -> DatabaseLost | None:
    """Return the error of `require_database`, or None."""
    # The database is read first, so that a bot with its data never waits for the disk of its backups.
    if not _folders(settings) or await _is_used(settings):
        return None
    if not (backups := await asyncio.to_thread(_latest_backups, settings)):
        return None
    return DatabaseLost(
        f"The database at {display_url(database_url(settings.store_url))} is missing or empty, but this bot has "
        "backups of a game. If the game is elsewhere, mount its disk or correct DATABASE_URL. "
        f"To recover it, run `codemojex restore {shlex.quote(str(backups[0]))}`. "
        "To start afresh and keep the old backups, run `codemojex db upgrade --new-game`."
    )


async def allow_new_game(settings: Settings) -> list[Path]:
    """Take this bot's backups out of rotation by deleting their catalogs, and return their folders.

    Raises:
        CommandError: the database is in use, or there is no token to identify the bot.
    """
    settings.token()
    if await _is_used(settings):
        raise CommandError(
            f"The database at {display_url(database_url(settings.store_url))} already holds a game, which "
            "--new-game never deletes. Leave out the option, or set DATABASE_URL to an empty database."
        )
    folders = [backup.parent for backup in _latest_backups(settings)]
    for folder in folders:
        catalog_file(folder, str(settings.bot_id)).unlink(missing_ok=True)
    return folders


async def _is_used(settings: Settings) -> bool:
    return await read_database_usage(settings.store_url) != Usage()


def _folders(settings: Settings) -> list[Path]:
    """Return the folders that may hold backups of this database.

    A command that reads the wrong settings file, or none, still finds the default database, so the default folder
    counts too. Without a token, BACKUP_DIR does not count, because its backups may be another bot's.
    """
    configured = settings.backup_folder if settings.bot_id else None
    default = settings.default_backup_folder if settings.database_url is None else None
    return list(dict.fromkeys(filter(None, (configured, default))))


def _latest_backups(settings: Settings) -> list[Path]:
    backups = []
    for folder in _folders(settings):
        with contextlib.suppress(OSError):  # the game must be able to start without the disk of its backups
            if (catalog := read_catalog(folder, settings.bot_id)) and catalog.backups:
                backups.append(folder / catalog.backups[-1].name)
    return backups
