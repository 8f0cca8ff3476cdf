"""The `db`, `backup` and `restore` commands."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer

from codemojex import background
from codemojex.cli import echo
from codemojex.cli.common import load_settings

db = typer.Typer(help="The database's schema.", no_args_is_help=True)


@db.command("upgrade")
def db_upgrade() -> None:
    """Create the schema, or bring it up to date. Safe to run again."""
    settings = load_settings()
    from codemojex.store import revision

    if settings.database_url is None:
        settings.make_home()
    echo(revision.upgrade(settings.store_url, settings.daily_tz))


@db.command("downgrade")
def db_downgrade(
    force: Annotated[
        bool, typer.Option("--force", help="Proceed even if points of deleted games are lost.")
    ] = False,
) -> None:
    """Return the schema to the previous release, keeping every game. Stop this version's processes first."""
    settings = load_settings()
    from codemojex.store import backups, revision

    backups.require_unused(settings.store_url)
    echo(revision.downgrade(settings.store_url, force=force))
    echo(
        "Release 2272a5b deletes old data by default. To keep it, set NOTICES_KEPT_DAYS=0 and GAMES_KEPT_DAYS=0."
    )


@db.command("check")
def db_check() -> None:
    """Say whether tables, indexes and constraints are what this version of the code needs; exit code 1 if not."""
    settings = load_settings()

    async def check() -> str:
        from codemojex.process.connections import open_database
        from codemojex.store import revision

        async with open_database(settings) as store:
            await revision.check_indexes(store)
            await revision.check_tables(store)
            return f"the schema is {revision.head()}, as this version expects"

    echo(background.run(check))


BackupFile = Annotated[Path, typer.Argument(metavar="FILE", help="The backup: one file.", show_default=False)]


def backup(
    file: BackupFile,
    replace: Annotated[
        bool, typer.Option("--replace", help="Take the place of a backup of that name.")
    ] = False,
) -> None:
    """Write the database to a file, while everything runs."""
    settings = load_settings()
    from codemojex.store import backups

    backups.back_up(settings.store_url, file, replace=replace)
    echo(f"{file} has what the database held just now")


def restore(
    file: BackupFile,
    replace: Annotated[
        bool, typer.Option("--replace", help="Also where the database is not empty; what is in it is lost.")
    ] = False,
) -> None:
    """Make the database what it was when a backup was written. Bots and workers have to be stopped."""
    settings = load_settings()
    from codemojex.store import backups, revision

    if settings.database_url is None:
        settings.make_home()
    found = backups.restore(settings.store_url, file, replace=replace)
    echo(f"the database is what it was when {file} was written")
    if found != revision.head():
        echo(
            f"it is at revision {found}: `codemojex db upgrade` brings it to {revision.head()}; skip that to roll back"
        )
    if days := settings.games_kept_days:
        echo(
            f"GAMES_KEPT_DAYS={days}: older games will be deleted at the next start. Set it to 0 to keep them."
        )
