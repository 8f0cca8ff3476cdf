"""Distinguish menus, which a button may overwrite, from results and boards, which must stay in the chat."""

from __future__ import annotations

from sqlalchemy import Connection, bindparam, select

from codemojex.play.outbox import kinds
from codemojex.play.outbox.kinds import Trait
from codemojex.store.schema import STANDALONE_MESSAGES, notices


def is_menu(tx: Connection, chat_id: int, message_id: int) -> bool:
    """Return whether every notice in a sent message is of a kind with `Trait.MENU`.

    A card is not a menu. A message whose notices were deleted is not a menu either. Notices are deleted after their
    retention period, or within ten minutes if the recipient is not a registered player.
    """
    message_kinds = set(tx.execute(_SELECT_MESSAGE_KINDS, {"chat": chat_id, "message": message_id}).scalars())
    return bool(message_kinds) and message_kinds.issubset(kinds.names_with_trait(Trait.MENU))


_SELECT_MESSAGE_KINDS = select(notices.c.kind).where(
    notices.c.chat_id == bindparam("chat"), notices.c.message_id == bindparam("message"), STANDALONE_MESSAGES
)
