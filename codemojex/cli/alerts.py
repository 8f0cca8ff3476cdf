"""The `alerts` command, which lets the operator choose a chat by opening a link."""

from __future__ import annotations

import asyncio
import contextlib
import secrets
import sys
from collections.abc import Iterable
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import typer

from codemojex.cli import echo
from codemojex.cli.bot_api import call_telegram
from codemojex.cli.common import Json, load_admin_settings
from codemojex.cli.output import show_result
from codemojex.config.advice import RESTART_ADVICE
from codemojex.config.env_file import EnvFile, EnvFileError
from codemojex.config.errors import CommandError
from codemojex.config.settings import Settings
from codemojex.config.sources import current_file, find_sources

if TYPE_CHECKING:
    from telegram import Bot, Update

    from codemojex.store.engine import Store

_SETTING = "OPERATOR_CHAT_ID"
_WAIT_S = 300.0
_POLL_INTERVAL_S = 1.0
_CONFIRMATION = "Alerts will arrive in this chat from the bot's next start."

_say = partial(echo, err=True)


def alerts(as_json: Json = False) -> None:
    """Choose the Telegram chat that receives alerts.

    Prints a link to open in Telegram, then saves that chat as OPERATOR_CHAT_ID. Safe while the bot is running.
    """
    settings, file = load_admin_settings(), current_file()
    chat_id = call_telegram(settings, partial(choose_chat, settings))
    path = _save(chat_id, file)
    # A saved file is read at any restart, whereas Compose's `up -d` would see no change.
    restart = "restart the bot" if path else RESTART_ADVICE
    next_step = f"To apply it, run `codemojex deploy` for a service, or else {restart}."
    message = f"{_describe_result(chat_id, path)}\n{next_step}"
    show_result(as_json, message, chat_id=chat_id, file=path)


def offer_alerts(settings: Settings, file: EnvFile) -> int | None:
    """On a terminal, offer to choose a chat if none is set. Return its id, or None if the step is skipped or fails."""
    from codemojex.store.errors import StoreError

    if settings.operator_chat_id is not None or not sys.stdin.isatty():
        return None
    try:
        if typer.confirm("Get alerts in Telegram when something breaks?", default=True, err=True):
            chat_id = call_telegram(settings, partial(choose_chat, settings))
            _say(_describe_result(chat_id, _save(chat_id, file)))
            return chat_id
    except (CommandError, StoreError) as error:
        _say(error)
    except (KeyboardInterrupt, typer.Abort):
        _say("")
    _say("Alerts are off. Run `codemojex alerts` to turn them on.")
    return None


def _save(chat_id: int, file: EnvFile | None) -> Path | None:
    """Write the setting and return the path, or None if the file is not writable or the environment overrides it."""
    if file is not None and find_sources([_SETTING], file)[_SETTING].kind != "environment":
        with contextlib.suppress(EnvFileError):
            # Read the file again, because it may have changed during the wait.
            EnvFile.read(file.path).update({_SETTING: str(chat_id)})
            return file.path
    return None


def _describe_result(chat_id: int, path: Path | None) -> str:
    line = f"{_SETTING}={chat_id}"
    return f"Saved {line} in {path}." if path else f"Add this line to the bot's settings: {line}"


async def choose_chat(settings: Settings, bot: Bot) -> int:
    """Print a one-time link, and return the chat in which it is opened, after sending a confirmation there.

    Raises:
        CommandError: the link was not opened in time, or the bot cannot write to the chat.
    """
    from telegram.error import BadRequest, Forbidden

    from codemojex.monitoring.alerts.chat import send_text
    from codemojex.process.connections import open_database
    from codemojex.store.monitor_state import open_invitation
    from codemojex.texts.deep_links import ALERTS_PREFIX

    payload = f"{ALERTS_PREFIX}{secrets.token_hex(12)}"
    async with open_database(settings) as store:
        await store.transact(lambda tx: open_invitation(tx, payload))
        _say(
            "Open one of these links in Telegram, and press Start or choose the group:\n"
            f"  For yourself: https://t.me/{bot.username}?start={payload}\n"
            f"  For a group:  https://t.me/{bot.username}?startgroup={payload}\n"
            f"Or send this in the chat: /start@{bot.username} {payload}\n"
            "Waiting for up to five minutes; Ctrl-C cancels."
        )
        try:
            async with asyncio.timeout(_WAIT_S):
                chat_id = await _wait_for_chat(bot, store, payload)
        except TimeoutError:
            raise CommandError(
                "The link was not opened in time. If you did open it, start the bot or restart it with this version, "
                "turn maintenance mode off, and try again."
            ) from None
        finally:
            await store.transact(lambda tx: open_invitation(tx, ""))
    try:
        await send_text(bot, chat_id, _CONFIRMATION)
    except (BadRequest, Forbidden) as error:
        raise CommandError(f"The bot cannot write to that chat: {error.message}.") from None
    return chat_id


async def _wait_for_chat(bot: Bot, store: Store, payload: str) -> int:
    """Wait until a running bot records the chat, or the payload appears among the updates that wait for a bot."""
    from telegram.error import Conflict, NetworkError, RetryAfter

    from codemojex.store import heartbeats
    from codemojex.store.monitor_state import invited_chat

    while (chat_id := await store.read(lambda tx: invited_chat(tx, payload))) is None:
        if not any(process.role == heartbeats.Role.BOT for process in await store.read(heartbeats.read_live)):
            with contextlib.suppress(Conflict, NetworkError, RetryAfter):
                info = await bot.get_webhook_info()
                # Without an offset, getUpdates acknowledges nothing, so the bot still receives every update.
                updates = await bot.get_updates() if info.pending_update_count and not info.url else ()
                if (chat_id := _find_chat(updates, payload)) is not None:
                    break
        await asyncio.sleep(_POLL_INTERVAL_S)
    return chat_id


def _find_chat(updates: Iterable[Update], payload: str) -> int | None:
    messages = (update.message for update in updates if update.message)
    return next((message.chat_id for message in messages if payload in (message.text or "").split()), None)
