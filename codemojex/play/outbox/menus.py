"""Distinguish menus, which a button may overwrite, from results and boards, which must stay in the chat."""

from __future__ import annotations

from sqlalchemy import Connection, bindparam, select

from codemojex.store.schema import STANDALONE_MESSAGES, notices

MENU_KINDS = frozenset({"text", "vote", "remind_ask", "reminder", "ranked", "rematch"})
"""The kinds of notices that only reply to a command or ask a question."""


def is_menu(tx: Connection, chat_id: int, message_id: int) -> bool:
    """Return whether every notice in a sent message is of one of the `MENU_KINDS`.

    A card is not a menu, and neither is a message whose notices have passed their retention period.
    """
    kinds = set(tx.execute(_KINDS, {"chat": chat_id, "message": message_id}).scalars())
    return bool(kinds) and kinds <= MENU_KINDS


_KINDS = select(notices.c.kind).where(
    notices.c.chat_id == bindparam("chat"), notices.c.message_id == bindparam("message"), STANDALONE_MESSAGES
)
