"""The `init` command."""

from __future__ import annotations

import os
import re
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer
from dotenv import dotenv_values

from codemojex import background
from codemojex.cli import echo
from codemojex.cli.bot_api import ask_telegram
from codemojex.settings import BadSettings, Settings, read_settings

if TYPE_CHECKING:
    from telegram import Bot

_FILE = Path(".env")
_TOKEN = re.compile(r"[0-9]+:[A-Za-z0-9_-]+")
_RETENTION = {"NOTICES_KEPT_DAYS": "14", "GAMES_KEPT_DAYS": "90", "POISON_KEPT_DAYS": "14"}

_HEAD = """\
# Settings of codemojex in this folder; `codemojex settings` explains every one.
# Without these two, a database file and a queue server of its own lie in CODEMOJEX_HOME:
# DATABASE_URL=postgresql+psycopg://user:password@host/name
# REDIS_URL=redis://host:6379/0
"""


def init(
    token: Annotated[
        str, typer.Option(envvar="TELEGRAM_TOKEN", help="From @BotFather. Without it you are asked.")
    ] = "",
    replace: Annotated[
        bool, typer.Option("--replace", help="Write over settings that .env has with other values.")
    ] = False,
) -> None:
    """Set a bot up in this folder: write `.env`, make the database, check everything.

    What the environment says of other settings is written down as well, so that every later command finds the same
    servers. What `.env` says already stays as it is. For a new database, retention periods are written too.
    """
    given = {name: value for name in _names() if (value := os.environ.get(name))}
    had = {name: value for name, value in dotenv_values(_FILE, encoding="utf-8").items() if value}
    token = token.strip() or had.get("TELEGRAM_TOKEN", "")
    token, username = _accepted(token) if token else _asked()
    new = {
        name: value for name, value in {**given, "TELEGRAM_TOKEN": token}.items() if had.get(name) != value
    }
    if other := [name for name in new if name in had]:
        _may_replace(other, replace)
    if new:
        _write(new)
    echo(f"@{username} it is. Its settings are in {_FILE.absolute()}")
    _prepare()


def _names() -> list[str]:
    return [name.upper() for name in Settings.model_fields]


def _asked() -> tuple[str, str]:
    """A token that Telegram knows, and the bot's name; a person is asked until there is one."""
    if not sys.stdin.isatty():
        return _accepted(sys.stdin.readline().strip())
    echo("Write /newbot to @BotFather in Telegram: it makes a bot and answers with its token.")
    while True:
        try:
            return _accepted(typer.prompt("Token (stays hidden)", hide_input=True).strip())
        except BadSettings as error:
            echo(error, err=True)


def _accepted(token: str) -> tuple[str, str]:
    """The token, and the name of its bot as Telegram tells it.

    Raises:
        BadSettings: it is none, Telegram does not know it, or does not answer.
    """
    if token and not _TOKEN.fullmatch(token):
        raise BadSettings(
            "TELEGRAM_TOKEN: that is no token. One looks like 123456789:AAHdqTcvCH1vGWJxfSeofSAs0K5PA"
        )
    settings = read_settings(telegram_token=token)

    async def name(bot: Bot) -> str:
        return str(bot.username)

    return token, ask_telegram(settings, name)


def _may_replace(names: list[str], replace: bool) -> None:
    """Return where somebody wants these written over."""
    listed = ", ".join(names)
    if replace or (sys.stdin.isatty() and typer.confirm(f"{_FILE} has another {listed}. Replace it?")):
        return
    raise BadSettings(
        f"{_FILE} has another {listed} and was left as it is. `codemojex init --replace` changes it."
    )


def _write(new: dict[str, str]) -> None:
    """Put these settings into the file, each in the place it has there, and keep the rest."""
    text = f"{(_FILE.read_text('utf-8') if _FILE.exists() else _HEAD).rstrip()}\n".lstrip()
    for name, value in new.items():
        line = f"{name}={_quoted(value)}"
        there = re.search(rf"^{name}=.*$", text, re.MULTILINE)
        text = text[: there.start()] + line + text[there.end() :] if there else f"{text}{line}\n"
    # Whole or not at all, and for its owner alone whatever it was before.
    place = _FILE.resolve()
    part = place.with_name(f"{place.name}.part")
    part.unlink(missing_ok=True)
    with open(os.open(part, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w", encoding="utf-8") as file:
        file.write(text)
    os.replace(part, place)


def _quoted(value: str) -> str:
    """As the file wants what is more than a word."""
    if re.fullmatch(r"[\w@%+=:,./~?&-]*", value, re.ASCII):
        return value
    escaped = value.replace("\\", "\\\\").replace("'", "\\'")
    return f"'{escaped}'"


def _prepare() -> None:
    """Make the database, look at everything, and name the next command."""
    from codemojex.cli.doctor import examine, say
    from codemojex.logs import start_logs
    from codemojex.store import revision

    settings = read_settings()
    start_logs(settings)
    if settings.database_url is None:
        settings.make_home()
    is_new = revision.is_new(settings.store_url)
    echo(revision.upgrade(settings.store_url, settings.daily_tz))
    if is_new:
        _enable_retention()
        settings = read_settings()
    if not say(background.run(lambda: examine(settings))):
        raise SystemExit(1)
    echo("\nNext, in this folder: codemojex up")


def _enable_retention() -> None:
    """Write a retention period for each setting that the operator has not named, not even with an empty value."""
    named = {name.upper() for name in (*os.environ, *dotenv_values(_FILE, encoding="utf-8"))}
    if new := {name: days for name, days in _RETENTION.items() if name not in named}:
        _write(new)
        echo(f"New database: wrote {', '.join(f'{name}={days}' for name, days in new.items())} to {_FILE}.")
        echo("Older data will be deleted. Set these to 0 to keep everything.")
