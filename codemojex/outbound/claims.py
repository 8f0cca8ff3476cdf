"""Claim the next notices from the database, and record the outcome of sending them.

A send is recorded before it starts (``sends`` + 1, ``sending_at``). A crash can therefore leave a notice in doubt, but
never sent without a record. A notice in doubt is left alone while its sender may be alive, and is then sent once more.
There is no third attempt, whatever the outcome.

A claim that raises an error may still have been committed. Its message was never sent, so it is remembered and undone
before the chat's next claim. Undoing a claim that was not committed changes nothing.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta

from sqlalchemy import Connection

from codemojex.concurrency.batcher import Batcher
from codemojex.outbound.failures import UNREACHABLE
from codemojex.outbound.messages import (
    NOT_STARTED,
    Blocked,
    CatchUp,
    Delayed,
    Expired,
    GroupMigrated,
    Outgoing,
    Rejected,
    SendFailure,
    SendOutcome,
    Sent,
    Unknown,
    Unsent,
    Vanished,
)
from codemojex.outbound.next_message import (
    ChatSelection,
    Timeouts,
    claim_notices,
    message_groups,
    render_requested,
)
from codemojex.outbound.options import NotifierOptions
from codemojex.play.daily import posts
from codemojex.play.lifecycle import migration
from codemojex.play.outbox import addressees, board_messages, card_delivery, cards, outbox
from codemojex.play.outbox.priority import Priority
from codemojex.store.clock import Clock
from codemojex.store.engine import Store, StoreDown, is_general_outage
from codemojex.texts import Texts
from codemojex.texts.markup import Html
from emq import mint

# Maps a stored language code to the texts in that language.
TextsByLanguage = Callable[[str], Texts]

_BATCH_SIZE = 500  # chats per transaction
_CLOSE_TIMEOUT_S = 1.0


@dataclass(frozen=True, slots=True)
class ClaimedMessage:
    """The next message of a chat.

    Attributes:
        message: the message, which this process has claimed; None if there is nothing to send.
        more: whether the chat may have another message ready right after this one.
        wait_s: the seconds after which to check the chat again, if another sender has a message in flight, a card is
            in its cooldown or the player is tapping. Otherwise None.
        send_by: the monotonic time after which the message must no longer be sent.
        deferred: the priority of the most urgent message that was skipped because this turn has a higher priority.
    """

    message: Outgoing | None
    more: bool = False
    wait_s: float | None = None
    send_by: float = float("-inf")
    deferred: Priority | None = None


class Outbox:
    """Claims messages from the database and records their outcomes, batching many chats into one transaction."""

    def __init__(
        self, store: Store, texts_for: TextsByLanguage, clock: Clock, options: NotifierOptions
    ) -> None:
        self._store = store
        self._texts_for = texts_for
        self._clock = clock
        self._tz = options.tz
        self._app_links = options.app_links
        self._timeouts = Timeouts(timedelta(seconds=options.claim_timeout_s), options.budgets)
        self._send_window_s = options.claim_timeout_s - options.send_timeout_s
        self._unsettled_by_chat: dict[int, tuple[Outgoing, SendOutcome]] = {}  # by chat; see `settle_later`
        self._claim_batcher: Batcher[tuple[int, Priority], ClaimedMessage] = Batcher(
            self._claim_all, _BATCH_SIZE, is_general_outage
        )
        self._refresh_batcher: Batcher[int, None] = Batcher(self._refresh_all, _BATCH_SIZE, is_general_outage)
        self._settle_batcher: Batcher[tuple[Outgoing, SendOutcome], None] = Batcher(
            self._settle_all, _BATCH_SIZE, is_general_outage
        )

    async def claim(self, chat_id: int, priority: Priority = Priority.BULK) -> ClaimedMessage:
        """Mark a chat's next message as being sent and return it. Messages less urgent than ``priority`` wait.

        Calls for the same chat must not overlap.

        Raises:
            StoreDown: the claim may have been committed. The chat's next claim, or `close`, undoes it.
        """
        claimed_message = await self._claim_batcher.submit((chat_id, priority))
        self._unsettled_by_chat.pop(chat_id, None)  # the outcome is now the caller's responsibility
        return claimed_message

    async def settle(self, message: Outgoing, outcome: SendOutcome) -> None:
        """Record the outcome of sending a message. Safe to repeat.

        Raises:
            StoreDown: the outcome may not have been recorded.
        """
        await self._settle_batcher.submit((message, outcome))

    def settle_later(self, message: Outgoing, outcome: SendOutcome) -> None:
        """Keep an outcome in memory, to be recorded before the chat's next claim or by `close`. Never blocks."""
        self._unsettled_by_chat[message.chat_id] = message, outcome

    async def pending_chats(
        self, limit: int, after: int | None, min_age_s: float | None = None
    ) -> dict[int, Priority]:
        """Return up to ``limit`` chats with pending messages and ids above ``after``, each with its priority.

        Args:
            min_age_s: only include chats with a message that has been pending for at least this many seconds.

        Raises:
            StoreDown: the database is unavailable.
        """
        since = None if min_age_s is None else self._clock.now() - timedelta(seconds=min_age_s)
        return await self._store.read(lambda tx: outbox.pending_chats(tx, limit, after, since))

    async def catch_up(self, update: CatchUp, notice_id: str) -> None:
        """Write the notice that updates or moves a board.

        Args:
            notice_id: a new id for the notice that moves the board. Reuse it on a retry, so that the board moves once.

        Raises:
            StoreDown: the notice may or may not have been written.
        """
        card_id, thread_id = update.card_id, update.move_to
        if thread_id is None:
            await self._refresh_batcher.submit(card_id)
        else:
            await self._store.transact(
                lambda tx: board_messages.repost_if_open(tx, notice_id, self._clock.now(), card_id, thread_id)
            )

    async def any_in_doubt(self) -> bool:
        """Return whether any pending message was sent before and may have arrived.

        Raises:
            StoreDown: the database is unavailable.
        """
        return await self._store.read(outbox.has_unconfirmed_sends)

    async def close(self) -> None:
        """Finish the transactions in flight, and try briefly to record the remaining outcomes."""
        await self._claim_batcher.close()
        await self._settle_batcher.close()
        await self._refresh_batcher.close()
        with suppress(StoreDown, TimeoutError):  # on failure, the claims expire as they do after a crash
            async with asyncio.timeout(_CLOSE_TIMEOUT_S):
                await self._settle_remaining(self._unsettled_by_chat)

    async def _claim_all(self, requests: Sequence[tuple[int, Priority]]) -> list[ClaimedMessage]:
        chat_ids, lowest_priority = [chat_id for chat_id, _ in requests], dict(requests)

        def claim(tx: Connection) -> list[ClaimedMessage]:
            send_by, now = self._send_deadline(), self._clock.now()
            chats = addressees.for_chats(tx, chat_ids)
            unreachable_ids = sorted(id for id, chat in chats.items() if not chat.reachable)
            for chat_id in unreachable_ids:
                outbox.drop_chat(tx, chat_id, UNREACHABLE, now)
            # Every notifier locks chats in the same order, to avoid deadlocks.
            reachable_ids = sorted(set(chats) - set(unreachable_ids))
            selections: dict[int, ChatSelection] = {}
            deferred_priorities: dict[int, Priority | None] = {}
            for chat_id, pending_groups in message_groups(tx, reachable_ids).items():
                chat = chats[chat_id]
                texts = self._texts_for(chat.language)
                selections[chat_id] = selection = ChatSelection(
                    tx, texts, now, self._timeouts, self._tz, chat, self._app_links
                )
                groups = [group for group in pending_groups if not selection.defer_if_tapping(group)]
                due_groups = [group for group in groups if group.priority <= lowest_priority[chat_id]]
                deferred_priorities[chat_id] = (
                    groups[len(due_groups)].priority if len(due_groups) < len(groups) else None
                )
                selection.choose(due_groups)
            render_requested(tx, list(selections.values()), now)
            # Claim only after all reads are done. On a slow database, they would use up much of the claim's lifetime.
            late_send_by, marked_at = self._send_deadline(), self._clock.now()
            unclaimed_notices = [
                notice for selection in selections.values() for notice in selection.unclaimed
            ]
            claim_notices(tx, unclaimed_notices, marked_at)
            results = dict.fromkeys(unreachable_ids, ClaimedMessage(None))
            for chat_id, selection in selections.items():
                deadline, claimed_at = (late_send_by, marked_at) if selection.unclaimed else (send_by, now)
                message = selection.message and _finalize(selection.message, selection, claimed_at)
                if message is not None:
                    self.settle_later(message, NOT_STARTED)  # undoes the claim unless `claim` returns it
                results[chat_id] = ClaimedMessage(
                    message, selection.more, selection.wait_s, deadline, deferred_priorities[chat_id]
                )
            return [results[chat_id] for chat_id in chat_ids]

        await self._settle_remaining(chat_ids)
        return await self._store.transact(claim)

    async def _settle_remaining(self, chat_ids: Iterable[int]) -> None:
        """Record the outcomes that `settle_later` holds for these chats."""
        unsettled_outcomes = [self._unsettled_by_chat[id] for id in chat_ids if id in self._unsettled_by_chat]
        if not unsettled_outcomes:
            return

        def lock_and_settle(tx: Connection) -> None:
            # After a connection breaks, the server may still be committing the claim.
            outbox.lock(tx, [id for message, _ in unsettled_outcomes for id in message.ids])
            settle(tx, unsettled_outcomes, self._clock.now(), self._tz)

        await self._store.transact(lock_and_settle)
        for message, _ in unsettled_outcomes:
            self._unsettled_by_chat.pop(message.chat_id, None)

    async def _refresh_all(self, card_ids: Sequence[int]) -> list[None]:
        await self._store.transact(lambda tx: cards.refresh_all(tx, mint, self._clock.now(), card_ids))
        return [None] * len(card_ids)

    def _send_deadline(self) -> float:
        """Return the monotonic deadline for sending a message that is claimed now."""
        return self._clock.monotonic() + self._send_window_s

    async def _settle_all(self, outcomes: Sequence[tuple[Outgoing, SendOutcome]]) -> list[None]:
        await self._store.transact(lambda tx: settle(tx, outcomes, self._clock.now(), self._tz))
        return [None] * len(outcomes)


def _finalize(message: Outgoing, selection: ChatSelection, claimed_at: datetime) -> Outgoing:
    """Return a message with its claim time set and its text adapted to the reader; see `Texts.adapt_text`."""
    texts, app_links = selection.texts, selection.app_links
    # Telegram allows buttons that open the Mini App only in private chats.
    app_url = app_links.url if app_links is not None and message.chat_id > 0 else None
    text, markup = texts.adapt_text(message.text), texts.adapt_buttons(message.markup, app_url)
    return message._replace(text=Html(text), markup=markup, claimed_at=claimed_at)


def settle(tx: Connection, outcomes: Sequence[tuple[Outgoing, SendOutcome]], now: datetime, tz: str) -> None:
    """Record the outcomes of sending messages. Idempotent.

    Args:
        tz: DAILY_TZ.
    """
    deliveries, failures = [], []
    for message, outcome in outcomes:
        if isinstance(outcome, Sent):
            deliveries.append((message, outcome.message_id))
        else:
            failures.append((message, outcome))
    # Record failures first, to avoid a deadlock. Recording one may wait for a transaction that is writing a card
    # refresh, and that transaction may need a guess row that recording a delivery would have locked.
    for message, outcome in sorted(failures, key=_settle_order):
        _record_undelivered(tx, message, outcome, now, tz)
    _record_delivered(tx, deliveries, now)


def _settle_order(pair: tuple[Outgoing, SendOutcome]) -> tuple[bool, int]:
    message, outcome = pair
    return not isinstance(outcome, Unsent | Expired | Delayed | GroupMigrated | Vanished), message.chat_id


def _record_delivered(
    tx: Connection, deliveries: Sequence[tuple[Outgoing, int | None]], now: datetime
) -> None:
    """Record that these messages were delivered, each with its message id if that is known."""
    marked_ids = outbox.mark_all_delivered(
        tx, {id: message_id for message, message_id in deliveries for id in message.ids}, now
    )
    shown_cards = [
        card_delivery.Delivery(message.card_id, message.chat_id, message_id, message.thread_id)
        for message, message_id in sorted(deliveries, key=lambda delivery: delivery[0].chat_id)
        # A card in a private chat has no cooldown, so its edits need not be recorded.
        if message.card_id is not None and (message.chat_id < 0 or message.edits is None)
        # Skip an outcome that was already recorded, because another process may have moved the card since then.
        if not marked_ids.isdisjoint(message.ids)
    ]
    card_delivery.mark_shown(tx, shown_cards, now)


def _record_undelivered(
    tx: Connection, message: Outgoing, outcome: SendFailure, now: datetime, tz: str
) -> None:
    match outcome:
        case Unsent() | Expired() | Delayed():
            _release_claim(tx, message)
        case Unknown(counts_as_send=True) if message.attempt >= outbox.MAX_SENDS:
            outbox.mark_delivered(tx, message.ids, None, now, outbox.ANSWER_LOST)
        case Unknown():
            # A response from something other than Telegram is unlikely to mean delivery, so it does not use up the last
            # attempt.
            sends = min(message.attempt, outbox.MAX_SENDS - 1)
            outbox.release(tx, message.ids, message.attempt, message.claimed_at, sends)
        case Rejected(reason=reason):
            outbox.drop(tx, message.ids, reason, now, refused=True)
        case Blocked(reason=reason):
            outbox.drop(tx, message.ids, reason, now, refused=True)
            outbox.drop_chat(tx, message.chat_id, reason, now, written_by=message.claimed_at)
            addressees.mark_chat_unreachable(tx, message.chat_id, message.claimed_at, now)
        case GroupMigrated(chat_id=new):
            _release_claim(tx, message)
            migration.move_chat(tx, message.chat_id, new, now, mint, tz)
        case Vanished(reason=reason) if message.card_id is None or message.edits is None:
            # The player has deleted the menu or the topic is closed, so the message would not be read.
            outbox.drop(tx, message.ids, reason, now, refused=True)
        case Vanished():
            _release_claim(tx, message)
            if message.card_id is not None and message.edits is not None:
                card_delivery.mark_vanished(tx, message.card_id, message.edits)
                posts.restore_if_requested(tx, message.card_id)


def _release_claim(tx: Connection, message: Outgoing) -> None:
    """Undo the claim on a message that was certainly not sent, without counting the attempt."""
    if message.card_id is not None:
        card_delivery.release(tx, message.ids, message.attempt, message.claimed_at)
    outbox.release(tx, message.ids, message.attempt, message.claimed_at, message.attempt - 1)
