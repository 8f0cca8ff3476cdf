"""The `init` command."""

from __future__ import annotations

import os
import re
import shlex
import sys
from collections.abc import Callable, Mapping
from dataclasses import asdict
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer
from pydantic import SecretStr

from codemojex.cli import echo
from codemojex.cli.bot_api import call_telegram
from codemojex.cli.common import Json
from codemojex.cli.output import show_json
from codemojex.cli.redaction import redact_url
from codemojex.concurrency import runtime
from codemojex.config.env_file import EnvFile
from codemojex.config.errors import CommandError
from codemojex.config.settings import SETTING_NAMES, BadSettings, Settings, read_settings, settings_file
from codemojex.config.sources import current_file, find_sources

if TYPE_CHECKING:
    from telegram import Bot

MAX_TOKEN_LENGTH = 1_024

_TOKEN_PATTERN = re.compile(r"[0-9]+:[A-Za-z0-9_-]+")
_DEFAULT_RETENTION_DAYS = {"NOTICES_KEPT_DAYS": "14", "GAMES_KEPT_DAYS": "90", "POISON_KEPT_DAYS": "14"}

_FILE_HEADER = """\
# Settings for codemojex. Run `codemojex settings` for the full list.
# Without these two, the bot uses SQLite and an embedded queue server in CODEMOJEX_HOME:
# DATABASE_URL=postgresql+psycopg://user:password@host/name
# REDIS_URL=redis://host:6379/0
"""


def init(
    token: Annotated[
        str,
        typer.Option(
            envvar="TELEGRAM_TOKEN", help="Bot token from @BotFather. If omitted, you are prompted for it."
        ),
    ] = "",
    replace: Annotated[
        bool,
        typer.Option("--replace", help="Overwrite settings that already have different values in the file."),
    ] = False,
    as_json: Json = False,
) -> None:
    """Set up a bot: write `.env`, create the database and run the checks.

    Settings from the environment are saved too, so that later commands use the same servers.
    Existing lines are kept. For a new database, retention periods are added.
    If another bot uses the default data folder, this bot gets its own.
    """
    from codemojex.cli.doctor.checks import print_findings, run_checks
    from codemojex.cli.doctor.findings import Level

    file = _open_settings_file()
    saved_values = {name: entry.value for name, entry in file.entries.items() if entry.value}
    username = _save_settings(file, saved_values, token, replace)
    progress = partial(echo, err=as_json)
    progress(f"Saved the settings for @{username} in {file.path}")
    if folder := runtime.run(lambda: _make_separate_home_if_needed(read_settings())):
        _open_settings_file().update({"CODEMOJEX_HOME": str(folder)})
        progress(
            f"Another bot uses the default data folder: wrote CODEMOJEX_HOME={folder} to {file.path.name}."
        )
    previous_url = _prepare_database(saved_values, progress)
    findings = runtime.run(lambda: run_checks(read_settings()))
    ok = all(finding.level is not Level.FAILED for finding in findings)
    if as_json:
        checks = [asdict(finding) for finding in findings]
        show_json(
            {"ok": ok, "bot": username, "file": file.path, "data_left_in": previous_url, "findings": checks}
        )
    else:
        print_findings(findings)
        option = "" if file.path == Path(".env").absolute() else f" --env-file {shlex.quote(str(file.path))}"
        if previous_url:
            echo(
                f"\nThis database is empty. No players or games were copied from {previous_url}.\n"
                "To copy them, stop the bot and run this with the new DATABASE_URL as TARGET_URL:\n"
                f"  DATABASE_URL={shlex.quote(previous_url)} codemojex{option} db copy TARGET_URL"
            )
        if ok:
            echo(f"\nNext, in this folder: codemojex{option} up")
    if not ok:
        raise SystemExit(1)


def _open_settings_file() -> EnvFile:
    """Return the settings file, or a new one that is not written yet."""
    path = settings_file() or Path(".env")
    if not path.parent.is_dir():
        raise BadSettings(f"Cannot write the settings file {path}: its folder does not exist.")
    file = (path.exists() and current_file()) or EnvFile(path, _FILE_HEADER)
    # Check every line, even overridden ones, because a stray quote could lose settings when the file is rewritten.
    file.check(SETTING_NAMES)
    return file


def _save_settings(file: EnvFile, saved_values: Mapping[str, str], token: str, replace: bool) -> str:
    """Validate the token and the exported settings, write them to the file, and return the bot's username."""
    settings = read_settings(
        _env_file=... if file.path.exists() else None,
        telegram_token=token.strip() or saved_values.get("TELEGRAM_TOKEN"),
    )
    token, username = (
        _verify_token(settings, settings.token()) if settings.telegram_token else _ask_for_token(settings)
    )
    new_values = {
        name: value for name in SETTING_NAMES if (value := os.environ.get(name, "").strip("\r\n"))
    } | {"TELEGRAM_TOKEN": token}
    changes = {name: value for name, value in new_values.items() if saved_values.get(name) != value}
    if not replace and (conflicts := ", ".join(name for name in changes if name in saved_values)):
        conflict = f"{file.path} has a different {conflicts}"
        if not (sys.stdin.isatty() and typer.confirm(f"{conflict}. Replace it?", err=True)):
            raise BadSettings(f"{conflict} and was not changed; add --replace to overwrite it.")
    if changes:
        file.update(changes)
    return username


def _ask_for_token(settings: Settings) -> tuple[str, str]:
    """Read a token from standard input and verify it. On a terminal, ask until one is valid."""
    if not sys.stdin.isatty():
        line = sys.stdin.buffer.readline(MAX_TOKEN_LENGTH + 1)
        return _verify_token(settings, line.decode("utf-8-sig", "replace").strip())
    echo("To create a bot and get its token, send /newbot to @BotFather in Telegram.", err=True)
    while True:
        try:
            return _verify_token(
                settings, typer.prompt("Token (stays hidden)", hide_input=True, err=True).strip()
            )
        except CommandError as error:
            echo(error, err=True)


def _verify_token(settings: Settings, token: str) -> tuple[str, str]:
    """Check the token with Telegram, and return it with the bot's username."""
    if len(token) > MAX_TOKEN_LENGTH:
        raise BadSettings(f"TELEGRAM_TOKEN must be at most {MAX_TOKEN_LENGTH:,} characters long.")
    if token and not _TOKEN_PATTERN.fullmatch(token):
        raise BadSettings("TELEGRAM_TOKEN must look like 123456789:AAHdqTcvCH1vGWJxfSeofSAs0K5PA")

    async def username(bot: Bot) -> str:
        return str(bot.username)

    return token, call_telegram(settings.model_copy(update={"telegram_token": SecretStr(token)}), username)


async def _make_separate_home_if_needed(settings: Settings) -> Path | None:
    """Create and return a separate data folder if another bot already uses the default one. Otherwise return None."""
    from codemojex.process import data_folder
    from codemojex.process.connections import load_claimant

    # An exported variable overrides the file, even if it is empty.
    is_configured = "codemojex_home" in settings.model_fields_set or "CODEMOJEX_HOME" in os.environ
    if is_configured or settings.database_url is not None or settings.bot_id is None:
        return None
    home, claimant = settings.make_home(), await load_claimant(settings)
    if claimant.bot_id == settings.bot_id and (
        not claimant.is_new or data_folder.reserve(home, claimant) == home
    ):
        return None
    return data_folder.make_subfolder(home, settings.bot_id)


def _prepare_database(saved_values: Mapping[str, str], progress: Callable[[str], None]) -> str | None:
    """Create or upgrade the schema.

    If this database has no players but a previously used database may have some, return that database's redacted URL.
    """
    from codemojex.store import revision
    from codemojex.telemetry.logs import start_logs

    settings = read_settings()
    start_logs(settings)
    if settings.database_url is None:
        settings.make_home()
    is_new = revision.is_new(settings.store_url)
    progress(revision.upgrade(settings.store_url, settings.daily_tz))
    if previous_url := runtime.run(lambda: _find_previous_database_url(settings, saved_values)):
        return redact_url(
            previous_url
        )  # leave retention off, or it would delete history that is copied later
    if is_new:
        _enable_retention(progress)
    return None


async def _find_previous_database_url(settings: Settings, saved_values: Mapping[str, str]) -> str | None:
    """Return the URL of a previously used database that may have players, if the configured database has none.

    The candidates are the DATABASE_URL that was saved in the settings file and the default SQLite file.
    """
    from codemojex.process.connections import read_database_usage
    from codemojex.store.errors import MalformedDatabaseUrl, StoreError

    if (await read_database_usage(settings.store_url)).players:
        return None
    default_url = read_settings(
        database_url=None, codemojex_home=saved_values.get("CODEMOJEX_HOME", settings.home)
    ).store_url
    for url in filter(None, (saved_values.get("DATABASE_URL"), default_url)):
        try:
            if (await read_database_usage(url)).may_have_players_for(settings.bot_id):
                return url
        except MalformedDatabaseUrl:
            continue
        except StoreError:
            return url  # an unavailable database may still have players
    return None


def _enable_retention(progress: Callable[[str], None]) -> None:
    """Write a retention period for each retention setting that is absent. An empty value counts as present."""
    file = _open_settings_file()
    sources = find_sources(_DEFAULT_RETENTION_DAYS, file)
    if new_values := {
        name: days for name, days in _DEFAULT_RETENTION_DAYS.items() if sources[name].kind == "default"
    }:
        file.update(new_values)
        progress(
            f"New database: wrote {', '.join(f'{name}={days}' for name, days in new_values.items())} "
            f"to {file.path.name}."
        )
        progress("Older data will be deleted. Set these to 0 to keep everything.")
