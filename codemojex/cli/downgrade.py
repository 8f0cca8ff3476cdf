"""What `db downgrade` deletes, and the confirmation that lists it."""

from __future__ import annotations

import sys

import typer

from codemojex.cli import echo
from codemojex.config.errors import CommandError
from codemojex.store.revision import RELEASE_REVISIONS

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
"""What undoing each migration deletes.

Those before 0038 are listed together, under the first of each release. Only `deploy` undoes them, after a failed
upgrade.
"""


def losses(current_revision: str, target_revision: str) -> list[str]:
    """Return descriptions of the data that a downgrade deletes."""
    return [loss for each in LOSSES if target_revision < each <= current_revision for loss in LOSSES[each]]


def describe_bad_version(to: str) -> str:
    """Return the error for a --to that names no version that the command can return to."""
    versions = ", ".join(reversed(RELEASE_REVISIONS))
    return (
        f"must be one of {versions}, not {to!r}. To undo an upgrade by `deploy`, run "
        "`codemojex deploy --rollback`. To return to an older version, restore a backup that it made."
    )


def confirm(database: str, current_revision: str, to: str) -> None:
    """List what a downgrade to the version ``to`` deletes, and abort the command unless the user agrees."""
    deleted = losses(current_revision, RELEASE_REVISIONS[to])
    effect = "keeps every game, but deletes:" if deleted else "deletes nothing."
    echo(f"Downgrading {database} to version {to} {effect}", err=True)
    for loss in deleted:
        echo(f"  - {loss}", err=True)
    if not sys.stdin.isatty():
        raise CommandError("Nothing was changed. To downgrade without a terminal, add --yes.")
    echo("A backup is saved first.", err=True)
    if not typer.confirm("Downgrade?", err=True):
        echo("Nothing was changed.", err=True)
        raise typer.Abort
