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
    if _folder(settings) is None or await _is_used(settings):
        return None
    if (backup := await asyncio.to_thread(_latest_backup, settings)) is None:
        return None
    return DatabaseLost(
        f"The database at {display_url(database_url(settings.store_url))} is missing or empty, but this bot has "
        "backups of a game, so it does not start a new one. If the game is elsewhere, mount its disk or correct "
        f"DATABASE_URL. To recover it, run `codemojex restore {shlex.quote(str(backup))}`. "
        "To start afresh and keep the old backups, run `codemojex db upgrade --new-game`."
    )


async def allow_new_game(settings: Settings) -> Path | None:
    """Take this bot's backups out of rotation by deleting their catalog. Return their folder, if it has any.

    Raises:
        CommandError: the database is in use, or there is no token to identify the bot.
    """
    settings.token()
    if await _is_used(settings):
        raise CommandError(
            f"The database at {display_url(database_url(settings.store_url))} already holds a game, which "
            "--new-game never deletes. Leave out the option, or set DATABASE_URL to an empty database."
        )
    if (backup := _latest_backup(settings)) is None or settings.bot_id is None:
        return None
    catalog_file(backup.parent, settings.bot_id).unlink()
    return backup.parent


async def _is_used(settings: Settings) -> bool:
    return await read_database_usage(settings.store_url) != Usage()


def _folder(settings: Settings) -> Path | None:
    """Return where the backups are. A command that runs without the settings file still finds the default database."""
    if settings.backup_folder is None and settings.database_url is None:
        return settings.default_backup_folder
    return settings.backup_folder


def _latest_backup(settings: Settings) -> Path | None:
    folder = _folder(settings)
    with contextlib.suppress(OSError):  # the game must be able to start without the disk of its backups
        if (
            folder
            and settings.bot_id
            and (catalog := read_catalog(folder, settings.bot_id))
            and catalog.backups
        ):
            return folder / catalog.backups[-1].name
    return None
