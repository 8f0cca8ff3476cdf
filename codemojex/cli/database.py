"""The `db`, `backup` and `restore` commands."""

from __future__ import annotations

import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import asdict
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from codemojex.cli import echo
from codemojex.cli.common import Json, load_admin_settings
from codemojex.cli.deploy.handover import hand_over_to_service_build
from codemojex.concurrency import runtime
from codemojex.config.settings import Settings, settings_file

if TYPE_CHECKING:
    from codemojex.process.right_database import NewerBackups
    from codemojex.store.backups.transfer import Progress

db = typer.Typer(help="Upgrade, check, accept or copy the database.", no_args_is_help=True)

BackupFile = Annotated[Path, typer.Argument(metavar="FILE", help="The backup file.", show_default=False)]


@db.command("upgrade")
def db_upgrade(
    as_json: Json = False,
    new_game: Annotated[
        bool,
        typer.Option(
            "--new-game", help="Start afresh in an empty database, and never delete the old game's backups."
        ),
    ] = False,
) -> None:
    """Create the schema, or bring it up to date. Safe to run again.

    If the database is missing or empty although this bot has daily backups, restore one or add --new-game.
    """
    settings = load_admin_settings()
    from codemojex.process import right_database
    from codemojex.process.new_database import prepare_default_database
    from codemojex.store import revision

    prepare_default_database(settings)
    old_folders = runtime.run(lambda: right_database.allow_new_game(settings)) if new_game else []
    if revision.is_new(settings.store_url):
        runtime.run(lambda: right_database.require_database(settings))
    lines = [revision.upgrade(settings.store_url, settings.daily_tz)]
    lines += [f"The old game's backups stay in {folder} until you delete them." for folder in old_folders]
    _print_result(settings, as_json, lines, {"revision": revision.revision_at(settings.store_url)})


@db.command("downgrade")
def db_downgrade(
    to: Annotated[
        str,
        typer.Option(
            "--to",
            metavar="VERSION",
            help="Name the version to return to: 0.3.0 or later. For an older version, restore a backup that it "
            "made. To undo an upgrade by `deploy`, run `deploy --rollback` instead.",
        ),
    ],
    as_json: Json = False,
    yes: Annotated[bool, typer.Option("--yes", "-y", help="Confirm without a prompt.")] = False,
) -> None:
    """Roll back the schema to an earlier version, keeping every game. Stop all processes first.

    The command lists what it will delete and asks for confirmation; without a terminal, add --yes. It then saves a
    backup in BACKUP_DIR. If that is `off`, the backup goes beside a SQLite database, or else into the data folder.

    If `deploy` installed the bot as a systemd service, you do not need this command to undo the last upgrade. Run
    `deploy --rollback`, which returns to the previous build and downgrades the database if necessary.
    """
    from codemojex.cli import downgrade
    from codemojex.cli.safety_backups import back_up_before
    from codemojex.cli.undo import describe_undo
    from codemojex.store import backups, revision

    if to not in revision.RELEASE_REVISIONS:
        raise typer.BadParameter(downgrade.describe_bad_version(to), param_hint="--to")
    settings, target_revision = load_admin_settings(), revision.RELEASE_REVISIONS[to]
    backups.require_unused(settings.store_url)
    current_revision = revision.check_downgrade(settings.store_url, to=target_revision)
    backup_file = None
    if current_revision != target_revision:
        if not yes:
            downgrade.confirm(_display_name(settings.store_url), current_revision, to)
        backup_file = back_up_before("downgrade", settings, settings.store_url, current_revision)
        backups.require_unused(settings.store_url)  # a bot may have started in the meantime
    lines = [revision.downgrade(settings.store_url, to=target_revision)]
    if backup_file is not None:
        lines.append(describe_undo(backup_file, settings.store_url))
    _print_result(settings, as_json, lines, {"revision": target_revision, "backup": backup_file})


@db.command("accept")
def db_accept(as_json: Json = False) -> None:
    """Confirm that the database is the right one, although the bot has newer backups.

    Run this if the bot refuses a database that you or its provider have set back on purpose. It records the present
    time as the database's last use, and changes nothing else. The newer backups stay in rotation.
    """
    settings = load_admin_settings()
    from codemojex.process.right_database import accept_database

    newer = runtime.run(lambda: accept_database(settings))
    lines = [f"Accepted {_display_name(settings.store_url)} as the bot's database."]
    lines += [line for each in newer for line in _describe_rotation(settings, each)]
    if not newer:
        lines.append("No daily backup on this machine is newer than it.")
    files = [each.folder / entry.name for each in newer for entry in each.entries]
    _print_result(settings, as_json, lines, {"newer_backups": files})


def _describe_rotation(settings: Settings, newer: NewerBackups) -> Iterator[str]:
    """Say when rotation will delete each of the backups that were newer than an accepted database."""
    if newer.folder != settings.backup_folder:
        yield f"The newer backups in {newer.folder} stay until you delete them, because that is not BACKUP_DIR."
        return
    yield f"These backups in {newer.folder} are newer. To keep one, copy it elsewhere before rotation deletes it:"
    for entry in newer.entries:
        # The next backup may be taken today, and each further one a day later.
        days = newer.catalog.backups_until_deleted(entry, settings.backups_kept) - 1
        day = datetime.now(UTC) + timedelta(days=days)
        yield f"  {entry.name} ({entry.describe_origin()}) will be deleted on {day:%Y-%m-%d} at the earliest."


@db.command("check")
def db_check(as_json: Json = False) -> None:
    """Check that this version can use the schema and that a SQLite file is intact. Exits with 1 if not."""
    settings = load_admin_settings()
    from codemojex.process.connections import open_database
    from codemojex.store import revision
    from codemojex.store.errors import StoreDown
    from codemojex.store.integrity import check_integrity

    async def check() -> str | None:
        async with open_database(settings) as store:
            await check_integrity(store)
            await revision.check_indexes(store)
            await revision.check_tables(store)
            return await revision.current(store)

    try:
        current_revision = runtime.run(check)
    except (revision.SchemaError, StoreDown) as error:
        if as_json:
            _print_result(settings, as_json, [str(error)], {"ok": False})
        raise
    verdict = (
        "as this version expects" if current_revision == revision.head() else "which is newer but compatible"
    )
    message = f"The schema of {_display_name(settings.store_url)} is {current_revision}, {verdict}."
    _print_result(settings, as_json, [message], {"ok": True, "revision": current_revision})


# Accept extra arguments: Typer's error for a second URL would print that URL, including its password.
@db.command("copy", context_settings={"allow_extra_args": True})
def db_copy(
    context: typer.Context,
    target_url: Annotated[
        str,
        typer.Argument(metavar="TARGET_URL", help="postgresql://user@host/database or sqlite:///file."),
    ],
    replace: Annotated[bool, typer.Option("--replace", help="Overwrite a target that has data.")] = False,
    as_json: Json = False,
) -> None:
    """Copy all data to another SQLite or PostgreSQL database. Stop bots and workers first.

    The source is the configured database. The copy is committed only if its row counts and audit match the source's.
    If the target holds another bot's game, --replace first saves it as `db downgrade` does.
    Pass the target's password in PGPASSWORD to keep it out of the process list.
    """
    if context.args:
        context.fail("Give only the target URL; DATABASE_URL names the source")
    hand_over_to_service_build()
    settings = load_admin_settings()
    from codemojex.audit import audit
    from codemojex.cli.safety_backups import OtherGame
    from codemojex.process.right_database import require_database
    from codemojex.store import backups, revision

    runtime.run(lambda: require_database(settings))
    now, other_game = datetime.now(UTC), OtherGame("copy", settings, target_url)
    with _progress_bar() as progress:
        result = backups.copy_database(
            settings.store_url,
            target_url,
            lambda tx: {violation.name: violation.count for violation in audit(tx, now).violations},
            replace=replace,
            on_other_owner=other_game.save,
            progress=progress,
        )
    target = _display_name(target_url)
    counts = ", ".join(f"{name}: {result.rows[name]:,}" for name in ("players", "games", "guesses"))
    verdict = "The audit is clean."
    if result.violations:
        verdict = f"Source and copy have the same audit violations: {', '.join(result.violations)}."
    lines = [
        f"Copied {_display_name(settings.store_url)} to {target} ({counts}).",
        f"Row counts match in all {len(result.rows)} tables. {verdict}",
        *other_game.lines,
        "To use the copy, set DATABASE_URL to the target and start the bot.",
    ]
    fields = {"target": target, "revision": revision.head(), "backup": other_game.file, **asdict(result)}
    _print_result(settings, as_json, lines, fields)


def backup(
    file: BackupFile,
    replace: Annotated[
        bool, typer.Option("--replace", help="Overwrite FILE if it is a backup or empty.")
    ] = False,
    as_json: Json = False,
) -> None:
    """Back up the database to a file. Safe while the bot is running.

    A running bot also takes a backup every day, in BACKUP_DIR. If the database is empty or older than those backups,
    this command overwrites nothing, and exits with 1 even after it has written a new file.
    """
    settings = load_admin_settings()
    from rich.filesize import decimal

    from codemojex.cli.decisions import save_beside
    from codemojex.process.right_database import require_database
    from codemojex.store import backups

    if replace:  # an empty or abandoned database must not overwrite a backup of the right one
        runtime.run(lambda: require_database(settings))
    with _reporting_unattended_failure(settings):
        result = backups.back_up(settings.store_url, file, replace=replace)
    source = _display_name(settings.store_url)
    details = f"{decimal(result.size_bytes)}, schema {result.revision}, players: {result.players:,}"
    lines = [f"Backed up {source} to {file} ({details})."]
    if decisions_file := save_beside(file, settings):
        lines.append(f"Keep {decisions_file} with it, so that a restore repeats later deletions and bans.")
    if result.format == "sqlite" and not source.startswith("sqlite"):
        lines.append(
            "pg_dump is unsafe through a connection pooler, so this backup is a SQLite file. "
            "`codemojex restore FILE` loads it into PostgreSQL."
        )
    _print_result(settings, as_json, lines, {"file": file.absolute(), **asdict(result)})
    if not replace:  # an operator may save such a database on purpose, but a cron job must report it
        runtime.run(lambda: require_database(settings))


@contextmanager
def _reporting_unattended_failure(settings: Settings) -> Iterator[None]:
    """Let `doctor` and the alerts report a cron job that cannot write its backup. Its output usually reaches no one."""
    from codemojex.store.backups import Unwritable
    from codemojex.upkeep.backups.catalog import Failure
    from codemojex.upkeep.backups.status import set_fallback_failure

    has_daily_backups = settings.backup_folder is not None  # the status then describes those
    try:
        yield
    except Unwritable as error:
        if not has_daily_backups and not sys.stderr.isatty():
            reason = f"`codemojex backup` failed. {error}".encode(errors="replace").decode()
            set_fallback_failure(settings, Failure(at=datetime.now(UTC), reason=reason))
        raise
    if not has_daily_backups:
        set_fallback_failure(settings, None)


def restore(
    file: BackupFile,
    replace: Annotated[
        bool, typer.Option("--replace", help="Overwrite a database that is not empty. Its data is lost.")
    ] = False,
    as_json: Json = False,
) -> None:
    """Restore the database from a backup. Stop bots and workers first.

    Players who have since been deleted or banned stay so. A restore that fails or is interrupted changes nothing. If
    the database holds the game of another bot than the backup, --replace first saves it as `db downgrade` does.
    """
    settings = load_admin_settings()
    from codemojex.cli.decisions import RestoredDecisions
    from codemojex.cli.safety_backups import OtherGame
    from codemojex.process.new_database import prepare_default_database
    from codemojex.store import backups, revision

    prepare_default_database(settings)
    other_game, decisions = (
        OtherGame("restore", settings, settings.store_url),
        RestoredDecisions(file, settings),
    )
    decisions.prepare()
    result = backups.restore(
        settings.store_url,
        file,
        replace=replace,
        on_other_owner=other_game.save,
        accept=True,
    )
    lines = [
        f"Restored {file} to {_display_name(settings.store_url)} "
        f"(schema {result.revision}, players: {result.players:,})."
    ]
    if result.replaced_players is not None:
        lines.append(f"Replaced the previous data (players: {result.replaced_players:,}).")
    lines += other_game.lines
    if result.damaged_files:
        lines.append(f"The previous database was damaged. Its files were moved to {result.damaged_files}.")
    if needs_upgrade := result.revision != revision.head():
        lines.append("Run `codemojex db upgrade` next, unless you are rolling back to an older release.")
    lines += decisions.finish(needs_upgrade=needs_upgrade)
    if result.maintenance:
        lines.append(
            "Maintenance mode is on, as it was when the backup was made. "
            "Incoming messages are held until `codemojex maintenance off`."
        )
    if days := settings.games_kept_days:
        lines.append(
            f"GAMES_KEPT_DAYS={days}: older games will be deleted at the next start. Set it to 0 to keep them."
        )
    fields = {
        "file": file.absolute(),
        "needs_upgrade": needs_upgrade,
        "backup": other_game.file,
        **asdict(result),
    }
    _print_result(settings, as_json, lines, fields)


def _display_name(url: str) -> str:
    """Return a database URL for display: without a password, and with an absolute path for SQLite."""
    from codemojex.store.urls import database_url, display_url

    parsed_url = database_url(url)
    if parsed_url.get_backend_name() == "sqlite":
        return f"sqlite:///{Path(parsed_url.database or '').absolute()}"
    return display_url(parsed_url)


def _print_result(settings: Settings, as_json: bool, lines: list[str], fields: Mapping[str, object]) -> None:
    """Print a command's result and the settings file it used."""
    from emq.cli.shell import print_json

    file = settings_file()
    if as_json:
        print_json(
            {
                "database": _display_name(settings.store_url),
                "settings_file": file,
                **fields,
                "message": " ".join(lines),
            }
        )
        return
    for line in (*lines, f"Settings file: {file or 'none found'}"):
        echo(line)


@contextmanager
def _progress_bar() -> Iterator[Progress]:
    """Show a progress bar on stderr, if that is a terminal."""
    from rich import progress
    from rich.console import Console

    console = Console(stderr=True)
    columns = (
        "{task.description:<22}",
        progress.BarColumn(),
        progress.TaskProgressColumn(),
        "{task.completed:,} rows",
        "{task.elapsed:.0f} s",  # rich's own timer would stop after the last row, while the audit still runs
    )
    with progress.Progress(*columns, console=console, transient=True, disable=not console.is_terminal) as bar:
        task = bar.add_task("Preparing", total=None)
        yield lambda step, done, total: bar.update(task, description=step, completed=done, total=total)
