"""The backups that a command takes before it destroys data. See `store.safety_copies` for when they are deleted."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path

from codemojex.cli import echo
from codemojex.cli.undo import describe_undo
from codemojex.config.settings import Settings
from codemojex.store import backups, safety_copies
from codemojex.store.backups.access import sqlite_path, transaction
from codemojex.store.urls import database_url
from codemojex.store.usage import read_usage


def back_up_before(action: str, settings: Settings, url: str, label: str) -> Path:
    """Back up the database at ``url`` to a new file, named after ``action`` and ``label``, and return its path.

    Raises:
        StoreError: no backup was written.
    """
    sqlite_file = sqlite_path(database_url(url))
    if settings.backup_dir is None:
        settings.make_home()  # with external servers, nothing else may have created the default folder's parent
    folder = settings.backup_folder or (sqlite_file.parent if sqlite_file else settings.make_home())
    file = folder.absolute() / f"before-{action}-{label}-{datetime.now(UTC):%Y%m%dT%H%M%S.%f}.backup"
    try:
        backups.back_up(url, file, require_pg_dump=False)
    except backups.Unwritable as error:
        raise backups.Unwritable(
            f"The {action} needs a backup, so nothing was changed. {error} To use another folder, set BACKUP_DIR."
        ) from None
    with transaction(database_url(url)) as tx:
        owner = read_usage(tx, count_up_to=1).bot_id
    if owner == settings.bot_id:  # this bot's daily backups cannot replace a copy of another bot's game
        safety_copies.label(file, owner)
    return file


@dataclass(slots=True)
class OtherGame:
    """Saves another bot's game before the command ``action`` overwrites the database at ``url``.

    Attributes:
        file: the saved game; None if there was none to save.
        lines: what the command's result must say about it.
    """

    action: str
    settings: Settings
    url: str = field(repr=False)
    file: Path | None = None
    lines: list[str] = field(default_factory=list)

    def save(self, owner: int, new_owner: int | None) -> None:
        """Back up the game of bot ``owner``. Raises `StoreError` if no backup was written."""
        self.file = back_up_before(self.action, self.settings, self.url, str(owner))
        echo(f"Saved the game of bot {owner} to {self.file}.", err=True)
        self.lines.append(
            f"The previous data belonged to bot {owner}, but the new data belongs to "
            f"{'no bot' if new_owner is None else f'bot {new_owner}'}. "
            f"{describe_undo(self.file, self.url)}"
        )
