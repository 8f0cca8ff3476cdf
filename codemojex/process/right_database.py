"""Answer the question "is this the right database?" by comparing the database with the backups.

A bot on the wrong database would fork the game, and its daily backups would rotate the good ones away. Two kinds of
database are therefore refused:

- An unused one. Every database that a bot has backed up records that bot as its owner, so a database without an owner
  and without players is not the one that the backups were taken from.
- One that is older than a backup. It may be the right one after all, which the operator says with `db accept`.

A process checks this before its first write, which would erase the evidence. A warning would come too late, because
the game forks with the first guess. A running bot is never stopped: a failover that loses commits looks the same, and
must not become an outage.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import shlex
import threading
from collections.abc import Sequence
from concurrent.futures import Future
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

from codemojex.config.advice import OTHER_BOT_ADVICE
from codemojex.config.errors import CommandError
from codemojex.config.settings import Settings
from codemojex.process.connections import open_database_at, read_database_usage
from codemojex.store import deployment, safety_copies
from codemojex.store.clock import database_time
from codemojex.store.engine import Store
from codemojex.store.errors import MalformedDatabaseUrl, StoreError
from codemojex.store.usage import Usage
from codemojex.upkeep.backups.catalog import Catalog, Entry, catalog_file, read_catalog, source_name
from codemojex.upkeep.backups.status import backup_folders, safety_copy_folders

# How long a database that is in use waits for its catalog, which may be on a network mount that hangs.
_CATALOG_TIMEOUT_S = 10.0
_WARNING_TIMEOUT_S = 0.5  # the same for a command that only prints a warning


class WrongDatabase(StoreError):
    """The database is unused although this bot has backups of a game, or is older than one of those backups."""


class NewerBackups(NamedTuple):
    """The backups in one folder that are newer than a database, in the order of their creation."""

    folder: Path
    catalog: Catalog
    entries: list[Entry]


@dataclass(frozen=True, slots=True)
class Diagnosis:
    """Why the configured database may not be the right one.

    Attributes:
        refusal: the error with which a process refuses to start on it.
        previous_url: it has no players, but this other database may have them, and is not older than the backups.
    """

    refusal: WrongDatabase | None = None
    previous_url: str | None = None


async def diagnose(settings: Settings, previous_urls: Sequence[str] | None = None) -> Diagnosis:
    """Compare the database with the backups, and change nothing.

    Args:
        previous_urls: databases that the bot may have used before; by default, the default SQLite file.

    Raises:
        StoreError: the configured database cannot be read.
    """
    usage = await read_database_usage(settings.store_url)
    catalogs = await _load_catalogs(settings, usage, _CATALOG_TIMEOUT_S if usage.is_used else None)
    if evidence := _describe_age(catalogs, settings.store_url, usage):
        return Diagnosis(_outdated_error(evidence))
    if usage.players:
        return Diagnosis()
    if previous_urls is None:
        previous_urls = [settings.model_copy(update={"database_url": None}).store_url]
    previous_url, previous_usage = await _find_players(previous_urls, settings.bot_id)
    previous_age = _describe_age(catalogs, previous_url, previous_usage) if previous_url else None
    if usage.is_used or not catalogs:
        return Diagnosis(None, None if previous_age else previous_url)
    folder, catalog = next(iter(catalogs.items()))
    newest = catalog.backups[-1]
    # If the newest backup was taken of the configured database, the game had already left the previous one.
    has_left = previous_age or newest.database == source_name(settings.store_url)
    return Diagnosis(_lost_error(settings, folder, newest, previous_age), None if has_left else previous_url)


async def require_database(settings: Settings) -> None:
    """Raise `WrongDatabase` if the database is lost or old, or another `StoreError` if it cannot be read."""
    if backup_folders(settings) and (refusal := (await diagnose(settings)).refusal):
        raise refusal


async def outdated_warning(settings: Settings, store: Store) -> str | None:
    """Return the explanation if the open database is older than its backups. Return None if that cannot be shown."""
    with contextlib.suppress(StoreError):
        usage = await store.read(
            lambda tx: Usage(deployment.known_owner(tx), written_at=deployment.written_at(tx))
        )
        catalogs = await _load_catalogs(settings, usage, _WARNING_TIMEOUT_S)
        if evidence := _describe_age(catalogs, settings.store_url, usage):
            return str(_outdated_error(evidence))
    return None


async def accept_database(settings: Settings) -> list[NewerBackups]:
    """Record the present time in the database, and return the backups that were newer than it.

    Raises:
        CommandError: the database holds no game, or another bot's.
    """
    url = settings.store_url
    usage = await read_database_usage(url)
    if not usage.is_used:
        raise CommandError(
            f"The database at {source_name(url)} holds no game to accept. Correct DATABASE_URL, or run "
            "`codemojex db upgrade --new-game` to start afresh."
        )
    if settings.bot_id and usage.bot_id and settings.bot_id != usage.bot_id:
        raise CommandError(
            f"The database at {source_name(url)} belongs to bot {usage.bot_id}, but the token to bot "
            f"{settings.bot_id}. To fix this, {OTHER_BOT_ADVICE}."
        )
    newer = _find_newer_backups(await _load_catalogs(settings, usage, _CATALOG_TIMEOUT_S), url, usage)
    if usage.written_at is not None:  # a database without that time is never refused
        async with open_database_at(url) as store:
            await store.transact(lambda tx: deployment.set_written_at(tx, database_time(tx)))
    return newer


async def allow_new_game(settings: Settings) -> list[Path]:
    """Take this bot's backups out of rotation by deleting their catalogs, and return their folders.

    Raises:
        CommandError: the database is in use, or there is no token to identify the bot.
    """
    settings.token()
    if (await read_database_usage(settings.store_url)).is_used:
        raise CommandError(
            f"The database at {source_name(settings.store_url)} already holds a game, which "
            "--new-game never deletes. Leave out the option, or set DATABASE_URL to an empty database."
        )
    folders = list(_read_catalogs(backup_folders(settings), settings.bot_id))
    for folder in folders:
        catalog_file(folder, str(settings.bot_id)).unlink(missing_ok=True)
    if settings.bot_id is not None:
        safety_copies.keep_all(safety_copy_folders(settings), settings.bot_id)
    return folders


def has_backup_catalog(settings: Settings) -> bool:
    """Return whether this bot has run with its backup folder before."""
    folder, bot_id = settings.backup_folder, settings.bot_id
    return folder is not None and bot_id is not None and os.path.exists(catalog_file(folder, bot_id))


async def _load_catalogs(settings: Settings, usage: Usage, timeout_s: float | None) -> dict[Path, Catalog]:
    """Return the catalogs to compare the database with, or none if their disk does not answer in time."""
    bot_id = settings.bot_id or usage.bot_id
    folders = backup_folders(settings, is_bot_known=bot_id is not None)
    catalogs: Future[dict[Path, Catalog]] = Future()
    catalogs.set_running_or_notify_cancel()

    def read() -> None:
        try:
            catalogs.set_result(_read_catalogs(folders, bot_id))
        except Exception as error:
            catalogs.set_exception(error)

    # A process waits for the threads of `asyncio.to_thread` before it exits, even if their disk hangs.
    threading.Thread(target=read, daemon=True).start()
    with contextlib.suppress(TimeoutError):
        return await asyncio.wait_for(asyncio.wrap_future(catalogs), timeout_s)
    return {}


def _read_catalogs(folders: list[Path], bot_id: int | None) -> dict[Path, Catalog]:
    """Return the bot's catalog in each folder where it lists a backup."""
    catalogs = {}
    for folder in folders:
        with contextlib.suppress(OSError):  # the game must be able to start without the disk of its backups
            if (catalog := read_catalog(folder, bot_id)) and catalog.backups:
                catalogs[folder] = catalog
    return catalogs


def _find_newer_backups(catalogs: dict[Path, Catalog], url: str, usage: Usage) -> list[NewerBackups]:
    if not usage.is_used or usage.written_at is None:
        return []
    source, now = source_name(url), datetime.now(UTC)
    return [
        NewerBackups(folder, catalog, entries)
        for folder, catalog in catalogs.items()
        if (entries := catalog.newer_than(source, usage.written_at, now))
    ]


def _describe_age(catalogs: dict[Path, Catalog], url: str, usage: Usage) -> str | None:
    """Return a sentence with both databases and their dates, or None if no backup is newer than the database."""
    newer = [entry for each in _find_newer_backups(catalogs, url, usage) for entry in each.entries]
    if not newer:
        return None
    return (
        f"The database at {source_name(url)} was last used on {usage.written_at:%Y-%m-%d %H:%M} UTC, "
        f"but this bot has a newer backup {max(newer, key=lambda entry: entry.at).describe_origin()}."
    )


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


def _outdated_error(evidence: str) -> WrongDatabase:
    # The message advises no restore, because the right database probably exists, and is newer than its backups.
    return WrongDatabase(
        f"{evidence} If the game is in another database, correct DATABASE_URL. If this database is the right one, "
        "for example because its provider has set it back, run `codemojex db accept` with the same settings."
    )


def _lost_error(settings: Settings, folder: Path, newest: Entry, previous_age: str | None) -> WrongDatabase:
    # An alert has only the start of this message, so the backup comes before the warning.
    warning = f"Another database has players, but is out of date. {previous_age} " if previous_age else ""
    return WrongDatabase(
        f"The database at {source_name(settings.store_url)} is missing or empty, but this bot has backups of a game. "
        "If the game is elsewhere, mount its disk or correct DATABASE_URL. To recover the game, run "
        f"`codemojex restore {shlex.quote(str(folder / newest.name))}`, which is a backup {newest.describe_origin()}. "
        f"{warning}To start afresh and keep the old backups, run `codemojex db upgrade --new-game`."
    )
