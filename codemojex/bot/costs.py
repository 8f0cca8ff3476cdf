"""Decide which rate limits an update counts against, without using the database."""

from __future__ import annotations

from collections.abc import Sequence

from telegram import Chat, Update
from telegram.ext import CommandHandler

from codemojex.bot.filters import Handler, is_reply_to_bot, without_bot_mention
from codemojex.bot.handlers import command_table
from codemojex.game.overheard import may_contain_guess
from codemojex.game.parsing import looks_like_guess
from codemojex.play.actions import friend_rooms, guesses
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.texts.deep_links import has_code, pasted_code, pasted_payload
from codemojex.texts.symbols import vocabulary


def cost_of(update: Update, handler: Handler) -> Sequence[RateLimitKind]:
    """Return the cost of an update that ``handler`` has matched. Updates that get no answer are free."""
    if update.callback_query is not None or update.inline_query is not None:
        return [RateLimitKind.TAP]
    message = update.message
    if message is None:
        return []
    is_private = message.chat.type == Chat.PRIVATE
    if message.text is None:
        return [RateLimitKind.COMMAND] if is_private and message.effective_attachment else []
    if isinstance(handler, CommandHandler) and message.sender_chat is not None:
        return [RateLimitKind.COMMAND]  # an anonymous sender can neither guess nor start anything costly
    if isinstance(handler, CommandHandler) and (command := command_table().find(min(handler.commands))):
        _, argument, *_ = *message.text.split(maxsplit=2), ""
        return command.cost_of(argument.lower())
    return cost_of_text(without_bot_mention(message), private=is_private, addressed=is_reply_to_bot(message))


def cost_of_text(text: str, *, private: bool, addressed: bool = False) -> Sequence[RateLimitKind]:
    """Return the cost of a message without a command. ``addressed`` means a reply to the bot in a group."""
    if looks_like_guess(text) or (not private and may_contain_guess(text, vocabulary())):
        return guesses.submit.cost
    if private and (pasted_code(text) is not None or has_code(pasted_payload(text) or "")):
        return friend_rooms.join.cost
    return [RateLimitKind.COMMAND] if private or addressed else []
