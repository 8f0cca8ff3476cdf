"""Send messages to the operator's chat, and explain why that fails."""

from __future__ import annotations

from telegram import Bot, LinkPreviewOptions
from telegram.error import BadRequest, ChatMigrated, Forbidden, TelegramError

from codemojex.monitoring.findings import Finding, Level
from codemojex.net.bot_api import describe_error

_CHOOSE_CHAT = "run `codemojex alerts` to choose a Telegram chat"


async def send_text(bot: Bot, chat_id: int, text: str) -> None:
    """Send text without markup, following a group that has become a supergroup.

    Raises:
        TelegramError: the call failed.
    """
    no_preview = LinkPreviewOptions(is_disabled=True)
    try:
        await bot.send_message(chat_id, text, link_preview_options=no_preview)
    except ChatMigrated as error:
        await bot.send_message(error.new_chat_id, text, link_preview_options=no_preview)


async def check_chat(bot: Bot, chat_id: int | None) -> Finding:
    """Check that the bot may write to the operator's chat. This shows "typing" there, but sends no message."""
    if chat_id is None:
        return Finding("alerts", Level.NOTE, "off: OPERATOR_CHAT_ID is not set", _CHOOSE_CHAT)
    try:
        await bot.send_chat_action(chat_id, "typing")
    except ChatMigrated as error:
        return Finding(
            "alerts", Level.NOTE, "the group has a new id", f"set OPERATOR_CHAT_ID={error.new_chat_id}"
        )
    except TelegramError as error:
        is_refused = isinstance(error, Forbidden | BadRequest)
        fix = (
            f"unblock the bot or add it to the group again, or {_CHOOSE_CHAT}" if is_refused else "try again"
        )
        return Finding("alerts", Level.NOTE, f"cannot write to chat {chat_id}: {describe_error(error)}", fix)
    return Finding("alerts", Level.OK, f"on; the bot can write to chat {chat_id}")
