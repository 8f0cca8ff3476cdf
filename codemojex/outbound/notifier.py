"""Send pending notices, chat by chat, within Telegram's rate limits.

The outbox is in the database; only chat ids are kept in memory. In its turn, a chat claims its next message, sends it
and records the outcome. Different chats are served concurrently, with one message in flight per chat, so a flood wait
or a block in one chat does not delay the others. Several notifiers can share a database.

    wake(chats) -> schedule: whose turn, and when -> sender: claim, send, settle -> schedule
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterable
from dataclasses import dataclass

import structlog
from structlog.contextvars import bind_contextvars
from telegram import Bot

from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import database_backoff
from codemojex.outbound.claims import Outbox, TextsByLanguage
from codemojex.outbound.housekeeper import Housekeeper
from codemojex.outbound.limits.shared_rate_limits import SharedBudgets
from codemojex.outbound.limits.throttle import Throttle
from codemojex.outbound.messages import (
    Blocked,
    CatchUp,
    Delayed,
    Expired,
    GroupMigrated,
    Outgoing,
    Rejected,
    SendOutcome,
    Sent,
    Unknown,
    Unsent,
    Vanished,
)
from codemojex.outbound.options import NotifierOptions
from codemojex.outbound.outage import Outage, send_backoff
from codemojex.outbound.schedule import ChatSchedule
from codemojex.outbound.send import MessageSender, SendResult, TokenRefused
from codemojex.play.outbox.priority import Priority
from codemojex.store.clock import Clock
from codemojex.store.engine import Store, StoreDown, StoreLocked
from codemojex.telemetry.logs import is_tracing

log = structlog.get_logger(__name__)


@dataclass(slots=True)
class NoticeCounts:
    """The counters of a notifier since it started. They never decrease.

    Attributes:
        messages, notices: the delivered messages, and the notices that they contained.
        edits: the delivered messages that edited an earlier one.
        repeated: resends of messages that may already have arrived.
        unknown: sends whose response was lost.
        unsent: sends that certainly did not arrive, including flood waits.
        flood_waits: 429 responses.
        expired: messages that were not sent because their claim had expired.
        rejected: messages that Telegram rejected permanently.
        blocked: chats that turned out to be unreachable.
        moved: groups that had moved to a new chat id.
        vanished: messages that could no longer be edited.
        reactions: reactions added to guesses.
    """

    messages: int = 0
    notices: int = 0
    edits: int = 0
    repeated: int = 0
    unknown: int = 0
    unsent: int = 0
    flood_waits: int = 0
    expired: int = 0
    rejected: int = 0
    blocked: int = 0
    moved: int = 0
    vanished: int = 0
    reactions: int = 0

    def record(self, chat_id: int, result: SendResult) -> None:
        """Count and log the result of one send."""
        message = result.message
        self.repeated += message is not None and message.attempt > 1
        match result.outcome:
            case Sent() if message is not None:
                self.messages += 1
                self.notices += len(message.ids)
                self.edits += message.edits is not None
                if is_tracing():
                    log.debug("message delivered", event_key="send.delivered", chat=chat_id)
            case Unsent(wait_s=wait_s):
                self.unsent += 1
                self.flood_waits += wait_s is not None
            case Expired():
                self.expired += 1
                if self.expired.bit_count() == 1:  # these come in bursts, so log only the 1st, 2nd, 4th …
                    log.warning(
                        "a message's claim expired before it was sent; retrying",
                        event_key="send.claim_expired",
                        so_far=self.expired,
                    )
            case Unknown(reason=reason):
                self.unknown += 1
                log.warning(
                    "send outcome unknown: Telegram's reply was lost",
                    event_key="send.reply_lost",
                    chat=chat_id,
                    reason=reason,
                )
            case Rejected(reason=reason):
                self.rejected += 1
                log.error(
                    "send failed: Telegram rejected the message",
                    event_key="send.rejected",
                    chat=chat_id,
                    reason=reason,
                )
            case Blocked(reason=reason):
                self.blocked += 1
                log.info(
                    "send failed: the chat has blocked, removed or never started the bot",
                    event_key="send.blocked",
                    chat=chat_id,
                    reason=reason,
                )
            case GroupMigrated():
                self.moved += 1
                log.info("the group moved to a new chat ID", event_key="send.chat_migrated", chat=chat_id)
            case Vanished(reason=reason):
                self.vanished += 1
                log.info(
                    "send failed: the message to edit or its topic no longer exists",
                    event_key="send.target_missing",
                    chat=chat_id,
                    reason=reason,
                )


# After a lost response only one resend is left, so it must not be lost on a dead connection. It uses none that has been
# idle for 5 s. After that, a network outage shows up as a failure to connect, which does not use up the attempt.
RESEND_DELAY_S = 6.0
_HOUSEKEEPING_GRACE_S = 1.0  # enough to delete the board that the last message replaced


class Notifier(Part):
    """Delivers the outbox's pending notices to Telegram.

    Attributes:
        send_latency, answer_latency: latency histograms; see `MessageSender`.
        throttle: the current send rate and its limit.
    """

    # Long enough for a send that takes Telegram 8 s to answer. Cancelling it would cause a duplicate after a restart.
    grace_s = 8.7

    def __init__(
        self,
        store: Store,
        bot: Bot,
        texts_for: TextsByLanguage,
        options: NotifierOptions,
        clock: Clock | None = None,
        shared: SharedBudgets | None = None,
    ) -> None:
        super().__init__()
        """Create a notifier. ``shared`` is None if no other process sends with this bot's token."""
        self.counts = NoticeCounts()
        self._options = options
        self._clock = clock = clock or Clock()
        self._schedule = ChatSchedule(options.budgets, options.max_chats, rng=options.rng)
        self._telegram_outage = Outage("Telegram", send_backoff(options.rng))
        self._database_outage = Outage("database", database_backoff(options.rng))
        self._outbox = Outbox(store, texts_for, clock, options)
        self.throttle = Throttle(self._schedule.overall, clock, shared)
        self._sender = MessageSender(
            bot,
            self._outbox,
            self._telegram_outage,
            self._database_outage,
            clock,
            options.send_timeout_s,
            self.throttle,
        )
        self.send_latency, self.answer_latency = self._sender.send_latency, self._sender.answer_latency
        self._housekeeper = Housekeeper(bot, clock, options.send_timeout_s, self._reserve, self._catch_up)
        self._shared_budgets = shared
        self._sends: set[asyncio.Task[None]] = set()
        self._probe_task: asyncio.Task[None] | None = None  # the turn that tests whether an outage is over
        self._poll_at = float("-inf")
        self._poll_cursor: int | None = None
        self._is_first_poll = True
        self._fatal_error: TokenRefused | None = None

    def wake(self, chat_ids: Iterable[int], priority: Priority = Priority.REPLY) -> None:
        """Schedule these chats, which have pending messages. Never blocks.

        If the schedule is full, a later database poll finds the remaining chats.

        ``priority`` only decides when the chat is checked. The stored priority decides when a message is sent.
        """
        self._schedule.wake(chat_ids, priority)
        self._wakeup.set()

    def reread(self) -> None:
        """Request an immediate database poll, to find pending messages whose wake-up was missed. Never blocks."""
        self._schedule.overflowed = True
        self._poll_at = float("-inf")
        self._wakeup.set()

    def waiting(self) -> int:
        """Return the number of chats that this notifier knows to have, or possibly have, pending messages."""
        return self._schedule.waiting() + self._schedule.overflowed

    def in_flight(self) -> int:
        """Return the number of sends, reactions and clean-ups that have started and not finished."""
        return len(self._sends) + self._housekeeper.in_flight()

    def outage_s(self) -> float:
        """Return the seconds for which Telegram has been unavailable, or 0 if it is up or nothing is pending."""
        since = self._telegram_outage.since
        return 0.0 if since is None or not self.waiting() else self._clock.monotonic() - since

    async def run(self) -> None:
        """Deliver messages until `stop` is called. The notifier keeps running through Telegram and database outages.

        Raises:
            TokenRefused: Telegram rejected the bot's token. Pending messages are kept.
        """
        try:
            while not self._stop.is_set() and self._fatal_error is None:
                self._wakeup.clear()
                await self._poll()
                self._start_sends()
                await self._clock.wait(self._wakeup, self._idle_timeout_s())
        finally:
            await self._shut_down()
        if self._fatal_error is not None:
            raise self._fatal_error

    async def _poll(self) -> None:
        """Query the database for chats with pending messages whose wake-up was missed.

        This happens at startup, periodically, and when the schedule has room again after an overflow.
        """
        now = self._clock.monotonic()
        if now < self._next_poll_at():
            return
        self._poll_at = now + self._options.poll_interval_s
        # Skip recent notices. Their chats get a wake-up, which another notifier may have received.
        min_age_s = (
            None if self._is_first_poll or self._schedule.overflowed else self._options.poll_interval_s
        )
        # Clear the flag before the query: a chat that is woken during it either fits in the schedule or sets the flag
        # again.
        self._schedule.overflowed = False
        try:
            if self._is_first_poll and await self._outbox.any_in_doubt():
                self._telegram_outage.mark_suspect()  # a crashed sender left messages that have only one attempt left
            self._is_first_poll = False
            chats = await self._outbox.pending_chats(self._options.max_chats, self._poll_cursor, min_age_s)
        except StoreDown as error:
            self._schedule.overflowed = True
            self._database_outage.failed(now, str(error))
            self._poll_at = self._database_outage.retry_at
        else:
            self._database_outage.succeeded()
            for chat_id, priority in chats.items():
                self._schedule.wake([chat_id], priority)
            # After a full page there are more chats to read. After the last of several pages, chats with lower ids may
            # have been missed in the meantime. In both cases, poll again when there is room.
            is_page_full = len(chats) == self._options.max_chats
            self._schedule.overflowed |= is_page_full or self._poll_cursor is not None
            self._poll_cursor = max(chats) if is_page_full else None

    def _next_poll_at(self) -> float:
        """Return when the next poll is due, which is at once if the schedule has room again after an overflow."""
        has_room = self._schedule.overflowed and self._schedule.waiting() <= self._options.max_chats // 2
        return max(float("-inf") if has_room else self._poll_at, self._database_outage.retry_at)

    def _start_sends(self) -> None:
        now = self._clock.monotonic()
        while self._has_room(now):
            chat_id = self._schedule.next(now)
            if chat_id is None:
                return
            task = asyncio.create_task(self._serve_chat(chat_id), name=f"notices: chat {chat_id}")
            self._sends.add(task)
            task.add_done_callback(self._on_send_done)
            self._probe_task = task if self._telegram_outage.active or self._database_outage.active else None

    def _has_room(self, now: float) -> bool:
        """Return whether a send may start. During an outage, only one runs at a time, as a probe after each backoff."""
        if now < self._paused_until() or len(self._sends) >= self._options.parallel:
            return False
        return (
            not (self._telegram_outage.active or self._database_outage.active)
            or self._probe_task not in self._sends
        )

    def _paused_until(self) -> float:
        return max(self._telegram_outage.retry_at, self._database_outage.retry_at)

    def _idle_timeout_s(self) -> float:
        """Return the seconds until the loop has work to do, unless it is woken earlier."""
        now, wake_at = self._clock.monotonic(), self._next_poll_at()
        next_at = self._schedule.next_at()
        if next_at is not None and (now < self._paused_until() or self._has_room(now)):
            wake_at = min(wake_at, max(next_at, self._paused_until()))
        return max(0.0, wake_at - now)

    def _on_send_done(self, task: asyncio.Task[None]) -> None:
        self._sends.discard(task)
        self._wakeup.set()

    async def _serve_chat(self, chat_id: int) -> None:
        """Send one message to a chat, then end the chat's turn in the schedule whatever the outcome."""
        result, started_at = SendResult(None, None, more=True, wait_s=None), self._clock.monotonic()
        try:
            result = await self._sender.send_next(chat_id, self._schedule.priority(chat_id))
            if result.message is not None and (is_tracing() or not isinstance(result.outcome, Sent)):
                bind_contextvars(**result.message.log_fields)  # the context ends with this task
            self._apply_result(chat_id, result)
        except StoreLocked as error:
            log.warning(
                "a chat's messages are delayed by a database lock",
                event_key="send.chat_locked",
                chat=chat_id,
                error=str(error),
            )
            self._schedule.back_off(chat_id, self._clock.monotonic())
        except StoreDown as error:
            self._database_outage.failed(self._clock.monotonic(), str(error))
        except TokenRefused as error:
            self._fatal_error = error
        except Exception as error:
            # A bug here must not stop delivery to other chats. The error's text is not logged: it may quote a player.
            log.error(
                "unexpected error while sending a chat's messages",
                event_key="send.chat_failed",
                chat=chat_id,
                error=type(error).__name__,
            )
            self._schedule.back_off(chat_id, self._clock.monotonic())
        finally:
            now = self._clock.monotonic()
            recheck_at = None if result.wait_s is None else started_at + result.wait_s
            has_more = result.more or isinstance(
                result.outcome, Unsent | Expired | Delayed | Unknown | Vanished
            )
            has_spent_budget = not isinstance(result.outcome, Expired | Delayed | None)
            self._schedule.done(
                chat_id,
                now,
                spent=has_spent_budget,
                more=has_more,
                recheck_at=recheck_at,
                deferred=result.deferred,
            )

    def _apply_result(self, chat_id: int, result: SendResult) -> None:
        """Update the chat's schedule and the outage state of Telegram and the database from a send's result."""
        now = self._clock.monotonic()
        self._database_outage.succeeded()
        match result.outcome:
            case None:
                return
            case Expired():
                pass  # no request was made and the chat is not at fault, so retry immediately
            case Delayed(wait_s=wait_s):
                self._schedule.hold(chat_id, now + wait_s)
            case Unsent(unreachable=True, reason=reason):
                self._telegram_outage.failed(now, reason)
            case Unknown():
                self._schedule.back_off(chat_id, now)
                self._schedule.hold(chat_id, now + RESEND_DELAY_S)
                self._telegram_outage.mark_suspect()
            case answer:
                self._telegram_outage.succeeded()
                self._apply_response(chat_id, answer, now)
        self.counts.record(chat_id, result)
        if isinstance(result.outcome, Sent) and result.message is not None:
            self._react(result.message, now)
            if result.outcome.message_id is not None:
                is_busy = len(self._sends) >= self._options.busy_sends
                self._housekeeper.follow(result.message, result.outcome.message_id, is_busy=is_busy)

    def _apply_response(self, chat_id: int, answer: SendOutcome, now: float) -> None:
        """Update the chat's schedule and the throttle from a response that came from Telegram."""
        match answer:
            case Unsent(wait_s=float(wait_s)):
                self._hold_for_flood_wait(chat_id, wait_s)
                self.throttle.refused(chat_id, wait_s)
            case Unsent():
                self._schedule.back_off(chat_id, now)
            case GroupMigrated(chat_id=new):
                self._schedule.move(chat_id, new, now)
            case Sent():
                self._schedule.reset_backoff(chat_id)
                self.throttle.accepted(chat_id)
            case _:
                self._schedule.reset_backoff(chat_id)

    def _react(self, message: Outgoing, now: float) -> None:
        """Add a reaction to a guess, unless that would delay a message."""
        if message.reaction is not None and self._schedule.try_spend_spare_budget(message.chat_id, now):
            self.counts.reactions += self._housekeeper.react(message.chat_id, message.reaction)

    async def _reserve(self, chat_id: int) -> None:
        """Wait until the local and shared rate limits allow an optional call in a chat, and count that call."""
        now = self._clock.monotonic()
        if (wait_s := self._schedule.reserve(chat_id, now) - now) > 0:
            await self._clock.wait(asyncio.Event(), wait_s)
        while (delay := await self.throttle.wait_for_permit(chat_id, Priority.REPLY)) is not None:
            await self._clock.wait(asyncio.Event(), delay.wait_s or 1.0)

    async def _catch_up(self, chat_id: int, update: CatchUp, notice_id: str) -> None:
        await self._outbox.catch_up(update, notice_id)
        self.wake([chat_id])

    def _hold_for_flood_wait(self, chat_id: int, wait_s: float) -> None:
        self._schedule.hold(chat_id, self._clock.monotonic() + wait_s)
        if self._shared_budgets is not None:
            self._shared_budgets.hold(chat_id, wait_s)

    async def _shut_down(self) -> None:
        """Wait up to the grace period for the sends in flight, cancel the rest, and close the components."""
        deadline = time.monotonic() + self._options.grace_s
        if self._sends:
            await asyncio.wait(set(self._sends), timeout=self._options.grace_s)
        unfinished_sends = set(self._sends)
        for task in unfinished_sends:
            task.cancel()
        await asyncio.gather(*unfinished_sends, return_exceptions=True)
        await self._housekeeper.close(min(_HOUSEKEEPING_GRACE_S, deadline - time.monotonic()))
        await self.throttle.close()
        await self._outbox.close()
