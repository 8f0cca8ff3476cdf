"""Carry deletions and bans through the commands that make them, back them up or would undo them."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Set
from datetime import datetime
from pathlib import Path

from codemojex.cli import echo
from codemojex.cli.common import read_admin_settings
from codemojex.cli.transaction import with_store
from codemojex.config.settings import Settings
from codemojex.play.people import access, decisions
from codemojex.play.people.decisions import Decision
from codemojex.store import deployment, revision
from codemojex.store.backups.access import transaction
from codemojex.store.engine import Store
from codemojex.store.errors import StoreError
from codemojex.store.urls import database_url
from codemojex.upkeep.decisions import file
from codemojex.upkeep.decisions.merge import add, merge


def save_now(new: Set[Decision]) -> None:
    """Add the decisions that a command has just recorded to the bot's file. Only warn if the file is unusable."""
    settings = read_admin_settings()

    async def run(store: Store, now: datetime) -> str | None:
        bot_id = await store.read(deployment.known_owner) or settings.bot_id
        return None if bot_id is None else await add(store, settings, bot_id, now, new)

    if problem := with_store(run):
        _warn(problem)


def _merge_now(bot_id: int | None, others: Set[Decision]) -> Counter[str]:
    """Merge the database with its file and ``others``, and return the changes. Only warn if the file is unusable."""
    settings = read_admin_settings()
    changes, problem = with_store(lambda store, now: merge(store, settings, bot_id, now, others=others))
    if problem:
        _warn(problem)
    return changes


def save_beside(backup: Path, settings: Settings) -> Path | None:
    """Add the database's decisions to the file beside a new backup, and return that file if it was written."""
    bot_id, known = _read_database(settings)
    if bot_id is None:
        return None
    path = file.file_in(backup.parent, bot_id)
    return path if _append(path, known | _read(file.own_file(settings, bot_id))) else None


class RestoredDecisions:
    """Collects the decisions that the restore of ``backup`` would undo, and applies them to the restored database.

    Each bot has its own decisions, and the backup may be of another bot than the database that it replaces.
    """

    def __init__(self, backup: Path, settings: Settings) -> None:
        self._backup = backup
        self._settings = settings
        self._replaced: dict[int | None, set[Decision]] = {}

    def prepare(self) -> None:
        """Save the decisions of the database that is about to be replaced, and those that came with the backup.

        The bot then finds them at its start, even if this command is killed after the restore.
        """
        owner, known = _read_database(self._settings)
        self._replaced = {owner: known}
        for bot_id in {owner, self._settings.bot_id}:
            self._collect(bot_id)

    def finish(self, *, needs_upgrade: bool) -> list[str]:
        """Apply the decisions, unless the schema is too old. Return what the command's result must say."""
        bot_id, _ = _read_database(self._settings)
        known, lines = self._collect(bot_id), []
        if not needs_upgrade and (changes := _merge_now(bot_id, known)).total():
            counts = ", ".join(f"{change}: {count:,}" for change, count in changes.items() if count)
            lines.append(f"Then repeated the later deletions and bans (players {counts}).")
        if bot_id is not None and not (beside := file.file_in(self._backup.parent, bot_id)).is_file():
            lines.append(
                f"{beside} is missing, so deletions and bans from after the backup are repeated only if this machine "
                "knows of them. If you have that file, put it there and restore again with --replace."
            )
        if needs_upgrade and known:
            lines.append("Later deletions and bans are repeated when this version of the bot starts.")
        return lines

    def _collect(self, bot_id: int | None) -> set[Decision]:
        """Return a bot's decisions from the replaced database and from beside the backup, and add them to its file."""
        known = self._replaced.get(bot_id, set())
        if bot_id is not None:
            known |= _read(file.file_in(self._backup.parent, bot_id))
            if known:
                _append(file.own_file(self._settings, bot_id), known, create_folder=True)
        return known


def _read_database(settings: Settings) -> tuple[int | None, set[Decision]]:
    """Return the database's bot and its decisions, as far as a missing, old or damaged database allows."""
    url, owner = database_url(settings.store_url), None
    known: set[Decision] = set()
    if not revision.is_missing(url):
        with contextlib.suppress(StoreError, ValueError), transaction(url) as tx:
            owner = deployment.known_owner(tx)
            known = decisions.load(tx)
            known |= access.unrecorded_decisions(tx, known)
    return owner or settings.bot_id, known


def _read(path: Path) -> set[Decision]:
    try:
        return file.read(path)
    except OSError as error:
        _warn(f"Cannot read {path}: {error.strerror}.")
        return set()


def _append(path: Path, known: set[Decision], *, create_folder: bool = False) -> bool:
    try:
        if create_folder:
            file.make_folder(path)
        file.append(path, known - file.read(path))
    except OSError as error:
        _warn(f"Cannot write {path}: {error.strerror}.")
        return False
    return True


def _warn(problem: str) -> None:
    advice = "That file carries deletions and bans through a restore, so check its permissions and its disk."
    echo(f"codemojex: warning: {problem} {advice}", err=True)
