"""The precautions of `db downgrade`: a confirmation that lists the losses, and a backup."""

from __future__ import annotations

from datetime import UTC, datetime
from pathlib import Path

import typer

from codemojex.cli import echo
from codemojex.config.settings import Settings
from codemojex.store import backups
from codemojex.store.backups.access import sqlite_path
from codemojex.store.revision import RELEASE_REVISIONS
from codemojex.store.urls import database_url

LOSSES = {
    "0041": (
        "the groups' weekly contests: their members, days won and streaks",
        "the pauses of daily posts",
    ),
    "0040": (),
    "0039": (),
    "0038": ("the state of the messages about friends' results", "the names stored with friend requests"),
    "0031": (
        "all friendships, friend requests and friend links",
        "the people seen in groups",
        "the spots that hints revealed",
        "the closing messages of a daily puzzle that are not yet queued",
    ),
    "0025": (
        "all points and rating changes",
        "the Mini App's notes and reviews",
        "the blind mode preference and the time zones of reminders",
        "pending rematch invitations",
    ),
}
"""What undoing each migration deletes. Those before 0038 are listed together, under the first of each release."""


def losses(current_revision: str, target_revision: str) -> list[str]:
    """Return descriptions of the data that a downgrade deletes."""
    return [loss for each in LOSSES if target_revision < each <= current_revision for loss in LOSSES[each]]


def confirm(database: str, current_revision: str, to: str) -> None:
    """List what a downgrade to the version ``to`` deletes, and abort the command unless the user agrees."""
    deleted = losses(current_revision, RELEASE_REVISIONS[to])
    effect = "keeps every game, but deletes:" if deleted else "deletes nothing."
    echo(f"Downgrading {database} to version {to} {effect}", err=True)
    for loss in deleted:
        echo(f"  - {loss}", err=True)
    echo("A backup is saved first. To choose another version, use --to.", err=True)
    if not typer.confirm("Downgrade?", err=True):
        echo("Nothing was changed.", err=True)
        raise typer.Abort


def back_up(settings: Settings, current_revision: str) -> Path:
    """Back up the database to a new file, which the rotation of daily backups never deletes, and return its path.

    Raises:
        StoreError: no backup was written.
    """
    sqlite_file = sqlite_path(database_url(settings.store_url))
    folder = settings.backup_folder or (sqlite_file.parent if sqlite_file else settings.make_home())
    name = f"before-downgrade-{current_revision}-{datetime.now(UTC):%Y%m%dT%H%M%S.%f}.backup"
    file = folder.absolute() / name
    try:
        backups.back_up(settings.store_url, file, require_pg_dump=False)
    except backups.Unwritable as error:
        raise backups.Unwritable(
            f"The downgrade needs a backup, so nothing was changed. {error} To use another folder, set BACKUP_DIR."
        ) from None
    return file
