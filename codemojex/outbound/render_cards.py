"""Render a card from the current state of the database."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from datetime import datetime

import structlog
from sqlalchemy import Connection

from codemojex.outbound.messages import Outgoing, guess_ids_of
from codemojex.play.outbox import card_delivery
from codemojex.play.outbox import cards as card_queries
from codemojex.play.outbox.cards import Card, CardKind
from codemojex.play.outbox.outbox import Notice
from codemojex.play.outbox.priority import Priority
from codemojex.play.rooms.rooms import RoomKind
from codemojex.play.views.cards import CardView, card_views
from codemojex.play.views.posts import post_view
from codemojex.texts import Texts
from codemojex.texts.cards import MAX_FEED_LINES

log = structlog.get_logger(__name__)

# The errors that rendering raises for a row that this version cannot interpret.
RENDER_ERRORS = (LookupError, TypeError, ValueError, AttributeError)


def read_views(tx: Connection, cards: Collection[Card]) -> dict[int, CardView]:
    """Return the view of each card by id, omitting cards that cannot be read."""
    try:
        return card_views(tx, cards)
    except RENDER_ERRORS as error:
        if len(cards) > 1:
            views_per_card = [read_views(tx, [card]) for card in cards]
            return {id: view for views in views_per_card for id, view in views.items()}
        log.error(
            "cannot read a game card",
            event_key="card.read_failed",
            cards=[card.id for card in cards],
            error=type(error).__name__,
        )
        return {}


def render(
    tx: Connection, card: Card, pending: Sequence[Notice], view: CardView, texts: Texts, now: datetime
) -> Outgoing | None:
    """Return the message that updates a player's own card or a daily post. `group_boards` handles a group's board.

    It edits the card's message, unless the player typed a guess, or that message is out of view or in another topic.
    Results that are too old to fit on the card get a message of their own first, and the other notices wait.

    Args:
        pending: refreshes of the card and at most 50 results, all with the same number of earlier sends.
        view: read after the refreshes were marked as being sent.
    """
    if card.kind is CardKind.POST:
        return _render_post(tx, card, pending, view, texts, now)
    refreshes = [notice for notice in pending if notice.card_id is not None]
    results = [notice for notice in pending if notice.card_id is None]
    if (overflow := _render_overflow(results, view, texts, now)) is not None:
        return overflow
    topic = (results or refreshes)[-1].thread_id  # where the player has guessed or asked for the card
    # A daily's final update comes at midnight, when a new message would only disturb the player.
    is_final = view.kind is not RoomKind.DAILY and any(map(card_queries.is_final, refreshes))
    has_new_content = bool(results) or is_final
    # Repost the card only for a new result, the final update or an explicit request. Reposting after a tap would move
    # the buttons while the player is using them.
    is_requested = view.game.open and any(map(card_queries.asks_to_repost, refreshes))
    # Telegram accepts an edit of a message that the player has cleared from their chat, so only a message below a typed
    # guess is sure to be seen. After the last guess, that message is the ending.
    typed_ids = [result.reply_to or 0 for result in results if card_queries.is_typed_result(result)]
    if typed_ids:
        may_be_unseen = max(typed_ids) > (card.message_id or 0) and not _has_ending(view)
    else:
        may_be_unseen = view.out_of_sight
    should_repost = is_requested or (has_new_content and (may_be_unseen or topic != view.topic))
    should_repost |= texts.in_words and bool(results)  # a screen reader announces new messages, but not edits
    rendered_card = texts.card(view, now, screen_reader=texts.in_words)
    return Outgoing(
        chat_id=card.chat_id,
        thread_id=topic if should_repost or card.message_id is None else view.topic,
        ids=tuple(notice.id for notice in [*refreshes, *results]),
        attempt=pending[0].sends + 1,
        claimed_at=now,
        text=rendered_card.text,
        markup=rendered_card.keys,
        guess_ids=guess_ids_of(results),
        card_id=card.id,
        edits=None if should_repost else card.message_id,
        replaces=card.message_id if should_repost else None,
        silent=should_repost and card.message_id is not None,
    )


def _render_overflow(
    results: Sequence[Notice], view: CardView, texts: Texts, now: datetime
) -> Outgoing | None:
    """Return a message with the results that newer guesses have already pushed off the card, if there are any."""
    # A player cannot repeat a guess, so its symbols identify it.
    lines = {line.symbols: line for line in view.guesses[:-MAX_FEED_LINES]}
    hidden = [result for result in results if _symbols(result) in lines] if lines else []
    if not hidden:
        return None
    return Outgoing(
        chat_id=hidden[-1].chat_id,
        thread_id=hidden[-1].thread_id,
        ids=tuple(result.id for result in hidden),
        attempt=hidden[0].sends + 1,
        claimed_at=now,
        text=texts.guess_results([lines[_symbols(result)] for result in hidden], view),
        guess_ids=guess_ids_of(hidden),
    )


def _symbols(result: Notice) -> str:
    return "".join(result.data["symbols"])


def _has_ending(view: CardView) -> bool:
    """Return whether the player gets a separate message about the end of the game, or of their daily puzzle."""
    return not view.game.open or (view.kind is RoomKind.DAILY and not view.playing)


def is_needed(tx: Connection, card: Card, pending: Sequence[Notice], view: CardView) -> bool:
    """Return whether a card needs to be sent or edited.

    It does not if its message was deleted, play has ended, and there are no results to show.
    """
    has_results = any(notice.card_id is None for notice in pending)
    return card.kind is CardKind.POST or view.playing or has_results or not card_delivery.is_gone(tx, card)


def requested_page(pending: Sequence[Notice]) -> int:
    """Return the page number that a player last requested. A new result resets it to 1."""
    if any(notice.card_id is None for notice in pending):
        return 1
    pages = [notice.data["page"] for notice in pending if "page" in notice.data]
    return max(1, int(pages[-1])) if pages else 1


def _render_post(
    tx: Connection, card: Card, pending: Sequence[Notice], view: CardView, texts: Texts, now: datetime
) -> Outgoing | None:
    """Return the message that updates a group's daily post.

    It moves, or returns after it was deleted, only on request or at its scheduled time, and while its puzzle is open.
    Only a scheduled post, which has the lowest priority, notifies the group.
    """
    should_repost = view.game.open and any(map(card_queries.asks_to_repost, pending))
    is_deleted = card.topic == card_queries.DELETED_POST and not should_repost
    if is_deleted or (card.message_id is None and not view.game.open):
        return None
    rendered_post = texts.post(post_view(tx, card, view.game, view.day or ""), view.app_link)
    return Outgoing(
        chat_id=card.chat_id,
        thread_id=card.thread_id,
        ids=tuple(notice.id for notice in pending),
        attempt=pending[0].sends + 1,
        claimed_at=now,
        text=rendered_post.text,
        markup=rendered_post.keys,
        card_id=card.id,
        edits=None if should_repost else card.message_id,
        replaces=card.message_id if should_repost else None,
        topic_only=True,
        silent=all(notice.priority != Priority.BULK for notice in pending),
    )
