"""The backups that a command takes before it destroys data. The rotation of daily backups never deletes them."""

from __future__ import annotations

from datetime import UTC, datetime
from pathlib import Path

from codemojex.config.settings import Settings
from codemojex.store import backups
from codemojex.store.backups.access import sqlite_path
from codemojex.store.urls import database_url


def back_up_before(action: str, settings: Settings, label: str) -> Path:
    """Back up the database to a new file, whose name contains ``action`` and ``label``, and return its path.

    Raises:
        StoreError: no backup was written.
    """
    sqlite_file = sqlite_path(database_url(settings.store_url))
    folder = settings.backup_folder or (sqlite_file.parent if sqlite_file else settings.make_home())
    file = folder.absolute() / f"before-{action}-{label}-{datetime.now(UTC):%Y%m%dT%H%M%S.%f}.backup"
    try:
        backups.back_up(settings.store_url, file, require_pg_dump=False)
    except backups.Unwritable as error:
        raise backups.Unwritable(
            f"The {action} needs a backup, so nothing was changed. {error} To use another folder, set BACKUP_DIR."
        ) from None
    return file
