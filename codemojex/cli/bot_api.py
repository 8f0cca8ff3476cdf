"""Call the Bot API from a command."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, TypeVar

from codemojex import background
from codemojex.settings import BadSettings, Settings

if TYPE_CHECKING:
    from telegram import Bot

T = TypeVar("T")


def ask_telegram(settings: Settings, question: Callable[[Bot], Awaitable[T]]) -> T:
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
