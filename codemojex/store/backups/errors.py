"""Errors of backup, restore and copy."""

from __future__ import annotations

from pathlib import Path

from sqlalchemy import URL

from codemojex.store.errors import StoreError
from codemojex.store.urls import display_url


class BadBackup(StoreError):
    """A backup, restore or copy was refused or rolled back."""


class Unwritable(BadBackup):
    """A file or its folder cannot be written."""


class ClientProgramError(BadBackup):
    """pg_dump or pg_restore is missing, is too old or has failed."""


class DamagedBackup(BadBackup):
    """A backup file is truncated or corrupt."""

    def __init__(self, file: Path, reason: str) -> None:
        super().__init__(f"{file} is damaged or incomplete ({reason}); use another backup.")


class NotABackup(BadBackup):
    """A file does not hold a codemojex database."""

    def __init__(self, file: Path) -> None:
        super().__init__(f"{file} is not a codemojex backup.")


class InUse(BadBackup):
    """Another process is connected to the database."""

    def __init__(self, url: URL, reason: str) -> None:
        super().__init__(
            f"The database at {display_url(url)} is in use ({reason}). Stop bots, workers and other clients first."
        )


class NotEmpty(BadBackup):
    """The target has data that would be overwritten."""

    def __init__(self, url: URL) -> None:
        super().__init__(
            f"The database at {display_url(url)} is not empty; add --replace to overwrite its data."
        )
