"""Select a chat's next message, mark it as being sent, and report when to check the chat again.

A chat's notices are split into independent groups: one for each card, and one for all other notices. A game's
results are sent with its card.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from functools import partial
from typing import NamedTuple

import structlog
from sqlalchemy import Connection

import emq
from codemojex.game.calendar import daily_closes_at
from codemojex.outbound import render_cards
from codemojex.outbound.app_links import AppLinks
from codemojex.outbound.group_boards import GroupBoard
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.outbound.messages import Outgoing, compose
from codemojex.outbound.pacing import edit_delay_s
from codemojex.play.friends.news import with_news
from codemojex.play.outbox import board_messages, card_delivery, kinds, outbox, unreadable
from codemojex.play.outbox.addressees import Addressee
from codemojex.play.outbox.card_delivery import PendingNotice
from codemojex.play.outbox.cards import Card, CardKind
from codemojex.play.outbox.outbox import ANSWER_LOST, Notice
from codemojex.play.outbox.priority import Priority
from codemojex.play.views.cards import CardView
from codemojex.store.engine import TryAgain
from codemojex.store.heartbeats import release_number
from codemojex.store.pipelining import run_pipelined
from codemojex.texts import Texts

log = structlog.get_logger(__name__)

MAX_GROUP_SIZE = 50  # the maximum number of a group's notices to consider for one message

_NOTICES_PER_CHAT = 3  # the average that a query for many chats allows for
_RECHECK_AFTER = timedelta(seconds=1)
_RELEASE = release_number(emq.__version__)


class MessageGroup(NamedTuple):
    """Notices that must be delivered in order.

    Attributes:
        card: the card that displays them, or None if they are plain notices.
    """

    notices: list[Notice]
    card: Card | None = None

    @property
    def full(self) -> bool:
        """Whether the group reached the size limit, and so may have more notices in the database."""
        return len(self.notices) == MAX_GROUP_SIZE

    @property
    def priority(self) -> Priority:
        """The priority of its most urgent notice."""
        return Priority(min(notice.priority for notice in self.notices))


def message_groups(tx: Connection, chat_ids: Collection[int]) -> dict[int, list[MessageGroup]]:
    """Return each chat's non-empty groups, ordered by priority and then by age."""
    groups: dict[int, list[MessageGroup]] = {}
    while unread_ids := sorted(id for id in chat_ids if id not in groups):
        pending = card_delivery.pending_by_chat(
            tx, unread_ids, MAX_GROUP_SIZE + _NOTICES_PER_CHAT * len(unread_ids)
        )
        groups |= {id: _group_by_card(notices) for id, notices in pending.items()}
        if not pending:  # the first chat's backlog alone reached the limit
            groups[unread_ids[0]] = _read_groups(tx, unread_ids[0])
    return {
        id: sorted(
            (group for group in groups[id] if group.notices),
            key=lambda group: (group.priority, group.notices[0].id),
        )
        for id in chat_ids
    }


def _group_by_card(pending: Sequence[PendingNotice]) -> list[MessageGroup]:
    """Group a chat's pending notices by card, keeping at most `MAX_GROUP_SIZE` of the oldest in each group."""
    groups: dict[int | None, MessageGroup] = {}
    for notice, card in pending:
        group = groups.setdefault(None if card is None else card.id, MessageGroup([], card))
        if not group.full:
            group.notices.append(notice)
    return list(groups.values())


def _read_groups(tx: Connection, chat_id: int) -> list[MessageGroup]:
    """Read each group with its own query, for a chat whose backlog did not fit in the batch query."""
    chat_cards = card_delivery.cards_with_pending_notices(tx, chat_id)
    groups = [
        MessageGroup(
            outbox.pending_notices(tx, chat_id, MAX_GROUP_SIZE, card_delivery.shown_by_condition(card)), card
        )
        for card in chat_cards
    ]
    return [
        *groups,
        MessageGroup(
            outbox.pending_notices(
                tx, chat_id, MAX_GROUP_SIZE, card_delivery.not_shown_by_condition(chat_cards)
            )
        ),
    ]


@dataclass(frozen=True, slots=True)
class Timeouts:
    """The timeouts and cooldowns that can delay a chat's next message.

    Attributes:
        claim_timeout: the age at which a claim without an outcome expires.
        budgets: provides the cooldowns that apply after a board is updated or moved.
    """

    claim_timeout: timedelta
    budgets: Budgets

    def in_flight(self, notice: Notice, now: datetime) -> bool:
        """Return whether the sender that claimed a notice may still be sending it."""
        # A claim in the distant future was made before the clock was set back.
        return notice.sending_at is not None and abs(now - notice.sending_at) < self.claim_timeout

    def cooldown(self, card: Card) -> timedelta:
        """Return the minimum time between updates of a card. A player's own card has none."""
        return timedelta(seconds=0 if card.kind is CardKind.COMPOSER else self.budgets.board_cooldown_s)


class CardRequest(NamedTuple):
    """A card to render, with the notices that it will deliver.

    Attributes:
        refreshes, results: those notices, all with the same number of earlier sends.
        pending_count: the total number of the card's pending notices.
    """

    card: Card
    refreshes: Sequence[Notice]
    results: Sequence[Notice]
    pending_count: int
    full: bool


@dataclass(slots=True)
class ChatSelection:
    """Selects one chat's next message within a transaction.

    Attributes:
        tz: DAILY_TZ.
        chat: the recipient and its settings.
        card_request: the card to render next. `render_requested` renders the cards of many chats together.
        message: None when there is nothing to send now.
        unclaimed: the notices of ``message`` that `claim_notices` has yet to claim, along with other chats' notices.
        more: whether another message may be ready immediately.
        waits: the delays after which deferred messages may be ready.
    """

    tx: Connection
    texts: Texts
    now: datetime
    timeouts: Timeouts
    tz: str
    chat: Addressee = field(default_factory=Addressee)
    app_links: AppLinks | None = None
    card_request: CardRequest | None = None
    message: Outgoing | None = None
    unclaimed: list[Notice] = field(default_factory=list)
    more: bool = False
    waits: list[timedelta] = field(default_factory=list)
    _remaining_groups: list[MessageGroup] = field(default_factory=list)
    _ending_game_ids: frozenset[int | None] = frozenset()  # games whose ending has not been delivered yet

    @property
    def wait_s(self) -> float | None:
        """The seconds after which to check the chat again without a wake-up, if at all."""
        return min(self.waits).total_seconds() if self.waits else None

    def defer_if_tapping(self, group: MessageGroup) -> bool:
        """If the group only shows a draft whose edit is not due yet, schedule a recheck and return True."""
        if group.priority is not Priority.DRAFT:
            return False
        tap = group.notices[-1]
        delay_s = edit_delay_s(tap.data.get("gap_s"), self.timeouts.budgets)
        return self._defer_if_within(timedelta(seconds=delay_s), tap.created_at)

    def choose(self, groups: Sequence[MessageGroup]) -> None:
        """Select the first group that can be sent now. A card is only requested here, and rendered by `show`."""
        self._remaining_groups = list(groups)
        self._ending_game_ids = frozenset(
            notice.game_id for group in groups for notice in group.notices if notice.kind == kinds.ENDED.name
        )
        self._select_next()

    def show(self, card: Card, views: Mapping[int, CardView]) -> None:
        """Render the requested card once its notices are claimed. If it has nothing to show, try the next group."""
        request, self.card_request = self.card_request, None
        if request is not None:
            self._show(request, card, views)
        self._select_next()

    def _select_next(self) -> None:
        while self._remaining_groups and self.card_request is None:
            if self.message is not None:
                self.more = True
                return
            group = self._remaining_groups.pop(0)
            self._mark_exhausted_delivered(group)
            if group.card is None:
                self._choose_notices(group)
            else:
                self._choose_card(group, group.card)

    def _mark_exhausted_delivered(self, group: MessageGroup) -> None:
        """Mark notices as delivered if their last allowed attempt got no response."""
        exhausted_ids = [
            notice.id
            for notice in group.notices
            if notice.exhausted and not self.timeouts.in_flight(notice, self.now)
        ]
        if exhausted_ids:
            outbox.mark_delivered(self.tx, exhausted_ids, None, self.now, ANSWER_LOST)

    def _choose_notices(self, group: MessageGroup) -> None:
        sendable_notices: list[Notice] = []
        for notice in group.notices:
            if self.timeouts.in_flight(notice, self.now):
                break
            if not notice.exhausted:
                sendable_notices.append(self._address_to_board_thread(notice))
        composition = compose(self._wanted(sendable_notices), self.texts, self.now)
        unreadable.skip(self.tx, composition.unreadable, _RELEASE)
        self.message = composition.message
        if composition.message is None:
            self._defer_if_in_flight(group)
            self.more |= group.full
        else:
            ids = set(composition.message.ids)
            self.unclaimed = [notice for notice in sendable_notices if notice.id in ids]
            handled_count = len(composition.message.ids) + len(composition.unreadable)
            self.more |= group.full or handled_count < len(group.notices)

    def _wanted(self, notices: Sequence[Notice]) -> Iterator[Notice]:
        """Yield notices with their news, and withdraw unwanted ones. Only those that fit in the message are read."""
        for notice in notices:
            if self.chat.accepts(notice) and (complete_notice := with_news(self.tx, notice, self.now)):
                yield complete_notice
            else:
                outbox.withdraw(self.tx, notice.id)

    def _address_to_board_thread(self, notice: Notice) -> Notice:
        """Send a group's game-over notice to the comment thread that contains the game's board, if there is one."""
        if (
            notice.kind != kinds.ENDED.name
            or notice.chat_id > 0
            or notice.thread_id
            or notice.game_id is None
        ):
            return notice
        return notice._replace(
            thread_id=board_messages.board_thread_id(self.tx, notice.chat_id, notice.game_id)
        )

    def _choose_card(self, group: MessageGroup, card: Card) -> None:
        if self._defer_if_in_flight(group) or self._defer_if_cooling_down(card):
            return
        pending = [notice for notice in group.notices if not notice.exhausted]
        if pending:
            # Notices that may already have arrived are resent separately from new ones.
            batch = [notice for notice in pending if notice.sends == pending[0].sends]
            refreshes = [notice for notice in batch if notice.card_id is not None]
            results = [notice for notice in batch if notice.card_id is None]
            self.card_request = CardRequest(card, refreshes, results, len(pending), group.full)
        elif group.full:
            self.waits.append(self.timeouts.cooldown(card))

    def _show(self, request: CardRequest, card: Card, views: Mapping[int, CardView]) -> None:
        self._draw(request, card, views)
        shown_count = 0 if self.message is None else len(self.message.ids)
        if request.full or 0 < shown_count < request.pending_count:
            self.waits.append(self.timeouts.cooldown(card))

    def _draw(self, request: CardRequest, card: Card, views: Mapping[int, CardView]) -> None:
        ids = [notice.id for notice in request.refreshes]
        pending = [*request.refreshes, *request.results]
        try:
            message = self._render(card, pending, views[card.id])
        except render_cards.RENDER_ERRORS as error:
            # Send the card's results as plain messages, so that a broken card does not hold them back.
            log.error(
                "cannot render a game card",
                event_key="card.render_failed",
                card=card.id,
                error=type(error).__name__,
            )
            result_ids, sends = [notice.id for notice in request.results], pending[0].sends
            card_delivery.release(self.tx, ids, sends + 1, self.now)
            unreadable.skip(self.tx, ids, _RELEASE)
            outbox.release(self.tx, result_ids, sends + 1, self.now, sends)
            self._choose_notices(MessageGroup(list(request.results)))
            return
        if message is None:
            card_delivery.withdraw(self.tx, ids)
            return
        self.message = message
        if omitted_ids := [notice.id for notice in pending if notice.id not in message.ids]:
            sends = pending[0].sends
            card_delivery.release(self.tx, omitted_ids, sends + 1, self.now)
            outbox.release(self.tx, omitted_ids, sends + 1, self.now, sends)

    def _render(self, card: Card, pending: Sequence[Notice], view: CardView) -> Outgoing | None:
        if not render_cards.is_needed(self.tx, card, pending, view):
            return None
        if self.app_links is not None:
            view = view._replace(app_link=self.app_links.for_card(card))
        is_ending_pending = view.game.id in self._ending_game_ids
        if card.kind is CardKind.BOARD:
            budgets = self.timeouts.budgets
            board = GroupBoard(
                self.tx, card, view, self.chat, self.texts, self.now, budgets, is_ending_pending
            )
            return board.next_message(pending)
        # A card never moves below the message that announces the end of its game.
        view = view._replace(
            out_of_sight=view.out_of_sight and (view.game.open or is_ending_pending),
            page=render_cards.requested_page(pending),
            day_closes_at=None if view.day is None else daily_closes_at(view.day, self.tz),
        )
        return render_cards.render(self.tx, card, pending, view, self.texts, self.now)

    def _defer_if_in_flight(self, group: MessageGroup) -> bool:
        """If another process is sending one of these notices, schedule a recheck and return True.

        The recheck is needed because that process does not know about notices that were written after its claim.
        """
        for notice in group.notices:
            if notice.sending_at is not None and self.timeouts.in_flight(notice, self.now):
                expires_in = self.timeouts.claim_timeout - (self.now - notice.sending_at)
                self.waits.append(min(_RECHECK_AFTER, expires_in))
                return True
        return False

    def _defer_if_cooling_down(self, card: Card) -> bool:
        """If the card is in its cooldown, schedule a recheck for the end of it and return True."""
        return self._defer_if_within(self.timeouts.cooldown(card), card.shown_at)

    def _defer_if_within(self, period: timedelta, start: datetime | None) -> bool:
        if start is None or abs(self.now - start) >= period:  # the clock may have been set back
            return False
        # Never wait longer than the period, even if the clock of the process that recorded its start is ahead.
        self.waits.append(min(period, start + period - self.now))
        return True


def render_requested(tx: Connection, selections: Sequence[ChatSelection], now: datetime) -> None:
    """Claim and render the requested cards, until no selection requests another.

    Notices are claimed before any card is read. The claim waits for the transaction that requested the refresh, so the
    read sees that transaction's changes.

    Raises:
        TryAgain: another sender claimed one of the notices or cards first.
    """
    while selections_by_card := {
        selection.card_request.card.id: selection
        for selection in selections
        if selection.card_request is not None
    }:
        requests = [
            selection.card_request
            for selection in selections_by_card.values()
            if selection.card_request is not None
        ]
        claim_notices(
            tx, [notice for request in requests for notice in (*request.refreshes, *request.results)], now
        )
        cards_by_id = {request.card.id: request.card for request in requests}
        # A player's own card has no cooldown. Other cards must be claimed as well, which starts their cooldown.
        cards_with_cooldown = [card for card in cards_by_id.values() if card.kind is not CardKind.COMPOSER]
        claimed_cards = card_delivery.claim(tx, cards_with_cooldown, now) if cards_with_cooldown else {}
        if len(claimed_cards) != len(cards_with_cooldown):
            raise TryAgain("another sender was faster")
        cards_by_id |= claimed_cards
        views = render_cards.read_views(tx, cards_by_id.values())
        # A group's board or post reads its own lines. A composer's view is complete, so it needs no pipeline.
        shared_cards = []
        for card_id, selection in selections_by_card.items():
            show = partial(selection.show, cards_by_id[card_id], views)
            if card_id in claimed_cards:
                shared_cards.append(show)
            else:
                show()
        run_pipelined(tx, *shared_cards)


def claim_notices(tx: Connection, notices: Sequence[Notice], now: datetime) -> None:
    """Claim all of these notices for sending, or none of them.

    Raises:
        TryAgain: another sender has claimed one of them.
    """
    if len(outbox.claim(tx, notices, now)) != len(notices):
        raise TryAgain("another sender was faster")
