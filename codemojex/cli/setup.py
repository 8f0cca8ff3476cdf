"""`codemojex init|settings|webhook`: from a token to a bot that can start, and where Telegram posts its updates."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, TypeVar

import typer
from dotenv import dotenv_values

from codemojex import background
from codemojex.cli import echo
from codemojex.settings import BadSettings, Settings, read_settings

if TYPE_CHECKING:
    from telegram import Bot

T = TypeVar("T")

_FILE = Path(".env")
_TOKEN = re.compile(r"[0-9]+:[A-Za-z0-9_-]+")
_RETENTION = {"NOTICES_KEPT_DAYS": "14", "GAMES_KEPT_DAYS": "90", "POISON_KEPT_DAYS": "14"}

_HEAD = """\
# Settings of codemojex in this folder; `codemojex settings` explains every one.
# Without these two, a database file and a queue server of its own lie in CODEMOJEX_HOME:
# DATABASE_URL=postgresql+psycopg://user:password@host/name
# REDIS_URL=redis://host:6379/0
"""


def settings() -> None:
    """Print every setting with its unit and its default, as `.env` can have them."""
    echo(explained().rstrip())


def explained() -> str:
    """The text of `.env.example`; a wheel carries it inside this package."""
    installed = Path(__file__).with_name("env.example")
    return (installed if installed.exists() else Path(__file__).parents[2] / ".env.example").read_text(
        "utf-8"
    )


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

    return token, _of_telegram(settings, name)


def _of_telegram(settings: Settings, question: Callable[[Bot], Awaitable[T]]) -> T:
    """What Telegram answers to a question about the bot.

    Raises:
        BadSettings: there is no token, Telegram does not know it, refuses, or does not answer.
    """
    from telegram.error import BadRequest, InvalidToken, RetryAfter, TelegramError

    from codemojex.process.connections import make_bot
    from codemojex.telegram_http import trouble

    settings.token()

    async def ask() -> T:
        bot = make_bot(settings)
        try:
            await bot.initialize()
            return await question(bot)
        finally:
            await bot.shutdown()

    try:
        return background.run(ask)
    except InvalidToken:
        raise BadSettings(
            "TELEGRAM_TOKEN: Telegram does not know it. Ask @BotFather for the current one."
        ) from None
    except BadRequest as error:
        raise BadSettings(
            f"WEBHOOK_URL: Telegram does not take it: {error.message}. "
            "Give it https, a public name, and one of the ports 443, 80, 88 and 8443."
        ) from None
    except RetryAfter as error:
        raise BadSettings(f"{trouble(error)}. Try again after that.") from None
    except TelegramError as error:
        raise BadSettings(
            f"Telegram cannot be asked: {trouble(error)}. Check the network, or TELEGRAM_API_URL."
        ) from None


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


webhook = typer.Typer(help="Where Telegram posts updates.", no_args_is_help=True)


@webhook.command("info")
def webhook_info(
    as_json: Annotated[bool, typer.Option("--json", help="One JSON object instead of lines.")] = False,
) -> None:
    """Say what Telegram has on record: the address, how many updates wait, what went wrong last, what is posted."""
    from codemojex.cli.doctor import webhook_finding
    from emq.cli.shell import say_json

    settings = read_settings()
    told = _of_telegram(settings, lambda bot: bot.get_webhook_info())
    failed_at = told.last_error_date
    if as_json:
        say_json(
            {
                "url": told.url or None,
                "waiting": told.pending_update_count,
                "last_error": told.last_error_message,
                "last_error_at": failed_at and failed_at.isoformat(),
                "allowed_updates": list(told.allowed_updates or ()),
            }
        )
        return
    failed = failed_at and f"{failed_at:%Y-%m-%d %H:%M:%S} UTC, {told.last_error_message}"
    for name, value in (
        ("address", told.url or "none: whoever polls gets the updates"),
        ("waiting updates", told.pending_update_count),
        ("last error", failed or "none"),
        ("allowed updates", ", ".join(told.allowed_updates or ()) or "what Telegram sends to every bot"),
    ):
        echo(f"{name:<16} {value}")
    finding = webhook_finding(settings, told)
    if finding.cure:
        echo(f"{finding.seen.removesuffix(f'; {told.pending_update_count} waiting')}: {finding.cure}")


@webhook.command("set")
def set_webhook() -> None:
    """Have Telegram post to WEBHOOK_URL from now on, as a bot does at its start. What waits is kept."""
    from codemojex.bot.webhook import KEPT_IN, WebhookAddress, register

    settings = read_settings()
    if settings.webhook_url is None:
        raise BadSettings("WEBHOOK_URL is not set. Set it to the address where Telegram reaches this bot.")
    if settings.webhook_secret is None and not (settings.home / KEPT_IN).exists():
        # A new one would have every post refused by the bots that run elsewhere.
        raise BadSettings(
            "WEBHOOK_SECRET: no bot has kept one here. Set the one that your bots have, "
            "or start a bot: it sets the webhook."
        )
    door = WebhookAddress.of(settings)
    _of_telegram(settings, lambda bot: register(bot, door))
    echo(f"Telegram posts to {door.url}")


@webhook.command("delete")
def delete_webhook(
    drop_waiting: Annotated[
        bool,
        typer.Option("--drop-waiting", help="Delete the updates that wait, too: nobody ever handles them."),
    ] = False,
) -> None:
    """Have Telegram post nowhere. Updates wait there for a day, until a bot polls or the webhook is set again."""

    async def delete(bot: Bot) -> int:
        waiting = (await bot.get_webhook_info()).pending_update_count
        await bot.delete_webhook(drop_pending_updates=drop_waiting)
        return waiting

    settings = read_settings()
    waiting = _of_telegram(settings, delete)
    echo(
        f"Telegram posts nowhere now; updates that waited and are {'lost' if drop_waiting else 'kept'}: {waiting}"
    )
    if settings.webhook_url is not None:
        echo(
            "a bot that runs sets it again within 20 seconds; to poll instead, empty WEBHOOK_URL and restart"
        )
