"""Render a card from the current state of the database."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from datetime import datetime

import structlog
from sqlalchemy import Connection

from codemojex.game.modes import Mode
from codemojex.game.scoring import crack
from codemojex.outbound.messages import Housekeeping, Outgoing, Reaction, guesses_of
from codemojex.play.outbox import cards as cards_
from codemojex.play.outbox.addressees import Addressee
from codemojex.play.outbox.cards import Card, CardKind
from codemojex.play.outbox.outbox import Notice
from codemojex.play.rooms import preferences
from codemojex.play.views.boards import feed
from codemojex.play.views.cards import CardView, card_views
from codemojex.play.views.posts import post_view
from codemojex.texts import Texts
from codemojex.texts.cards import MAX_FEED, PAGE

log = structlog.get_logger(__name__)

# What a row that this version cannot make sense of comes to.
UNSHOWABLE = (LookupError, TypeError, ValueError, AttributeError)


def read(tx: Connection, cards: Collection[Card]) -> dict[int, CardView]:
    """Read what these cards show; by card, without those of which that cannot be made out."""
    try:
        return card_views(tx, cards)
    except UNSHOWABLE as error:
        if len(cards) > 1:
            alone = [read(tx, [card]) for card in cards]
            return {id: view for each in alone for id, view in each.items()}
        log.error(
            "cannot read a game card",
            event_key="card.read_failed",
            cards=[card.id for card in cards],
            error=type(error).__name__,
        )
        return {}


def show(
    tx: Connection,
    card: Card,
    waiting: Sequence[Notice],
    view: CardView,
    texts: Texts,
    now: datetime,
    chat: Addressee,
) -> Outgoing | None:
    """The message that brings a card up to date and tells ``waiting``.

    It is the one that shows the card already, unless that is out of sight, or elsewhere.

    Args:
        waiting: refreshes of the card and at most 50 results; equally often handed over before.
        view: what was read of it when the refreshes were marked as being told.
        chat: where it is shown.

    Returns:
        None when the game is over for whoever sees the card, it is gone, and nobody is to be told by it.
    """
    if card.kind is CardKind.POST:
        return _post(tx, card, waiting, view, texts, now)
    refreshes = [notice for notice in waiting if notice.card_id is not None]
    results = [notice for notice in waiting if notice.card_id is None]
    if not view.playing and not results and cards_.is_gone(tx, card):
        return None
    view = view._replace(page=_page(refreshes, results))
    if view.shared:
        view = _with_guesses(tx, view, results)
    topic = _topic(card, view, refreshes, results)
    how = [notice.data for notice in refreshes]
    tells = bool(results) or cards_.LAST in how
    # Only a result or a request moves the card; a tap would move it from under the player's finger.
    anew = (view.game.open and cards_.ANEW in how) or (tells and (view.far or topic != view.topic))
    anew |= texts.in_words and bool(results)  # a screen reader announces new messages, but not edits
    face = texts.card(view, now, sees_all=chat.sees_all, spoken=texts.in_words)
    return Outgoing(
        chat_id=card.chat_id,
        thread_id=topic if anew or card.message_id is None else view.topic,
        ids=tuple(notice.id for notice in [*refreshes, *results]),
        attempt=waiting[0].sends + 1,
        taken_at=now,
        text=face.text,
        markup=face.keys,
        guess_ids=guesses_of(results),
        card_id=card.id,
        edits=None if anew else card.message_id,
        # The old message is deleted first, so that a crash leaves no stale buttons.
        replaces=card.message_id if anew else None,
        reaction=reaction(results[0]) if len(results) == 1 and _reacts(view, chat) else None,
        housekeeping=_housekeeping(card, view, results, chat, new=anew or card.message_id is None)
        if view.shared
        else None,
    )


def _post(
    tx: Connection, card: Card, waiting: Sequence[Notice], view: CardView, texts: Texts, now: datetime
) -> Outgoing | None:
    """The puzzle of a day in a group: it stays where it is, and once its day is over nobody needs it anew."""
    if card.message_id is None and not view.game.open:
        return None
    face = texts.post(post_view(tx, card, view.game, view.day or ""))
    return Outgoing(
        chat_id=card.chat_id,
        thread_id=card.thread_id,
        ids=tuple(notice.id for notice in waiting),
        attempt=waiting[0].sends + 1,
        taken_at=now,
        text=face.text,
        markup=face.keys,
        card_id=card.id,
        edits=card.message_id,
        only_there=True,
    )


def _reacts(view: CardView, chat: Addressee) -> bool:
    return view.shared and not any(preferences.is_chosen(chat, name, "on") for name in ("quiet", "clean"))


def _housekeeping(
    card: Card, view: CardView, results: Sequence[Notice], chat: Addressee, *, new: bool
) -> Housekeeping | None:
    """What the card of a group brings with it, as the group wants it."""
    # Only admins pin, and they are shown every message.
    pins, on = chat.sees_all and not preferences.is_chosen(chat, "pin", "off"), view.game.open
    guesses = [notice.reply_to for notice in results if notice.reply_to is not None and notice.reply_to > 0]
    housekeeping = Housekeeping(
        pins=pins and new and on,
        unpins=card.message_id if pins and not new and not on else None,
        removes=tuple(guesses) if preferences.is_chosen(chat, "clean", "on") else (),
    )
    return None if housekeeping == Housekeeping() else housekeeping


def _with_guesses(tx: Connection, view: CardView, results: Sequence[Notice]) -> CardView:
    """A group's card with its newest guesses, or with those of the page that somebody has turned to."""
    carried = [notice.guess_id for notice in results if notice.guess_id is not None]
    most = PAGE if view.game.open else MAX_FEED
    found = feed(tx, view.game, carried, most, view.page)
    return view._replace(guesses=found.lines, pages=max(1, -(-found.total // most)))


def _page(refreshes: Sequence[Notice], results: Sequence[Notice]) -> int:
    """Return the page that a player turned to. A new result turns back to the first."""
    asked = [notice.data["page"] for notice in refreshes if "page" in notice.data]
    return 1 if results or not asked else max(1, int(asked[-1]))


def _topic(card: Card, view: CardView, refreshes: Sequence[Notice], results: Sequence[Notice]) -> int:
    """Where the card belongs: a player's own goes to the topic in which they have guessed or asked for it."""
    if view.shared:
        return card.thread_id
    told = results or refreshes
    return told[-1].thread_id if told else view.topic


def reaction(result: Notice) -> Reaction | None:
    """What a guess gets on top of being on the board; nothing where it was put together with buttons."""
    if result.kind != "result" or result.reply_to is None or result.reply_to <= 0:
        return None
    places = len(result.data["symbols"])
    if result.data["total"] == crack(places) or result.data.get("exact") == places:
        return Reaction(result.reply_to, "🎉")
    if "points" not in Mode(result.data["mode"]).spec.reveals:
        return Reaction(result.reply_to, "👌")
    return Reaction(result.reply_to, "🔥" if result.data.get("new_best") else "👍")
