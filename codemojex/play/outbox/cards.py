"""Cards: messages that are kept up to date by editing. A game has one in each chat where it is played.

A row of `cards` records the message. Its content is read from the database at send time, so one pending notice per card
covers any number of changes. Code that changes the content must request a refresh in the same transaction.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from datetime import datetime
from enum import StrEnum
from functools import cache
from operator import attrgetter
from typing import Any, NamedTuple

from sqlalchemy import (
    ColumnElement,
    Connection,
    Result,
    bindparam,
    delete,
    false,
    func,
    literal_column,
    or_,
    select,
    text,
    update,
)

from codemojex.play.outbox.outbox import (
    CLAIMED,
    DROPPED,
    SENDABLE,
    Mint,
    Notice,
    NoticeRef,
    as_notice,
    dumped,
)
from codemojex.play.outbox.priority import Priority
from codemojex.store.predicates import any_row
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, AnySelect, TelegramId, cards, guesses, notices
from codemojex.store.statements import listed, pair_looked_up, upsert

KIND = "card"  # of a notice that shows one
# In the data of such a notice: as a new message, in place of the one that shows the card now.
ANEW = {"anew": True}
LAST = {"last": True}  # its game is over

# Word for word the condition of uq_notices_card_waiting, or the databases do not see that it is meant.
_WAITING = "card_id IS NOT NULL AND sent_at IS NULL AND failure IS NULL AND sends = 0"


class CardKind(StrEnum):
    """What a card shows."""

    BOARD = "board"  # a game in a group, with buttons that everybody there shares
    COMPOSER = "composer"  # a game in a player's own chat, with buttons for them alone
    POST = "post"  # the puzzle of a day in a group, with who has finished it


class Card(NamedTuple):
    """A card as it lies in the database.

    Attributes:
        player_id: whose buttons; None on what a group sees.
        message_id: the message that shows it; None before the first and when that message is gone.
        topic: of that message.
        shown_at: when it was last sent or edited.
    """

    id: int
    kind: CardKind
    chat_id: int
    thread_id: int
    game_id: int
    player_id: int | None
    message_id: int | None
    topic: int
    shown_at: datetime | None


def asks_to_repost(notice: Notice) -> bool:
    """Return whether a notice requests that its card be sent as a new message."""
    return notice.kind == KIND and notice.data.items() >= ANEW.items()


def is_final(notice: Notice) -> bool:
    """Return whether a notice shows its card for the last time, because the game is over."""
    return notice.kind == KIND and notice.data.items() >= LAST.items()


def board_card(tx: Connection, game_id: int, chat_id: int, thread_id: int = 0) -> int:
    """The id of the board of a game in a group, created when there is none; nothing is sent yet."""
    return _make(tx, CardKind.BOARD, chat_id, thread_id, game_id, None).id


def post_card(tx: Connection, game_id: int, chat_id: int, thread_id: int = 0) -> Card:
    """The post of a puzzle in a group, created when there is none; nothing is sent yet."""
    return _make(tx, CardKind.POST, chat_id, thread_id, game_id, None)


def deal(
    tx: Connection,
    mint: Mint,
    now: datetime,
    game_id: int,
    player_id: int,
    *,
    topic: int = 0,
    fresh: bool = False,
) -> NoticeRef | None:
    """Have a player's composer of a game sent as the newest message of their own chat.

    Args:
        topic: of that chat; 0 for none.
        fresh: the game was opened by this transaction, so nothing of it waits.
    """
    card = _composer(tx, game_id, player_id, topic)
    refs = (_notify if fresh else _repost)(tx, mint, now, [card], ANEW)
    return refs[0] if refs else None


def reserve(tx: Connection, game_id: int, player_id: int) -> None:
    """Create the composer of a player in the Mini App without sending it.

    It is sent with the first result of a guess in the chat, or by `deal`. Until then nothing refreshes it.
    """
    _composer(tx, game_id, player_id, 0)


def redraw(
    tx: Connection,
    mint: Mint,
    now: datetime,
    game_id: int,
    player_id: int,
    topic: int = 0,
    priority: Priority = Priority.REPLY,
) -> NoticeRef | None:
    """Have a player's composer of a game brought up to date, where it is; in this topic, if it is gone."""
    refs = _notify(tx, mint, now, [_composer(tx, game_id, player_id, topic)], priority=priority)
    return refs[0] if refs else None


def refresh(
    tx: Connection,
    mint: Mint,
    now: datetime,
    card_id: int,
    priority: Priority = Priority.REPLY,
    thread_id: int | None = None,
) -> NoticeRef | None:
    """Request an update of a card. Return None if one is already pending, or if there is no such card.

    Args:
        thread_id: where to send the card if it has no message yet; by default, its room's topic.
    """
    refs = _notify(tx, mint, now, _the(tx, card_id, thread_id), priority=priority)
    return refs[0] if refs else None


def repost(
    tx: Connection, mint: Mint, now: datetime, card_id: int, thread_id: int | None = None
) -> NoticeRef | None:
    """Request that a card be sent as a new message, in ``thread_id`` or else in its room's topic."""
    refs = _repost(tx, mint, now, _the(tx, card_id, thread_id))
    return refs[0] if refs else None


def refresh_games(
    tx: Connection,
    mint: Mint,
    now: datetime,
    game_ids: Collection[int],
    skip: Collection[tuple[int, int]] = (),
) -> list[NoticeRef]:
    """Request an update of the cards of these games, except the composers of the (game, player) pairs in ``skip``."""
    if not game_ids:
        return []
    these = [card for card in _of_games(tx, game_ids) if (card.game_id, card.player_id) not in skip]
    return _notify(tx, mint, now, these)


def refresh_composers(
    tx: Connection, mint: Mint, now: datetime, seats: Collection[tuple[int, int]]
) -> list[NoticeRef]:
    """Request an update of the composers of these (player, game) pairs, except those that are only reserved."""
    rows = fetch(tx, _OF_SEATS, {"seats": seats}) if seats else ()
    return _notify(tx, mint, now, [_in_its_topic(as_card(row)) for row in rows])


def refresh_all(tx: Connection, mint: Mint, now: datetime, card_ids: Collection[int]) -> list[NoticeRef]:
    """Have these cards brought up to date."""
    these = [as_card(row) for row in tx.execute(_OF_IDS, {"ids": card_ids})]
    return _notify(tx, mint, now, these)


def turn_to(
    tx: Connection, mint: Mint, now: datetime, game_id: int, chat_id: int, page: int
) -> list[NoticeRef]:
    """Have the card of a game in a group show a page of its guesses, until there is another one; 1 has the newest."""
    here = [card for card in _of_games(tx, [game_id]) if card.chat_id == chat_id]
    return _notify(tx, mint, now, here, {"page": page})


def retire(tx: Connection, mint: Mint, now: datetime, game_ids: Collection[int]) -> list[NoticeRef]:
    """Games have ended: have their cards shown once more, with all there was to them and without buttons.

    A card that nobody has seen yet is still sent, because it shows the seal that everybody may hold against the
    secret. Buttons go without this, too, at a refresh of the card of somebody who has no guess left.
    """
    these = [_in_its_topic(card) for card in _of_games(tx, game_ids)]
    _withdraw(tx, [card for card in these if card.shown_at is not None])
    return _notify(tx, mint, now, these, LAST)


def _in_its_topic(card: Card) -> Card:
    """Address a composer to the topic that it is shown in. A notice for another topic would send it again."""
    return card._replace(thread_id=card.topic) if card.kind is CardKind.COMPOSER else card


def _composer(tx: Connection, game_id: int, player_id: int, topic: int) -> Card:
    """A player's composer, there is one a game, to be shown in a topic."""
    # Telegram gives a private chat the id of the person in it.
    card = _make(tx, CardKind.COMPOSER, player_id, 0, game_id, player_id)
    return card._replace(thread_id=topic)


def _make(
    tx: Connection, kind: CardKind, chat_id: int, thread_id: int, game_id: int, player_id: int | None
) -> Card:
    values = {"kind": kind, "chat_id": chat_id, "thread_id": thread_id, "game_id": game_id}
    created = tx.execute(_create(tx.dialect.name), {**values, "player_id": player_id})
    return as_card(created.one())


def found(tx: Connection, condition: ColumnElement[bool]) -> list[Card]:
    """The cards a condition on `cards` finds, by chat: in that order notifiers lock, and so does whoever
    asks them for something, or they would wait for each other in a ring.
    """
    query = select(cards).where(condition).order_by(cards.c.chat_id, cards.c.id)
    return [as_card(row) for row in tx.execute(query)]


def _the(tx: Connection, card_id: int, thread_id: int | None) -> list[Card]:
    these = [as_card(row) for row in tx.execute(_BY_ID, {"card": card_id})]
    return these if thread_id is None else [card._replace(thread_id=thread_id) for card in these]


def _of_games(tx: Connection, game_ids: Collection[int]) -> list[Card]:
    return [as_card(row) for row in fetch(tx, _OF_GAMES, {"games": game_ids})]


def as_card(row: AnyRow) -> Card:
    """A row of `cards`."""
    id, kind, *others = _card_fields(row)
    return Card(id, CardKind(kind), *others)


_card_fields = attrgetter(*Card._fields)


def _notify(
    tx: Connection,
    mint: Mint,
    now: datetime,
    these: Sequence[Card],
    data: dict[str, Any] | None = None,
    priority: Priority = Priority.REPLY,
) -> list[NoticeRef]:
    """Write a notice for each card that has none waiting; those written.

    One that waits is locked until this transaction ends: whoever sends it reads what this one has changed.
    """
    rows = [_notice(card, mint("JOB"), now, data or {}) | {"priority": priority.value} for card in these]
    if not rows:
        return []
    waiting = set(tx.execute(put(tx.dialect.name, anew=data is not None), rows).scalars())
    return [NoticeRef(row["id"], row["chat_id"], priority) for row in rows if row["id"] in waiting]


def _repost(
    tx: Connection, mint: Mint, now: datetime, these: Sequence[Card], data: dict[str, Any] = ANEW
) -> list[NoticeRef]:
    _withdraw(tx, these)
    return _notify(tx, mint, now, these, data)


def _withdraw(tx: Connection, these: Sequence[Card]) -> None:
    """Take back what waits for these cards and was never handed over."""
    ids = [card.id for card in these]
    if ids:
        tx.execute(_WITHDRAW, {"cards": ids})


def _notice(card: Card, id: str, now: datetime, data: dict[str, Any]) -> dict[str, Any]:
    return {
        "id": id,
        "chat_id": card.chat_id,
        "thread_id": card.thread_id,
        "kind": KIND,
        "player_id": card.player_id,
        "game_id": card.game_id,
        "card_id": card.id,
        "data": dumped(data),
        "created_at": now,
    }


_BY_ID = select(cards).where(cards.c.id == bindparam("card"))
# See `reserve`. The result of a chat guess may be on its way, with a card that is not marked as shown yet.
_RESERVED = (
    (cards.c.kind == CardKind.COMPOSER)
    & cards.c.shown_at.is_(None)
    & ~any_row(notices.c.id, notices.c.card_id == cards.c.id)
    & ~any_row(
        guesses.c.id,
        guesses.c.game_id == cards.c.game_id,
        guesses.c.player_id == cards.c.player_id,
        ~guesses.c.in_app,
    )
)
_OF_GAMES = (
    select(cards).where(listed(cards.c.game_id, "games"), ~_RESERVED).order_by(cards.c.chat_id, cards.c.id)
)
_OF_SEATS = (
    select(cards)
    .where(pair_looked_up(cards.c.player_id, cards.c.game_id, "seats"), ~_RESERVED)
    .order_by(cards.c.chat_id, cards.c.id)
)
_OF_IDS = select(cards).where(listed(cards.c.id, "ids")).order_by(cards.c.chat_id, cards.c.id)
_WITHDRAW = delete(notices).where(listed(notices.c.card_id, "cards"), text(_WAITING))


@cache
def _create(dialect: str) -> Any:
    made = upsert(dialect, cards)
    same = {"kind": made.excluded.kind}
    here = ["kind", "chat_id", "thread_id", "game_id"]
    return made.on_conflict_do_update(index_elements=here, set_=same).returning(cards)


@cache
def put(dialect: str, *, anew: bool = False) -> Any:
    """Write a notice of a card, or lock the one that waits; with ``anew`` that one becomes such a one, too."""
    put = upsert(dialect, notices)
    changed = {"data": put.excluded.data, "thread_id": put.excluded.thread_id} if anew else {}
    # The card's content has changed, so a sender that could not render it tries again.
    again = {"unreadable_by": literal_column("0"), **changed}
    waiting = put.on_conflict_do_update(index_elements=["card_id"], index_where=text(_WAITING), set_=again)
    return waiting.returning(notices.c.id)


CARRIED = ("result", "late")  # kinds of notices that the card of their game tells, too


class Waiting(NamedTuple):
    """A notice that waits for its chat, and the card that tells it; None where it is a message of its own."""

    notice: Notice
    card: Card | None


def waiting_each(tx: Connection, chat_ids: Collection[int], most: int) -> dict[int, list[Waiting]]:
    """All that each of these chats has not been told, oldest first.

    Args:
        most: notices read; where there are more, whoever may have some of those is left out, to be asked alone.
    """
    about = {"chats": sorted(chat_ids), "most": most}
    rows = fetch(tx, _WAITING_EACH, about)
    whole = [id for id in chat_ids if len(rows) < most or id < rows[-1].chat_id]
    found: dict[int, list[Waiting]] = {id: [] for id in whole}
    for row in rows:
        if row.chat_id in found:
            found[row.chat_id].append(Waiting(as_notice(row), _shown(row)))
    return found


def _shown(row: AnyRow) -> Card | None:
    """The card beside a notice."""
    if row.shown_id is None:
        return None
    id, kind, *others = _beside(row)
    return Card(id, CardKind(kind), *others)


_beside = attrgetter(*(f"shown_{name}" for name in Card._fields))


def waited_for(tx: Connection, chat_id: int) -> list[Card]:
    """The cards in a chat of games of which something waits to be told there."""
    return [as_card(row) for row in tx.execute(_WAITED_FOR, {"chat": chat_id})]


def shown_by(card: Card) -> ColumnElement[bool]:
    """Which notices of its chat a card shows: those that refresh it, and the results of its game."""
    result = notices.c.kind.in_(CARRIED) & (notices.c.game_id == card.game_id)
    return or_(notices.c.card_id == card.id, result)


def apart_from(these: Collection[Card]) -> ColumnElement[bool]:
    """Which notices none of these cards shows."""
    of_card = notices.c.card_id.in_([card.id for card in these])
    of_game = notices.c.kind.in_(CARRIED) & notices.c.game_id.in_([card.game_id for card in these])
    return func.coalesce(of_card, false()).is_(False) & func.coalesce(of_game, false()).is_(False)


def _waiting_each() -> AnySelect:
    beside = [cards.c[name].label(f"shown_{name}") for name in Card._fields]
    # Both kinds are named for the index that begins with them.
    here = cards.c.kind.in_(list(CardKind)) & (cards.c.chat_id == notices.c.chat_id)
    shows = or_(notices.c.card_id == cards.c.id, notices.c.kind.in_(CARRIED))
    return (
        select(notices, *beside)
        .outerjoin(cards, here & (cards.c.game_id == notices.c.game_id) & shows)
        .where(listed(notices.c.chat_id, "chats"), SENDABLE)
        .order_by(notices.c.chat_id, notices.c.id)
        .limit(bindparam("most"))
    )


_WAITING_EACH = _waiting_each()
_WAITED_FOR = (
    select(cards)
    .where(cards.c.kind.in_(list(CardKind)), cards.c.chat_id == bindparam("chat"))
    .where(
        cards.c.game_id.in_(select(notices.c.game_id).where(notices.c.chat_id == bindparam("chat"), SENDABLE))
    )
    .order_by(cards.c.id)
)


def is_gone(tx: Connection, card: Card) -> bool:
    """True when a card was seen, and is not there any more.

    One that was only handed over, or not even that, is still owed: it shows the seal of its game.
    """
    if card.message_id is not None:
        return False
    return tx.execute(_SHOWN_ONCE, {"game": card.game_id, "card": card.id}).first() is not None


_OF_CARD = (notices.c.game_id == bindparam("game")) & (notices.c.card_id == bindparam("card"))
_SHOWN_ONCE = select(notices.c.id).where(_OF_CARD, notices.c.sent_at.is_not(None)).limit(1)


def claim(tx: Connection, seen: Collection[Card], now: datetime) -> dict[int, Card]:
    """Show these cards now.

    Returns:
        The cards by id, as they are by then; without those that somebody else showed since they were read.
    """
    shown_at = {card.id: card.shown_at for card in seen}
    rows = fetch(tx, _LOCK, {"ids": list(shown_at)})
    mine = {row.id: as_card(row) for row in rows if row.shown_at == shown_at[row.id]}
    tx.execute(_CLAIM, {"ids": list(mine), "now": now})
    return {id: card._replace(shown_at=now) for id, card in mine.items()}


# By chat, as everybody locks them who locks more than one.
_LOCK = _OF_IDS.with_for_update(key_share=True)
_CLAIM = update(cards).where(listed(cards.c.id, "ids")).values(shown_at=bindparam("now"))


class Shown(NamedTuple):
    """The message that shows a card now, with its topic; None where nobody knows which it is."""

    card: int
    chat: int
    number: int | None
    thread: int


def shown(tx: Connection, these: Sequence[Shown], now: datetime) -> None:
    """Note that cards are up to date. One that moved to another chat meanwhile is left alone."""
    if these:
        tx.execute(_SHOWN, [{**each._asdict(), "now": now} for each in these])


_SHOWN = (
    update(cards)
    .where(cards.c.id == bindparam("card"), cards.c.chat_id == bindparam("chat"))
    .values(
        shown_at=bindparam("now"),
        message_id=func.coalesce(bindparam("number", type_=TelegramId), cards.c.message_id),
        topic=bindparam("thread"),
    )
)


def vanished(tx: Connection, card_id: int, message_id: int) -> None:
    """Note that the message of a card is gone: it is to be sent anew, without a rest."""
    there = (cards.c.id == card_id) & (cards.c.message_id == message_id)
    tx.execute(update(cards).where(there).values(message_id=None, shown_at=None))


def withdraw(tx: Connection, ids: Sequence[str]) -> None:
    """Take back notices of cards that have nothing to show any more."""
    tx.execute(delete(notices).where(notices.c.id.in_(ids), notices.c.card_id.is_not(None)))


def give_back(tx: Connection, ids: Sequence[str], attempt: int, claimed_at: datetime) -> None:
    """Undo a claim on card notices that were certainly not sent. A newer pending notice takes their place.

    Args:
        attempt, claimed_at: identify the claim, as for `outbox.release`.
    """
    taken = tx.execute(_TAKE_UNSENT, {"ids": ids, "attempt": attempt, "claimed_at": claimed_at})
    _put_back(tx, taken, {"sends": attempt - 1, "sending_at": None})


def retry(tx: Connection, ids: Sequence[str]) -> None:
    """Let notices of cards wait again that were dropped; a newer one that waits takes their place."""
    _put_back(tx, tx.execute(_TAKE_DROPPED, {"ids": ids}), {"failure": None, "failed_at": None})


_TAKE = delete(notices).where(listed(notices.c.id, "ids"), notices.c.card_id.is_not(None)).returning(notices)
_TAKE_UNSENT = _TAKE.where(CLAIMED)
_TAKE_DROPPED = _TAKE.where(DROPPED)


def _put_back(tx: Connection, taken: Result[*tuple[Any, ...]], changed: dict[str, Any]) -> None:
    for mapping in taken.mappings().all():
        tx.execute(put(tx.dialect.name, anew=mapping["data"] != dumped({})), {**mapping, **changed})
