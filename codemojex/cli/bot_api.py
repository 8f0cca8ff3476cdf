"""Call the Bot API from a command."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, TypeVar

from codemojex.concurrency import runtime
from codemojex.config.advice import api_url_mistake
from codemojex.config.errors import CommandError
from codemojex.config.settings import BadSettings, Settings

if TYPE_CHECKING:
    from telegram import Bot

T = TypeVar("T")


def explain_rejected_token(settings: Settings) -> str:
    """Return the message for an `InvalidToken`, which a wrong TELEGRAM_API_URL also causes."""
    if fix := api_url_mistake(settings.telegram_api_url):
        return f"TELEGRAM_API_URL: the server does not know the bot at this address. To fix this, {fix}."
    return "TELEGRAM_TOKEN: Telegram rejects this token. Ask @BotFather for the current one."


def call_telegram(settings: Settings, call: Callable[[Bot], Awaitable[T]]) -> T:
    """Call ``call`` with an initialized bot and return its result.

    Raises:
        BadSettings: the token is missing or invalid, or Telegram rejects WEBHOOK_URL.
        CommandError: the request failed for another reason.
    """
    from telegram.error import BadRequest, InvalidToken, RetryAfter, TelegramError

    from codemojex.net.bot_api import describe_error
    from codemojex.process.connections import make_bot

    settings.token()

    async def run() -> T:
        bot = make_bot(settings)
        try:
            await bot.initialize()
            return await call(bot)
        finally:
            await bot.shutdown()

    try:
        return runtime.run(run)
    except InvalidToken:
        raise BadSettings(explain_rejected_token(settings)) from None
    except BadRequest as error:
        if "webhook" not in error.message.lower():
            raise CommandError(f"Telegram rejected the request: {error.message}.") from None
        raise BadSettings(
            f"WEBHOOK_URL: Telegram rejects this URL: {error.message}. "
            "Use HTTPS, a public host name, and port 443, 80, 88 or 8443."
        ) from None
    except RetryAfter as error:
        raise CommandError(f"{describe_error(error)}. Try again after that.") from None
    except TelegramError as error:
        raise CommandError(
            f"Cannot reach Telegram: {describe_error(error)}. Check the network, TELEGRAM_PROXY and TELEGRAM_API_URL."
        ) from None
