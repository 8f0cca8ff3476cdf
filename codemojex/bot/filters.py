"""Filters on who sent a message and in what kind of chat, and the handler types that use them."""

from __future__ import annotations

import re
from typing import Any

from telegram import Message, Update, ext
from telegram.ext import BaseHandler, filters

Handler = BaseHandler[Update, Any, Any]

# python-telegram-bot types its callbacks as coroutines. Ours are plain functions that take a `Turn` and are called by
# `Batch`, so these aliases turn off the type check.
MessageHandler: Any = ext.MessageHandler
CallbackQueryHandler: Any = ext.CallbackQueryHandler
ChatMemberHandler: Any = ext.ChatMemberHandler
InlineQueryHandler: Any = ext.InlineQueryHandler


class _Person(filters.MessageFilter):
    """Matches messages that a person sent under their own name.

    It excludes messages sent by a bot, through an inline bot, on behalf of a chat, or by a linked channel.
    """

    def filter(self, message: Message) -> bool:
        user = message.from_user
        return (
            user is not None
            and not user.is_bot
            and message.sender_chat is None
            and not message.is_automatic_forward
            and message.via_bot is None
        )


class _Anonymous(filters.MessageFilter):
    """Matches messages that an admin sent on behalf of the group."""

    def filter(self, message: Message) -> bool:
        return message.sender_chat is not None and message.sender_chat.id == message.chat_id


class _SentAsChat(filters.MessageFilter):
    """Matches messages from an anonymous admin, or from a person who posts as their channel."""

    def filter(self, message: Message) -> bool:
        return message.sender_chat is not None and not message.is_automatic_forward


# Only new messages can be guesses or commands. Edits, channel posts and business messages cannot.
_NEW_MESSAGE = filters.UpdateType.MESSAGE
PERSON = _NEW_MESSAGE & _Person(name="person")
PRIVATE = PERSON & filters.ChatType.PRIVATE
EDITED = filters.UpdateType.EDITED_MESSAGE & _Person(name="person")
GROUP = PERSON & filters.ChatType.GROUPS
ANONYMOUS = _NEW_MESSAGE & filters.ChatType.GROUPS & _Anonymous(name="anonymous admin")
SENT_AS_CHAT = _NEW_MESSAGE & filters.ChatType.GROUPS & _SentAsChat(name="in disguise")
ANYONE = PERSON | SENT_AS_CHAT


def is_reply_to_bot(message: Message) -> bool:
    """Return whether the sender chose to reply to one of the bot's messages."""
    replied_message = message.reply_to_message
    author = None if replied_message is None else replied_message.from_user
    # In a topic, every message is technically a reply to the one that opened it.
    if author is None or replied_message is None or replied_message.forum_topic_created is not None:
        return False
    return author.id == message.get_bot().id


def without_bot_mention(message: Message) -> str:
    """Return the text of a message without the bot's @username."""
    text = message.text or ""
    return re.sub(rf"(?i)@{message.get_bot().username}\b", "", text) if "@" in text else text
