"""The `init` command."""

from __future__ import annotations

import os
import re
import shlex
import sys
from collections.abc import Iterator, Mapping
from dataclasses import asdict
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer
from pydantic import SecretStr

from codemojex.cli import echo
from codemojex.cli.alerts import offer_alerts
from codemojex.cli.bot_api import call_telegram
from codemojex.cli.common import Json
from codemojex.cli.output import show_json
from codemojex.cli.redaction import redact_url
from codemojex.cli.time_zone import offer_time_zone
from codemojex.concurrency import runtime
from codemojex.config.comments import is_comment
from codemojex.config.env_file import EnvFile
from codemojex.config.errors import CommandError
from codemojex.config.file_access import restrict_settings_file
from codemojex.config.secret_files import FILE_VARIABLES
from codemojex.config.settings import VARIABLE_NAMES, BadSettings, Settings, read_settings, settings_file
from codemojex.config.sources import current_file, find_sources

if TYPE_CHECKING:
    from telegram import Bot

    from codemojex.process.right_database import Diagnosis

MAX_TOKEN_LENGTH = 1_024

_PICTURE = Path(__file__).parents[1] / "bot" / "profile_picture.png"
_TOKEN_PATTERN = re.compile(r"[0-9]+:[A-Za-z0-9_-]+")
# Games are not listed, because a new database may be about to receive years of them from `restore` or `db copy`.
_DEFAULT_RETENTION_DAYS = {"NOTICES_KEPT_DAYS": "14", "POISON_KEPT_DAYS": "14"}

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
    Existing lines are kept. For a new database, retention periods are added for sent messages and failed updates.
    If another bot uses the default data folder, this bot gets its own.
    """
    from codemojex.cli.doctor.checks import run_checks
    from codemojex.cli.doctor.findings import Level, print_findings
    from codemojex.cli.doctor.storage import LOST_DATA
    from codemojex.process.new_database import prepare_default_database
    from codemojex.store import revision
    from codemojex.store.errors import StoreError
    from codemojex.telemetry.logs import start_logs

    file = _open_settings_file()
    saved_values = {name: entry.value for name, entry in file.entries.items() if entry.value}
    token_from_file = None if token.strip() else _token_from_secret_file(file)
    known_token = token.strip() or token_from_file or saved_values.get("TELEGRAM_TOKEN")
    settings, username = _verified_settings(file, known_token)
    changes = _changes_from_environment(
        file, saved_values, None if token_from_file else settings.token(), replace
    )
    start_logs(settings)
    restrict_settings_file()
    added_values: dict[str, str] = {}
    try:
        prepare_default_database(settings)
        diagnosis = runtime.run(lambda: _diagnose(settings, saved_values))
        if not diagnosis.refusal and (folder := runtime.run(lambda: _make_separate_home_if_needed(settings))):
            settings = settings.model_copy(update={"codemojex_home": folder})
            added_values["CODEMOJEX_HOME"] = str(folder)
            diagnosis = runtime.run(lambda: _diagnose(settings, saved_values))
        previous_url = diagnosis.previous_url and redact_url(diagnosis.previous_url)
        if diagnosis.refusal and not previous_url:
            raise diagnosis.refusal
        # Retention stays off if players were left in another database, or it would delete history that is copied later.
        if is_new := not previous_url and revision.is_new(settings.store_url):
            added_values |= _absent(file, _DEFAULT_RETENTION_DAYS)
    except (StoreError, BadSettings):
        file.update(changes)  # so that the next attempt does not ask for the token again
        raise
    # Write everything at once, and before creating the database. After an interruption it would no longer count as new.
    if changes or added_values:
        file.update(changes | added_values)
    progress = partial(echo, err=as_json)
    progress(f"Saved the settings for @{username} in {file.path}")
    for line in _describe_added_values(added_values):
        progress(line)
    is_interactive = not known_token and not as_json  # a script that supplies the token expects no question
    # Another zone would shift the days of existing players, so only a new database gets the question.
    settings = offer_time_zone(settings, file, may_ask=is_interactive and is_new and sys.stdin.isatty())
    progress(revision.upgrade(settings.store_url, settings.daily_tz))
    if is_interactive:
        offer_alerts(settings, file)
    findings = runtime.run(lambda: run_checks(read_settings()))
    # A loss is expected while the game is still in the previous database. The advice to copy it follows below.
    findings = [finding for finding in findings if finding.what != LOST_DATA]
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
        if diagnosis.refusal:
            echo(f"If that database is gone, you need a backup instead. {diagnosis.refusal}")
        if ok:
            echo(
                f"\nTo give the bot a picture, send /setuserpic to @BotFather, and then this photo:\n  {_PICTURE}"
            )
            echo(f"\nTo install the bot as a service, run this in this folder: codemojex{option} deploy")
            echo(f"To try it in this terminal first: codemojex{option} up")
    if not ok:
        raise SystemExit(1)


def _open_settings_file() -> EnvFile:
    """Return the settings file, or a new one that is not written yet."""
    path = settings_file() or Path(".env")
    if not path.parent.is_dir():
        raise BadSettings(f"Cannot write the settings file {path}: its folder does not exist.")
    return (path.exists() and current_file()) or EnvFile(path, _FILE_HEADER)


def _token_from_secret_file(file: EnvFile) -> str | None:
    source = find_sources(["TELEGRAM_TOKEN"], file)["TELEGRAM_TOKEN"]
    return source.value if source.secret_file else None


def _verified_settings(file: EnvFile, token: str | None) -> tuple[Settings, str]:
    """Return the settings with a token that Telegram accepts, and the bot's username. Ask for a missing token."""
    settings = read_settings(_env_file=... if file.path.exists() else None, telegram_token=token)
    token, username = (
        _verify_token(settings, settings.token()) if settings.telegram_token else _ask_for_token(settings)
    )
    return settings.model_copy(update={"telegram_token": SecretStr(token)}), username


def _changes_from_environment(
    file: EnvFile, saved_values: Mapping[str, str], token: str | None, replace: bool
) -> dict[str, str]:
    """Return the token and the exported settings that the file lacks. Ask before replacing a saved value."""
    new_values = {
        name: value
        for name in VARIABLE_NAMES
        if (value := os.environ.get(name, "").strip("\r\n")) and not is_comment(name, value)
    }
    if token:
        new_values["TELEGRAM_TOKEN"] = token
    for name, variable in FILE_VARIABLES.items():
        if variable in new_values:  # the secret stays in its own file
            new_values.pop(name, None)
        # The two forms exclude each other, so saving one clears the other.
        if name in new_values or variable in new_values:
            new_values = {key: "" for key in (name, variable) if key in saved_values} | new_values
    changes = {name: value for name, value in new_values.items() if saved_values.get(name) != value}
    if not replace and (conflicts := ", ".join(name for name in changes if name in saved_values)):
        conflict = f"{file.path} has a different {conflicts}"
        if not (sys.stdin.isatty() and typer.confirm(f"{conflict}. Replace it?", err=True)):
            raise BadSettings(f"{conflict} and was not changed; add --replace to overwrite it.")
    return changes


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


async def _diagnose(settings: Settings, saved_values: Mapping[str, str]) -> Diagnosis:
    """Compare the database with the backups, and with the databases that were used before."""
    from codemojex.process.right_database import diagnose

    saved_home = Path(saved_values.get("CODEMOJEX_HOME", settings.home))
    default_url = settings.model_copy(update={"database_url": None, "codemojex_home": saved_home}).store_url
    previous_urls = [url for url in (saved_values.get("DATABASE_URL"), default_url) if url]
    return await diagnose(settings, previous_urls)


def _absent(file: EnvFile, values: Mapping[str, str]) -> dict[str, str]:
    """Return the values that neither the file nor the environment sets. An empty value counts as set."""
    sources = find_sources(values, file)
    return {name: value for name, value in values.items() if sources[name].kind == "default"}


def _describe_added_values(values: Mapping[str, str]) -> Iterator[str]:
    if "CODEMOJEX_HOME" in values:
        yield f"Another bot uses the default data folder: wrote CODEMOJEX_HOME={values['CODEMOJEX_HOME']}."
    if periods := [f"{name}={values[name]}" for name in _DEFAULT_RETENTION_DAYS if name in values]:
        yield f"New database: wrote {', '.join(periods)}."
        yield "Older sent messages and failed updates will be deleted. Set these to 0 to keep them."
