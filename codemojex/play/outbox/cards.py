"""Cards: messages that are kept up to date by editing. A game has one in each chat where it is played.

A row of `cards` records the message. Its content is read from the database at send time, so one pending notice per card
covers any number of changes. Code that changes the content must request a refresh in the same transaction. The
module `card_delivery` records what the sender then does.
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
    bindparam,
    delete,
    func,
    literal,
    literal_column,
    select,
    text,
    update,
)

from codemojex.play.outbox import kinds
from codemojex.play.outbox.outbox import (
    Mint,
    Notice,
    NoticeRef,
    dump_data,
)
from codemojex.play.outbox.payloads import CardUpdate
from codemojex.play.outbox.priority import Priority
from codemojex.store.merging import merged
from codemojex.store.predicates import any_row
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, RowId, TelegramId, cards, guesses, notices
from codemojex.store.statements import in_list, pair_in_list_by_index, rows_from_json, upsert, upsert_rows

# Notice data that requests sending the card as a new message, which replaces its current message.
REPOST: CardUpdate = {"anew": True}
FINAL: CardUpdate = {"last": True}  # notice data: the game is over, so this is the card's final update

DELETED_POST = -1
"""The `Card.topic` of a daily post that the group has deleted. Unlike a board, it is sent again only on request."""

# This must match the condition of uq_notices_card_waiting exactly, or the database will not use that index.
IS_NEVER_SENT = text("card_id IS NOT NULL AND sent_at IS NULL AND failure IS NULL AND sends = 0")


class CardKind(StrEnum):
    """What a card shows."""

    BOARD = "board"  # a game in a group, with buttons that all players share
    COMPOSER = "composer"  # a game in a private chat, with that player's buttons
    POST = "post"  # the daily puzzle in a group, with the players who have finished it


class Card(NamedTuple):
    """A row of the `cards` table.

    Attributes:
        player_id: the owner of the buttons; None for a card in a group.
        message_id: the message that shows the card; None if it has not been sent yet or was deleted.
        topic: the topic that the message is in.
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


class NewPost(NamedTuple):
    """A daily puzzle's post that a group, or a topic of it, does not have yet."""

    game_id: int
    chat_id: int
    thread_id: int


def asks_to_repost(notice: Notice) -> bool:
    """Return whether a notice requests that its card be sent as a new message."""
    return notice.kind == kinds.CARD.name and notice.data.items() >= REPOST.items()


def is_final(notice: Notice) -> bool:
    """Return whether a notice shows its card for the last time, because the game is over."""
    return notice.kind == kinds.CARD.name and notice.data.items() >= FINAL.items()


def is_typed_result(notice: Notice) -> bool:
    """Return whether a notice is the result of a typed guess, as opposed to one composed with buttons."""
    return notice.card_id is None and notice.reply_to is not None and notice.reply_to > 0


def get_or_create_board(tx: Connection, game_id: int, chat_id: int, thread_id: int = 0) -> int:
    """Return the id of a game's board in a group, creating the card if necessary. Nothing is sent."""
    return _get_or_create(tx, CardKind.BOARD, chat_id, thread_id, game_id, None).id


def get_or_create_post(tx: Connection, game_id: int, chat_id: int, thread_id: int = 0) -> Card:
    """Return a daily puzzle's post in a group, creating the card if necessary. Nothing is sent."""
    return _get_or_create(tx, CardKind.POST, chat_id, thread_id, game_id, None)


def create_posts(tx: Connection, posts: Sequence[NewPost]) -> None:
    """Create the cards of these posts in the order given, in at most one statement. Nothing is sent.

    A card that another transaction has just created is not locked, because the notifier that is sending it locks its
    notice first, and the caller goes on to lock that notice.
    """
    if posts:
        tx.execute(_insert_posts(tx.dialect.name), {"posts": [post._asdict() for post in posts]})


def send_composer(
    tx: Connection,
    mint: Mint,
    now: datetime,
    game_id: int,
    player_id: int,
    *,
    topic: int = 0,
    fresh: bool = False,
) -> NoticeRef | None:
    """Request that a player's composer (their own game card) be sent as a new message in their private chat.

    Args:
        topic: the topic in that chat, or 0 for none.
        fresh: True if this transaction opened the game, so the card cannot have a pending notice.
    """
    card = _get_or_create_composer(tx, game_id, player_id, topic)
    refs = (_write_notices if fresh else _repost)(tx, mint, now, [card], REPOST)
    return refs[0] if refs else None


def reserve(tx: Connection, game_id: int, player_id: int) -> None:
    """Create a composer card, without sending it, for a player who is playing in the Mini App.

    The card is sent when the player's first guess in the chat is scored, or by `send_composer`. Until then it is not
    refreshed.
    """
    get_or_create_composers(tx, [(game_id, player_id)])


def was_sent(tx: Connection, game_id: int, player_id: int) -> bool:
    """Return whether a player's card for a game is in their chat, and not merely reserved."""
    own_cards = find(tx, (cards.c.game_id == game_id) & (cards.c.chat_id == player_id))
    return any(card.message_id is not None for card in own_cards)


def refresh_composer(
    tx: Connection, mint: Mint, now: datetime, game_id: int, player_id: int, topic: int = 0
) -> NoticeRef | None:
    """Request an in-place update of a composer for its player. If its message is gone, it is sent to ``topic``."""
    targets = [_get_or_create_composer(tx, game_id, player_id, topic)]
    refs = _write_notices(tx, mint, now, targets) + _replace_draft_edits(tx, now, targets, {})
    return refs[0] if refs else None


@merged
def get_or_create_composers(tx: Connection, seats: Collection[tuple[int, int]]) -> dict[tuple[int, int], int]:
    """Lock or create the composer of each (game id, player id), in chat order, and return their ids."""
    rows = [{"game": game, "player": player} for game, player in sorted(seats, key=lambda seat: seat[::-1])]
    composers = tx.execute(_upsert_composers(tx.dialect.name), {"seats": rows})
    return {(game_id, player_id): id for id, game_id, player_id in composers}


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
    refs = _write_notices(tx, mint, now, _cards_by_id(tx, card_id, thread_id), priority=priority)
    return refs[0] if refs else None


def repost(
    tx: Connection, mint: Mint, now: datetime, card_id: int, thread_id: int | None = None
) -> NoticeRef | None:
    """Request that a card be sent as a new message, in ``thread_id`` or else in its room's topic."""
    refs = _repost(tx, mint, now, _cards_by_id(tx, card_id, thread_id))
    return refs[0] if refs else None


def repost_in_bulk(tx: Connection, mint: Mint, now: datetime, card: Card) -> list[NoticeRef]:
    """Like `repost`, but at the lowest priority, which is what makes a daily post notify its group."""
    _delete_unsent_notices(tx, [card])
    # A card that was never shown is sent as a new message anyway, so it does not ask for a repost.
    return _write_notices(tx, mint, now, [card], None if card.shown_at is None else REPOST, Priority.BULK)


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
    targets = [card for card in _cards_for_games(tx, game_ids) if (card.game_id, card.player_id) not in skip]
    return _write_notices(tx, mint, now, targets)


def refresh_composers(
    tx: Connection, mint: Mint, now: datetime, seats: Collection[tuple[int, int]]
) -> list[NoticeRef]:
    """Request a composer update for each (player, game) pair, skipping unsent composers created by `reserve`."""
    pairs = [(game_id, player_id) for player_id, game_id in seats]
    rows = fetch(tx, _SELECT_BY_GAME_AND_PLAYER, {"seats": pairs}) if pairs else ()
    return _write_notices(tx, mint, now, [_with_current_topic(as_card(row)) for row in rows])


def refresh_all(tx: Connection, mint: Mint, now: datetime, card_ids: Collection[int]) -> list[NoticeRef]:
    """Request an update of these cards."""
    targets = [as_card(row) for row in tx.execute(SELECT_BY_IDS, {"ids": card_ids})]
    return _write_notices(tx, mint, now, targets)


def show_page(
    tx: Connection, mint: Mint, now: datetime, game_id: int, chat_id: int, page: int
) -> list[NoticeRef]:
    """Request that a game's card in a group show the given page of guesses, until the next guess.

    Page 1 has the newest guesses.
    """
    chat_cards = [card for card in _cards_for_games(tx, [game_id]) if card.chat_id == chat_id]
    refs = _write_notices(tx, mint, now, chat_cards, {"page": page})
    return refs + _replace_draft_edits(tx, now, chat_cards, {"page": page})


def retire(tx: Connection, mint: Mint, now: datetime, game_ids: Collection[int]) -> list[NoticeRef]:
    """Request the final update of the cards of finished games, which shows all guesses and no buttons.

    A card that was never shown is still sent, because it has the commitment that players check the secret against. An
    ordinary refresh also removes the buttons of a player who has no guesses left.
    """
    return _retire(tx, mint, now, _cards_for_games(tx, game_ids), Priority.REPLY)


def retire_in_bulk(tx: Connection, mint: Mint, now: datetime, card_ids: Collection[int]) -> list[NoticeRef]:
    """Like `retire`, but for these cards only, and at the lowest priority."""
    rows = fetch(tx, _HOLD_SHOWN_BY_IDS, {"ids": card_ids}) if card_ids else ()
    return _retire(tx, mint, now, [as_card(row) for row in rows], Priority.BULK)


def _retire(
    tx: Connection, mint: Mint, now: datetime, targets: Sequence[Card], priority: Priority
) -> list[NoticeRef]:
    targets = [_with_current_topic(card) for card in targets]
    _delete_unsent_notices(tx, [card for card in targets if card.shown_at is not None])
    return _write_notices(tx, mint, now, targets, FINAL, priority)


def _with_current_topic(card: Card) -> Card:
    """Address a composer to the topic that its message is in, because a notice for another topic would repost it."""
    return card._replace(thread_id=card.topic) if card.kind is CardKind.COMPOSER else card


def _get_or_create_composer(tx: Connection, game_id: int, player_id: int, topic: int) -> Card:
    """Return a player's composer for a game, creating it if necessary, with ``thread_id`` set to ``topic``."""
    # The id of a private chat equals its user's id.
    card = _get_or_create(tx, CardKind.COMPOSER, player_id, 0, game_id, player_id)
    return card._replace(thread_id=topic)


def _get_or_create(
    tx: Connection, kind: CardKind, chat_id: int, thread_id: int, game_id: int, player_id: int | None
) -> Card:
    values = {"kind": kind, "chat_id": chat_id, "thread_id": thread_id, "game_id": game_id}
    result = tx.execute(_upsert_card(tx.dialect.name), {**values, "player_id": player_id})
    return as_card(result.one())


def find(tx: Connection, condition: ColumnElement[bool]) -> list[Card]:
    """Return the cards that match ``condition``, ordered by chat.

    Notifiers lock cards in this order. Code that requests refreshes must do the same, to avoid deadlocks.
    """
    query = select(cards).where(condition).order_by(cards.c.chat_id, cards.c.id)
    return [as_card(row) for row in tx.execute(query)]


def _cards_by_id(tx: Connection, card_id: int, thread_id: int | None) -> list[Card]:
    targets = [as_card(row) for row in tx.execute(_SELECT_BY_ID, {"card": card_id})]
    return targets if thread_id is None else [card._replace(thread_id=thread_id) for card in targets]


def _cards_for_games(tx: Connection, game_ids: Collection[int]) -> list[Card]:
    return [as_card(row) for row in fetch(tx, _SELECT_BY_GAMES, {"games": game_ids})]


def as_card(row: AnyRow) -> Card:
    """Convert a row of `cards` to a `Card`."""
    id, kind, *other_fields = _card_fields(row)
    return Card(id, CardKind(kind), *other_fields)


_card_fields = attrgetter(*Card._fields)


def _write_notices(
    tx: Connection,
    mint: Mint,
    now: datetime,
    targets: Sequence[Card],
    data: CardUpdate | None = None,
    priority: Priority = Priority.REPLY,
) -> list[NoticeRef]:
    """Write a notice for each card that has no pending one, and return the new notices.

    An existing pending notice is locked until this transaction ends, so that the notifier that sends it sees this
    transaction's changes.
    """
    rows: list[dict[str, Any]] = [
        _notice_row(card, mint("JOB"), now, data or {}) | {"priority": priority.value} for card in targets
    ]
    if not rows:
        return []
    pending_ids = set(
        tx.execute(upsert_notice(tx.dialect.name, replace_data=data is not None), rows).scalars()
    )
    return [NoticeRef(row["id"], row["chat_id"], priority) for row in rows if row["id"] in pending_ids]


def _replace_draft_edits(
    tx: Connection, now: datetime, targets: Sequence[Card], data: CardUpdate
) -> list[NoticeRef]:
    """Turn the pending draft edits of these cards into replies, which do not wait for a pause, and return them."""
    values = {"created_at": now, "data": dump_data(data), "priority": Priority.REPLY.value}
    rows = tx.execute(_UPDATE_DRAFT_EDITS, {"cards": [card.id for card in targets], **values})
    return [NoticeRef(row.id, row.chat_id) for row in rows]


def _repost(
    tx: Connection, mint: Mint, now: datetime, targets: Sequence[Card], data: CardUpdate = REPOST
) -> list[NoticeRef]:
    _delete_unsent_notices(tx, targets)
    return _write_notices(tx, mint, now, targets, data)


def _delete_unsent_notices(tx: Connection, targets: Sequence[Card]) -> None:
    """Delete the pending notices of these cards, except those that may already have been sent."""
    ids = [card.id for card in targets]
    if ids:
        tx.execute(_DELETE_UNSENT_NOTICES, {"cards": ids})


def _notice_row(card: Card, id: str, now: datetime, data: CardUpdate) -> dict[str, Any]:
    return {
        "id": id,
        "chat_id": card.chat_id,
        "thread_id": card.thread_id,
        "kind": kinds.CARD.name,
        "player_id": card.player_id,
        "game_id": card.game_id,
        "card_id": card.id,
        "data": dump_data(data),
        "created_at": now,
    }


_SELECT_BY_ID = select(cards).where(cards.c.id == bindparam("card"))
# Matches composers that `reserve` created and that were never sent. A player who has guessed in the chat is excluded,
# because their card may be in flight with the result and not yet marked as shown.
_IS_RESERVED = (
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
_SELECT_BY_GAMES = (
    select(cards)
    .where(in_list(cards.c.game_id, "games"), ~_IS_RESERVED)
    .order_by(cards.c.chat_id, cards.c.id)
)
# A composer's chat id is its player's id. Unlike `player_id`, that column shares an index with the game.
_SELECT_BY_GAME_AND_PLAYER = (
    select(cards)
    .where(pair_in_list_by_index(cards.c.game_id, cards.c.chat_id, "seats"), ~_IS_RESERVED)
    .order_by(cards.c.chat_id, cards.c.id)
)
SELECT_BY_IDS = select(cards).where(in_list(cards.c.id, "ids")).order_by(cards.c.chat_id, cards.c.id)
# The weakest lock is enough: it only keeps a card from being deleted with its player.
_HOLD_SHOWN_BY_IDS = SELECT_BY_IDS.where(~_IS_RESERVED).with_for_update(of=cards, read=True, key_share=True)
_DELETE_UNSENT_NOTICES = delete(notices).where(in_list(notices.c.card_id, "cards"), IS_NEVER_SENT)
_UPDATE_DRAFT_EDITS = (
    update(notices)
    .where(in_list(notices.c.card_id, "cards"), IS_NEVER_SENT)
    .where(notices.c.priority == Priority.DRAFT.value)
    .returning(notices.c.id, notices.c.chat_id)
)


@cache
def _upsert_card(dialect: str) -> Any:
    return _keep_existing_card(upsert(dialect, cards)).returning(cards)


@cache
def _upsert_composers(dialect: str) -> Any:
    seat = rows_from_json(dialect, "seats", game=RowId, player=TelegramId())
    row = {
        "kind": literal(CardKind.COMPOSER.value),
        "chat_id": seat["player"],
        "game_id": seat["game"],
        "player_id": seat["player"],
    }
    insert = upsert_rows(dialect, cards, row)
    return _keep_existing_card(insert).returning(cards.c.id, cards.c.game_id, cards.c.player_id)


@cache
def _insert_posts(dialect: str) -> Any:
    row = rows_from_json(dialect, "posts", **{name: cards.c[name].type for name in NewPost._fields})
    return upsert_rows(dialect, cards, row | {"kind": literal(CardKind.POST.value)}).on_conflict_do_nothing()


def _keep_existing_card(insert: Any) -> Any:
    """Make an INSERT lock and return a card that already exists, by updating it without a change."""
    key = ["kind", "chat_id", "thread_id", "game_id"]
    return insert.on_conflict_do_update(index_elements=key, set_={"kind": insert.excluded.kind})


@cache
def upsert_notice(dialect: str, *, replace_data: bool = False) -> Any:
    """Build the upsert that inserts a card's notice or locks its pending one.

    With ``replace_data``, the pending notice also takes the new data and thread.
    """
    insert = upsert(dialect, notices)
    replacements = (
        {"data": insert.excluded.data, "thread_id": insert.excluded.thread_id} if replace_data else {}
    )
    # The card's content has changed, so reset ``unreadable_by`` to let a sender try rendering it again.
    values = {"unreadable_by": literal_column("0"), **replacements}
    statement = insert.on_conflict_do_update(
        index_elements=["card_id"], index_where=IS_NEVER_SENT, set_=values
    )
    return statement.returning(notices.c.id)


def last_moved_at(tx: Connection, card_id: int) -> datetime | None:
    """Return when a card was last asked to appear as a new message. Return None if it has never been."""
    moved_at: datetime | None = tx.scalar(_SELECT_LAST_MOVE, {"card": card_id})
    return moved_at


_SELECT_LAST_MOVE = select(
    func.coalesce(
        func.max(notices.c.created_at).filter(notices.c.data == dump_data(REPOST)),
        func.min(notices.c.created_at),
    )
).where(notices.c.card_id == bindparam("card"))
