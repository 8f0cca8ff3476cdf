"""Look up the messages in which a group's board was sent, and request that the board be reposted."""

from __future__ import annotations

from datetime import datetime

from sqlalchemy import Connection, bindparam, exists, func, select

from codemojex.play.outbox import cards
from codemojex.play.outbox.cards import Card, CardKind
from codemojex.store import schema
from codemojex.store.predicates import is_still_open
from codemojex.store.schema import games, notices

_IN_GAME_AND_CHAT = notices.c.game_id == bindparam("game"), notices.c.chat_id == bindparam("chat")
_SELECT_FIRST_MESSAGE_ID = select(func.min(notices.c.message_id)).where(
    *_IN_GAME_AND_CHAT, notices.c.card_id.is_not(None)
)
_SELECT_POSTED_AT = select(func.min(notices.c.sent_at)).where(
    *_IN_GAME_AND_CHAT, notices.c.message_id == bindparam("message")
)


def first_message_id(tx: Connection, card: Card) -> int | None:
    """Return the id of the first message that showed the board in its chat, or None if there has been none."""
    message_id: int | None = tx.execute(
        _SELECT_FIRST_MESSAGE_ID, {"game": card.game_id, "chat": card.chat_id}
    ).scalar_one()
    return message_id


def posted_at(tx: Connection, card: Card) -> datetime | None:
    """Return when the board's current message was sent, or None if that is not recorded."""
    params = {"game": card.game_id, "chat": card.chat_id, "message": card.message_id}
    sent_at: datetime | None = tx.execute(_SELECT_POSTED_AT, params).scalar_one()
    return sent_at


def board_thread_id(tx: Connection, chat_id: int, game_id: int) -> int:
    """Return the thread in which a game's board is shown, or 0."""
    card = schema.cards.c
    conditions = card.kind == CardKind.BOARD, card.chat_id == chat_id, card.game_id == game_id
    return tx.execute(select(card.topic).where(*conditions)).scalar() or 0


def repost_if_open(tx: Connection, notice_id: str, now: datetime, card_id: int, thread_id: int) -> None:
    """Write the notice that sends a board as a new message, unless it exists already or the game has ended."""
    is_written = exists().where(notices.c.id == notice_id)
    is_open = schema.cards.c.id == card_id, is_still_open()
    game_to_repost = select(games.c.id).join(schema.cards).where(*is_open, ~is_written)
    if tx.execute(game_to_repost).first():
        cards.repost(tx, lambda _: notice_id, now, card_id, thread_id)
