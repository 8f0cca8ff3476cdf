"""Recognize messages in the comment thread of a channel post.

Comments are messages in the channel's discussion group. Telegram gives them a thread id, but it also gives one to any
chain of replies. Only a direct reply to the post shows that a thread is a comment thread, so the bot records the thread
in the database when it sees such a reply.
"""

from __future__ import annotations

from datetime import datetime

from sqlalchemy import Connection

from codemojex.bot.raw_updates import RawUpdate, chat_of, command_name, is_id, kind_of, part
from codemojex.play.outbox import once


def find_commented_post_id(tx: Connection, raw: RawUpdate, now: datetime) -> int:
    """Return the id of the message that starts the comment thread of an update, or 0 outside such a thread."""
    update, chat = part(raw, kind_of(raw)), chat_of(raw)
    message = part(update, "message") or update  # a callback query nests the message that has the button
    post_id = message.get("message_thread_id")
    if (
        chat.get("type") != "supergroup"
        or message.get("is_topic_message")
        or not is_id(post_id)
        or post_id <= 0
    ):
        return 0
    parent, subject = part(message, "reply_to_message"), f"comments:{post_id}"
    # A command sent in reply to a person may be a nested comment, so treat it as one. If the thread is an ordinary
    # reply chain, answering in it does no harm.
    is_nested = message is update and part(parent, "from").get("is_bot") is False
    if parent.get("is_automatic_forward") or (is_nested and command_name(raw) not in ("", "guess")):
        once.record_if_new(tx, chat["id"], subject, now)
        return post_id
    return post_id if once.is_recorded(tx, chat["id"], subject) else 0
