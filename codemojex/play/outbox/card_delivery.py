"""A sender's bookkeeping for cards: read their pending notices, claim them, and record how each attempt ended."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from datetime import datetime
from operator import attrgetter
from typing import Any, NamedTuple

from sqlalchemy import (
    ColumnElement,
    Connection,
    Result,
    bindparam,
    case,
    delete,
    false,
    func,
    or_,
    select,
    update,
)

from codemojex.play.outbox import kinds
from codemojex.play.outbox.cards import DELETED_POST, SELECT_BY_IDS, Card, CardKind, as_card, upsert_notice
from codemojex.play.outbox.kinds import Trait
from codemojex.play.outbox.outbox import (
    CLAIMED,
    DROPPED,
    SENDABLE,
    Notice,
    as_notice,
    dump_data,
)
from codemojex.play.outbox.priority import Priority
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, AnySelect, TelegramId, cards, notices
from codemojex.store.statements import in_list

KINDS_SHOWN_ON_CARD = kinds.names_with_trait(Trait.ON_CARD)


class PendingNotice(NamedTuple):
    """A pending notice and the card that displays it. ``card`` is None if the notice is a separate message."""

    notice: Notice
    card: Card | None


def pending_by_chat(tx: Connection, chat_ids: Collection[int], limit: int) -> dict[int, list[PendingNotice]]:
    """Return the pending notices of each chat, oldest first.

    Args:
        limit: the maximum number of notices to read. A chat whose list may be incomplete is omitted, and the caller
            must read it separately.
    """
    params = {"chats": sorted(chat_ids), "most": limit}
    rows = fetch(tx, _SELECT_PENDING_BY_CHAT, params)
    complete_chat_ids = [id for id in chat_ids if len(rows) < limit or id < rows[-1].chat_id]
    pending: dict[int, list[PendingNotice]] = {id: [] for id in complete_chat_ids}
    for row in rows:
        if row.chat_id in pending:
            pending[row.chat_id].append(PendingNotice(as_notice(row), _joined_card(row)))
    return pending


def _joined_card(row: AnyRow) -> Card | None:
    """Return the card that was joined to a notice's row, if any."""
    if row.shown_id is None:
        return None
    id, kind, *other_fields = _joined_card_fields(row)
    return Card(id, CardKind(kind), *other_fields)


_joined_card_fields = attrgetter(*(f"shown_{name}" for name in Card._fields))


def cards_with_pending_notices(tx: Connection, chat_id: int) -> list[Card]:
    """Return a chat's cards for the games that have pending notices in that chat."""
    return [as_card(row) for row in tx.execute(_SELECT_WITH_PENDING_NOTICES, {"chat": chat_id})]


def shown_by_condition(card: Card) -> ColumnElement[bool]:
    """Build the condition for the notices that a card displays: its refreshes and its game's results."""
    result = notices.c.kind.in_(KINDS_SHOWN_ON_CARD) & (notices.c.game_id == card.game_id)
    return or_(notices.c.card_id == card.id, result)


def not_shown_by_condition(targets: Collection[Card]) -> ColumnElement[bool]:
    """Build the condition for the notices that none of these cards displays."""
    is_card_refresh = notices.c.card_id.in_([card.id for card in targets])
    is_game_result = notices.c.kind.in_(KINDS_SHOWN_ON_CARD) & notices.c.game_id.in_(
        [card.game_id for card in targets]
    )
    return func.coalesce(is_card_refresh, false()).is_(False) & func.coalesce(is_game_result, false()).is_(
        False
    )


def _select_pending_by_chat() -> AnySelect:
    card_columns = [cards.c[name].label(f"shown_{name}") for name in Card._fields]
    # Listing every kind lets the database use the index that starts with the `kind` column.
    same_chat = cards.c.kind.in_(list(CardKind)) & (cards.c.chat_id == notices.c.chat_id)
    shows_notice = or_(notices.c.card_id == cards.c.id, notices.c.kind.in_(KINDS_SHOWN_ON_CARD))
    return (
        select(notices, *card_columns)
        .outerjoin(cards, same_chat & (cards.c.game_id == notices.c.game_id) & shows_notice)
        .where(in_list(notices.c.chat_id, "chats"), SENDABLE)
        .order_by(notices.c.chat_id, notices.c.id)
        .limit(bindparam("most"))
    )


_SELECT_PENDING_BY_CHAT = _select_pending_by_chat()
_SELECT_WITH_PENDING_NOTICES = (
    select(cards)
    .where(cards.c.kind.in_(list(CardKind)), cards.c.chat_id == bindparam("chat"))
    .where(
        cards.c.game_id.in_(select(notices.c.game_id).where(notices.c.chat_id == bindparam("chat"), SENDABLE))
    )
    .order_by(cards.c.id)
)


def is_gone(tx: Connection, card: Card) -> bool:
    """Return whether a card was sent and its message has since been deleted.

    A card with no confirmed delivery must still be sent, because it shows its game's commitment.
    """
    if card.message_id is not None:
        return False
    return tx.execute(_SELECT_SENT_NOTICE, {"game": card.game_id, "card": card.id}).first() is not None


_NOTICE_IS_FOR_CARD = (notices.c.game_id == bindparam("game")) & (notices.c.card_id == bindparam("card"))
_SELECT_SENT_NOTICE = select(notices.c.id).where(_NOTICE_IS_FOR_CARD, notices.c.sent_at.is_not(None)).limit(1)


def claim(tx: Connection, snapshots: Collection[Card], now: datetime) -> dict[int, Card]:
    """Lock these cards and set their ``shown_at`` to ``now``.

    Returns:
        The updated cards by id, except those that another sender has shown since they were read.
    """
    shown_at = {card.id: card.shown_at for card in snapshots}
    rows = fetch(tx, _LOCK_CARDS, {"ids": list(shown_at)})
    claimed_cards = {row.id: as_card(row) for row in rows if row.shown_at == shown_at[row.id]}
    tx.execute(_CLAIM_CARDS, {"ids": list(claimed_cards), "now": now})
    return {id: card._replace(shown_at=now) for id, card in claimed_cards.items()}


# Always lock cards in chat order, to avoid deadlocks.
_LOCK_CARDS = SELECT_BY_IDS.with_for_update(key_share=True)
_CLAIM_CARDS = update(cards).where(in_list(cards.c.id, "ids")).values(shown_at=bindparam("now"))


class Delivery(NamedTuple):
    """The message and topic in which a card was delivered. The message id is None if it is unknown."""

    card: int
    chat: int
    number: int | None
    thread: int


def mark_shown(tx: Connection, deliveries: Sequence[Delivery], now: datetime) -> None:
    """Record that cards were delivered. A card that has since moved to another chat is left unchanged."""
    if deliveries:
        tx.execute(_MARK_SHOWN, [{**delivery._asdict(), "now": now} for delivery in deliveries])


_MARK_SHOWN = (
    update(cards)
    .where(cards.c.id == bindparam("card"), cards.c.chat_id == bindparam("chat"))
    .values(
        shown_at=bindparam("now"),
        message_id=func.coalesce(bindparam("number", type_=TelegramId), cards.c.message_id),
        topic=bindparam("thread"),
    )
)


def mark_vanished(tx: Connection, card_id: int, message_id: int) -> None:
    """Record that a card's message no longer exists, so that a new one can be sent without the usual cooldown."""
    is_current_message = (cards.c.id == card_id) & (cards.c.message_id == message_id)
    topic = case((cards.c.kind == CardKind.POST, DELETED_POST), else_=cards.c.topic)
    tx.execute(update(cards).where(is_current_message).values(message_id=None, shown_at=None, topic=topic))


def withdraw(tx: Connection, ids: Sequence[str]) -> None:
    """Delete the notices of cards that no longer have anything to show."""
    tx.execute(delete(notices).where(notices.c.id.in_(ids), notices.c.card_id.is_not(None)))


def release(tx: Connection, ids: Sequence[str], attempt: int, claimed_at: datetime) -> None:
    """Undo a claim on card notices that are known to be unsent. Each is merged with any newer pending notice.

    Args:
        attempt, claimed_at: identify the claim; see `outbox.release`.
    """
    deleted_rows = tx.execute(_DELETE_CLAIMED, {"ids": ids, "attempt": attempt, "claimed_at": claimed_at})
    _reinsert(tx, deleted_rows, {"sends": attempt - 1, "sending_at": None})


def retry(tx: Connection, ids: Sequence[str]) -> None:
    """Make dropped card notices pending again. If a card has a newer pending notice, they are merged."""
    _reinsert(tx, tx.execute(_DELETE_DROPPED, {"ids": ids}), {"failure": None, "failed_at": None})


_DELETE_RETURNING = (
    delete(notices).where(in_list(notices.c.id, "ids"), notices.c.card_id.is_not(None)).returning(notices)
)
_DELETE_CLAIMED = _DELETE_RETURNING.where(CLAIMED)
_DELETE_DROPPED = _DELETE_RETURNING.where(DROPPED)


def _reinsert(tx: Connection, deleted_rows: Result[*tuple[Any, ...]], changes: dict[str, Any]) -> None:
    for mapping in deleted_rows.mappings().all():
        # A draft edit's data is only its timing, which must not overwrite a newer request.
        has_request = mapping["data"] != dump_data({}) and mapping["priority"] != Priority.DRAFT
        tx.execute(upsert_notice(tx.dialect.name, replace_data=has_request), {**mapping, **changes})
