"""Send pending notices, chat by chat, within Telegram's rate limits.

The outbox is in the database; only chat ids are kept in memory. In its turn, a chat claims its next message, sends it
and records the outcome. Chats take their turns concurrently, one at a time each, so a flood wait or a block in one
delays no other. Several notifiers can share a database.

    wake(chats) -> schedule: whose turn, and when -> sender: claim, send, settle -> schedule
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from dataclasses import dataclass

import structlog
from structlog.contextvars import bind_contextvars
from telegram import Bot

from codemojex.outbound.claims import Outbox, TextsByLanguage
from codemojex.outbound.housekeeper import Housekeeper
from codemojex.outbound.limits.shared_rate_limits import SharedBudgets
from codemojex.outbound.limits.throttle import Throttle
from codemojex.outbound.messages import (
    Blocked,
    CatchUp,
    Delayed,
    Expired,
    Moved,
    Outcome,
    Outgoing,
    Rejected,
    Sent,
    Unknown,
    Unsent,
    Vanished,
)
from codemojex.outbound.options import NotifierOptions
from codemojex.outbound.outage import Outage
from codemojex.outbound.schedule import ChatSchedule
from codemojex.outbound.send import Sender, TokenRefused, TurnResult
from codemojex.play.outbox.priority import Priority
from codemojex.store.clock import Clock
from codemojex.store.engine import Store, StoreDown, StoreLocked
from codemojex.telemetry.logs import traced

log = structlog.get_logger(__name__)


@dataclass(slots=True)
class NoticeCounts:
    """Since the notifier started; every number only grows.

    Attributes:
        messages, notices: told, and how many notices those messages held.
        edits: of those messages, edits of one sent before.
        repeated: sends of something that may have arrived before.
        unknown: answers lost.
        unsent: sends that surely did not arrive, flood waits among them.
        flood_waits: 429 answers.
        overslept: messages that were not handed over because too much time had passed since they were taken.
        rejected: messages Telegram will never take.
        blocked: chats that take nothing from this bot.
        moved: groups that answered under another id.
        vanished: messages that could not be edited any more.
        reactions: emojis put under messages.
    """

    messages: int = 0
    notices: int = 0
    edits: int = 0
    repeated: int = 0
    unknown: int = 0
    unsent: int = 0
    flood_waits: int = 0
    overslept: int = 0
    rejected: int = 0
    blocked: int = 0
    moved: int = 0
    vanished: int = 0
    reactions: int = 0

    def note(self, chat_id: int, told: TurnResult) -> None:
        """Count one turn."""
        message = told.message
        self.repeated += message is not None and message.attempt > 1
        match told.outcome:
            case Sent() if message is not None:
                self.messages += 1
                self.notices += len(message.ids)
                self.edits += message.edits is not None
                if traced():
                    log.debug("message delivered", event_key="send.delivered", chat=chat_id)
            case Unsent(wait_s=wait_s):
                self.unsent += 1
                self.flood_waits += wait_s is not None
            case Expired():
                self.overslept += 1
                if self.overslept.bit_count() == 1:  # the 1st, 2nd, 4th, 8th …: it comes in storms
                    log.warning(
                        "a message's claim expired before it was sent; retrying",
                        event_key="send.claim_expired",
                        so_far=self.overslept,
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
            case Moved():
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


# After a lost answer the repeat is the last chance, so it should prove something: idle connections are kept for
# 5 s, and past that a network that is down shows as a connection that cannot be made.
REPEAT_AFTER_S = 6.0


class Notifier:
    """Tells players what the outbox holds for them.

    Attributes:
        sending, answering: how long that takes, see `Sender`.
        throttle: the current send rate and its limit.
    """

    def __init__(
        self,
        store: Store,
        bot: Bot,
        texts_for: TextsByLanguage,
        options: NotifierOptions | None = None,
        clock: Clock | None = None,
        shared: SharedBudgets | None = None,
    ) -> None:
        """``shared``: the budgets of all who send with this bot's token; None: nobody else does."""
        self.counts = NoticeCounts()
        self._options = options = options or NotifierOptions()
        self._clock = clock = clock or Clock()
        self._schedule = ChatSchedule(options.budgets, options.held, dice=options.dice)
        self._telegram = Outage("Telegram", options.dice)
        self._database = Outage("database", options.dice)
        self._outbox = Outbox(store, texts_for, clock, options)
        self.throttle = Throttle(self._schedule.overall, clock, shared)
        self._sender = Sender(
            bot, self._outbox, self._telegram, self._database, clock, options.send_limit_s, self.throttle
        )
        self.sending, self.answering = self._sender.sending, self._sender.answering
        self._housekeeper = Housekeeper(bot, clock, options.send_limit_s, self._reserve, self._catch_up)
        self._shared = shared
        self._turns: set[asyncio.Task[None]] = set()
        self._trial: asyncio.Task[None] | None = None  # the turn that tests whether an outage is over
        self._stir, self._stopping = asyncio.Event(), asyncio.Event()
        self._refill_at = float("-inf")
        self._seen_to: int | None = None
        self._first_look = True
        self._fatal: TokenRefused | None = None

    def wake(self, chat_ids: Iterable[int], priority: Priority = Priority.REPLY) -> None:
        """Report that these chats have pending messages. Never waits; the database keeps what does not fit.

        ``priority`` only decides when the chat is checked. The stored priority decides when a message is sent.
        """
        delay_s = self._options.budgets.draft_delay_s if priority is Priority.DRAFT else 0.0
        self._schedule.wake(chat_ids, priority, self._clock.monotonic() + delay_s if delay_s else None)
        self._stir.set()

    def reread(self) -> None:
        """Look into the database now for chats that nobody woke. Never waits."""
        self._schedule.overflowed = True
        self._refill_at = float("-inf")
        self._stir.set()

    def waiting(self) -> int:
        """How many chats have, or may have, something to be told, as far as this notifier knows."""
        return self._schedule.waiting() + self._schedule.overflowed

    def in_flight(self) -> int:
        """Return the number of sends, reactions and clean-ups that have started and not finished."""
        return len(self._turns) + self._housekeeper.in_flight()

    def away_s(self) -> float:
        """For how many seconds Telegram has answered nobody, though something waits; 0 while it does."""
        since = self._telegram.since
        return 0.0 if since is None or not self.waiting() else self._clock.monotonic() - since

    async def run(self) -> None:
        """Tell until `stop`; outages of Telegram and of the database are waited out.

        Raises:
            TokenRefused: Telegram does not know this bot. What waits is kept.
        """
        try:
            while not self._stopping.is_set() and self._fatal is None:
                self._stir.clear()
                await self._refill()
                self._start_turns()
                await self._clock.wait(self._stir, self._rest_s())
        finally:
            await self._finish()
        if self._fatal is not None:
            raise self._fatal

    def stop(self) -> None:
        """Start no more turns; `run` returns when the messages in flight are settled, or after the grace."""
        self._stopping.set()
        self._stir.set()

    async def _refill(self) -> None:
        """Look for chats nobody woke: at first, now and then, and when those left out find room."""
        now = self._clock.monotonic()
        roomy = self._schedule.overflowed and self._schedule.waiting() <= self._options.held // 2
        if now < self._database.over_at or (now < self._refill_at and not roomy):
            return
        self._refill_at = now + self._options.refill_s
        # Whoever has only begun to wait is woken, and may be another notifier's by now.
        for_s = None if self._first_look or self._schedule.overflowed else self._options.refill_s
        # Cleared before the read: a chat woken during it either fits or sets it again.
        self._schedule.overflowed = False
        try:
            if self._first_look and await self._outbox.in_doubt():
                self._telegram.doubt()  # who died left messages that can be sent but once more
            self._first_look = False
            found = await self._outbox.chats(self._options.held, self._seen_to, for_s)
        except StoreDown as error:
            self._schedule.overflowed = True
            self._database.failed(now, str(error))
            self._refill_at = self._database.over_at
        else:
            self._database.answered()
            for chat_id, priority in found.items():
                self._schedule.wake([chat_id], priority)
            # A full page means that there are more behind it; a last page, that some may have been left out
            # before it meanwhile. Both are read when there is room again.
            full = len(found) == self._options.held
            self._schedule.overflowed |= full or self._seen_to is not None
            self._seen_to = max(found) if full else None

    def _start_turns(self) -> None:
        now = self._clock.monotonic()
        while self._has_room(now):
            chat_id = self._schedule.next(now)
            if chat_id is None:
                return
            turn = asyncio.create_task(self._turn(chat_id), name=f"notices: chat {chat_id}")
            self._turns.add(turn)
            turn.add_done_callback(self._turned)
            self._trial = turn if self._telegram.on or self._database.on else None

    def _has_room(self, now: float) -> bool:
        """Return whether a turn may start. None does during an outage; then one at a time tests for its end."""
        if now < self._out_until() or len(self._turns) >= self._options.parallel:
            return False
        return not (self._telegram.on or self._database.on) or self._trial not in self._turns

    def _out_until(self) -> float:
        return max(self._telegram.over_at, self._database.over_at)

    def _rest_s(self) -> float:
        """Seconds until there is something to do without being stirred."""
        now, at = self._clock.monotonic(), max(self._refill_at, self._database.over_at)
        next_at = self._schedule.next_at()
        if next_at is not None and (now < self._out_until() or self._has_room(now)):
            at = min(at, max(next_at, self._out_until()))
        return max(0.0, at - now)

    def _turned(self, turn: asyncio.Task[None]) -> None:
        self._turns.discard(turn)
        self._stir.set()

    async def _turn(self, chat_id: int) -> None:
        """One message of one chat; whatever happens, the chat is given back to the rota."""
        told, began = TurnResult(None, None, more=True, wait_s=None), self._clock.monotonic()
        try:
            told = await self._sender.send_next(chat_id, self._schedule.priority(chat_id))
            if told.message is not None and (traced() or not isinstance(told.outcome, Sent)):
                bind_contextvars(
                    **told.message.named
                )  # a turn is a task of its own, and its context ends with it
            self._learn(chat_id, told)
        except StoreLocked as error:
            log.warning(
                "a chat's messages are delayed by a database lock",
                event_key="send.chat_locked",
                chat=chat_id,
                error=str(error),
            )
            self._schedule.back_off(chat_id, self._clock.monotonic())
        except StoreDown as error:
            self._database.failed(self._clock.monotonic(), str(error))
        except TokenRefused as error:
            self._fatal = error
        except Exception as error:
            # A fault here must not end the telling of everybody else. Its text may quote a player.
            log.error(
                "unexpected error while sending a chat's messages",
                event_key="send.chat_failed",
                chat=chat_id,
                error=type(error).__name__,
            )
            self._schedule.back_off(chat_id, self._clock.monotonic())
        finally:
            now = self._clock.monotonic()
            again_at = None if told.wait_s is None else began + told.wait_s
            more = told.more or isinstance(told.outcome, Unsent | Expired | Delayed | Unknown | Vanished)
            spent = not isinstance(told.outcome, Expired | Delayed | None)
            self._schedule.done(
                chat_id, now, spent=spent, more=more, again_at=again_at, deferred=told.deferred
            )

    def _learn(self, chat_id: int, told: TurnResult) -> None:
        """What this turn says about the chat, about Telegram and about the database."""
        now = self._clock.monotonic()
        self._database.answered()
        match told.outcome:
            case None:
                return
            case Expired():
                pass  # nothing was asked of Telegram, and the chat is not to blame: it goes again at once
            case Delayed(wait_s=wait_s):
                self._schedule.hold(chat_id, now + wait_s)
            case Unsent(unreachable=True, reason=reason):
                self._telegram.failed(now, reason)
            case Unknown():
                self._schedule.back_off(chat_id, now)
                self._schedule.hold(chat_id, now + REPEAT_AFTER_S)
                self._telegram.doubt()
            case answer:
                self._telegram.answered()
                self._heed(chat_id, answer, now)
        self.counts.note(chat_id, told)
        if isinstance(told.outcome, Sent) and told.message is not None:
            self._react(told.message, now)
            if told.outcome.message_id is not None:
                self._housekeeper.follow(told.message, told.outcome.message_id)

    def _heed(self, chat_id: int, answer: Outcome, now: float) -> None:
        """What Telegram's own answer says about the chat."""
        match answer:
            case Unsent(wait_s=float(wait_s)):
                self._flooded(chat_id, wait_s)
                self.throttle.refused(chat_id, wait_s)
            case Unsent():
                self._schedule.back_off(chat_id, now)
            case Moved(chat_id=new):
                self._schedule.move(chat_id, new, now)
            case Sent():
                self._schedule.well(chat_id)
                self.throttle.accepted(chat_id)
            case _:
                self._schedule.well(chat_id)

    def _react(self, message: Outgoing, now: float) -> None:
        """Put the emoji under a guess, where that costs nobody anything."""
        if message.reaction is not None and self._schedule.spare(message.chat_id, now):
            self.counts.reactions += self._housekeeper.react(message.chat_id, message.reaction)

    async def _reserve(self, chat_id: int) -> None:
        """Wait until a chat's budget allows an optional call, in this process and in all others, and count it."""
        now = self._clock.monotonic()
        if (wait_s := self._schedule.reserve(chat_id, now) - now) > 0:
            await self._clock.wait(asyncio.Event(), wait_s)
        while (delayed := await self.throttle.permit(chat_id, Priority.REPLY)) is not None:
            await self._clock.wait(asyncio.Event(), delayed.wait_s or 1.0)

    async def _catch_up(self, chat_id: int, update: CatchUp, notice_id: str) -> None:
        await self._outbox.catch_up(update, notice_id)
        self.wake([chat_id])

    def _flooded(self, chat_id: int, wait_s: float) -> None:
        self._schedule.hold(chat_id, self._clock.monotonic() + wait_s)
        if self._shared is not None:
            self._shared.hold(chat_id, wait_s)

    async def _finish(self) -> None:
        """Let turns in flight come to their end within the grace, then let them go."""
        if self._turns:
            await asyncio.wait(set(self._turns), timeout=self._options.grace_s)
        left = set(self._turns)
        for turn in left:
            turn.cancel()
        await asyncio.gather(*left, return_exceptions=True)
        await self._housekeeper.close()
        await self.throttle.close()
        await self._outbox.close()
