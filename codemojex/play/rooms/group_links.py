"""Create and verify the tokens in the links that open a group's game in the Mini App.

A token names a chat and a topic and is signed, so nothing is stored. It grants no access by itself: anyone can
forward a link, so the front end must also check that the user is a member of the group.
"""

from __future__ import annotations

import base64
import hmac
import re
import struct

from sqlalchemy import Connection, bindparam, func, select

from codemojex.play.rooms.rooms import ChatRef
from codemojex.store.schema import chats

_CHAT_AND_TOPIC = struct.Struct(">qq")
_SIGNATURE_BYTES = 14  # makes 30 bytes in all, which base64 encodes without padding
_TOKEN_PATTERN = re.compile(r"[A-Za-z0-9_-]{40}")


def make_token(key: bytes, chat_id: int, thread_id: int = 0) -> str:
    """Return the token of a group or one of its topics: 40 characters that are valid in a ``start_param``.

    Args:
        key: `Rules.key`, the bot token as bytes.
    """
    payload = _CHAT_AND_TOPIC.pack(chat_id, thread_id)
    signature = hmac.digest(key, b"codemojex group link " + payload, "sha256")[:_SIGNATURE_BYTES]
    return base64.urlsafe_b64encode(payload + signature).decode()


def parse(key: bytes, text: str) -> tuple[int, int] | None:
    """Return the chat id and topic that a token was made for, or None if ``text`` is not a valid token."""
    if not _TOKEN_PATTERN.fullmatch(text):
        return None
    chat_id, thread_id = _CHAT_AND_TOPIC.unpack_from(base64.urlsafe_b64decode(text))
    return (chat_id, thread_id) if hmac.compare_digest(text, make_token(key, chat_id, thread_id)) else None


def find_group(tx: Connection, chat_id: int, thread_id: int) -> ChatRef | None:
    """Return the group that a token was made for, or the supergroup that it has become; None if it is unknown."""
    row = tx.execute(_SELECT_GROUP, {"chat": chat_id}).one_or_none()
    return None if row is None else ChatRef(row.id, row.kind, row.title, thread_id)


_linked_chat = chats.alias("linked")
_SELECT_GROUP = (
    select(chats.c.id, chats.c.kind, chats.c.title)
    .join(_linked_chat, chats.c.id == func.coalesce(_linked_chat.c.moved_to, _linked_chat.c.id))
    .where(_linked_chat.c.id == bindparam("chat"))
)
