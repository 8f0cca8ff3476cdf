"""Schedule the chats with pending messages by priority, each within its rate limit.

Only a bounded number of chat ids is kept in memory; the others wait in the database. Times are monotonic seconds
supplied by the caller.
"""

from __future__ import annotations

import heapq
import math
import random
from collections import OrderedDict
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from codemojex.concurrency.retry import Retry
from codemojex.outbound.limits.bot_budget import BotBudget
from codemojex.outbound.limits.rate_limits import Budgets, TokenBucket
from codemojex.outbound.outage import send_backoff
from codemojex.play.outbox.priority import Priority

_MIN_PRUNE_THRESHOLD = 1_024
_PRIORITIES = tuple(Priority)


@dataclass(slots=True)
class _Chat:
    """The state of a chat between its turns."""

    bucket: TokenBucket
    retry: Retry
    not_before: float = -math.inf
    keeps_place: bool = False  # it was delayed during its turn, so it returns to the front of its lane

    def ready_at(self, priority: Priority = Priority.REPLY) -> float:
        # Drafts and bulk messages must leave enough of the chat's budget for one reply.
        return max(self.bucket.ready_at(reserve=0 if priority is Priority.REPLY else 1), self.not_before)

    def idle_at(self) -> float:
        return max(self.bucket.idle_at(), self.not_before)


@dataclass(slots=True)
class ChatSchedule:
    """Decides which chat is served next: by priority, then first come, first served, within the rate limits.

    Each chat is queued with the priority of its most urgent message, and has at most one turn in progress.

    Attributes:
        budgets: the rate limits.
        max_chats: the maximum number of chats in memory. The last quarter is reserved for replies.
        rng: returns a random number from 0 to 1, for backoff jitter.
        overflowed: set when a chat did not fit and must be found in the database. The caller clears it.
        overall: the bot-wide budget.
    """

    budgets: Budgets
    max_chats: int = 10_000
    rng: Callable[[], float] = random.random
    overflowed: bool = False
    overall: BotBudget = field(init=False)
    _queued: dict[int, Priority] = field(default_factory=dict)  # each is in a lane or in `_delayed_until`
    _lanes: dict[Priority, OrderedDict[int, None]] = field(init=False)
    _delayed_until: dict[int, float] = field(default_factory=dict)
    # The chats in `_delayed_until` that are only waiting for a recheck. Any wake-up makes them due immediately.
    _recheck_chats: set[int] = field(default_factory=set)
    _due_heap: list[tuple[float, int]] = field(default_factory=list)
    _busy: dict[int, Priority] = field(default_factory=dict)
    _woken_while_busy: dict[int, Priority] = field(default_factory=dict)
    _chats: dict[int, _Chat] = field(default_factory=dict)
    _prune_threshold: int = _MIN_PRUNE_THRESHOLD

    def __post_init__(self) -> None:
        self.overall = BotBudget(self.budgets)
        self._lanes = {priority: OrderedDict() for priority in Priority}

    def wake(self, chat_ids: Iterable[int], priority: Priority = Priority.REPLY) -> None:
        """Queue chats that have pending messages. A chat that is already queued never loses priority."""
        capacity = self.max_chats if priority is Priority.REPLY else self.max_chats - self.max_chats // 4
        for chat_id in chat_ids:
            queued_priority = self._queued.get(chat_id)
            if chat_id in self._busy:
                self._woken_while_busy[chat_id] = min(priority, self._woken_while_busy.get(chat_id, priority))
            elif queued_priority is not None:
                if priority < queued_priority or chat_id in self._recheck_chats:
                    self._queue(chat_id, min(priority, queued_priority))
            elif self.waiting() >= capacity:
                self.overflowed = True
            else:
                self._queue(chat_id, priority)

    def waiting(self) -> int:
        """Return the number of chats that have, or may have, pending messages."""
        return len(self._queued) + len(self._busy)

    def next(self, now: float) -> int | None:
        """Start the next turn, charge one message to the budgets and return the chat id, or None if none is ready."""
        self._promote_due(now)
        for priority in _PRIORITIES:
            lane = self._lanes[priority]
            while lane and self.overall.ready_at(priority) <= now:
                chat_id = next(iter(lane))
                chat = self._chat(chat_id)
                if chat.ready_at(priority) > now:
                    self._queue(chat_id, priority, chat.ready_at(priority))
                    continue
                del lane[chat_id], self._queued[chat_id]
                chat.keeps_place = False
                chat.bucket.spend(now)
                self.overall.spend(priority, now)
                self._busy[chat_id] = priority
                return chat_id
        return None

    def priority(self, chat_id: int) -> Priority:
        """Return the priority of a chat's current turn."""
        return self._busy[chat_id]

    def next_at(self) -> float | None:
        """Return the earliest time at which `next` may return a chat, or None if no chat is queued."""
        times = [self.overall.ready_at(priority) for priority, lane in self._lanes.items() if lane]
        if self._due_heap:
            times.append(self._due_heap[0][0])
        return min(times, default=None)

    def done(
        self,
        chat_id: int,
        now: float,
        *,
        spent: bool,
        more: bool,
        recheck_at: float | None = None,
        deferred: Priority | None = None,
    ) -> None:
        """End a chat's turn.

        Args:
            spent: whether a request went to Telegram. If not, the budgets are refunded.
            more: whether the chat has more messages of the turn's priority.
            recheck_at: when to check the chat again without a wake-up, if at all.
            deferred: the priority of a less urgent message that is pending.
        """
        priority, chat = self._busy.pop(chat_id), self._chat(chat_id)
        if not spent:
            chat.bucket.refund()
            self.overall.refund(priority)
        wake_priority = self._woken_while_busy.pop(chat_id, None)
        pending_priorities = [
            candidate
            for candidate in (priority if more else None, wake_priority, deferred)
            if candidate is not None
        ]
        if recheck_at is not None and not more and wake_priority is None:
            self._queue(chat_id, Priority.REPLY, recheck_at)
            self._recheck_chats.add(chat_id)
        elif pending_priorities:
            self._queue(chat_id, min(pending_priorities))
        self._prune(now)

    def hold(self, chat_id: int, until: float) -> None:
        """Send nothing to this chat before ``until``."""
        chat = self._chat(chat_id)
        chat.not_before = max(chat.not_before, until)
        chat.keeps_place = True

    def back_off(self, chat_id: int, now: float) -> None:
        """Delay a chat after a failure that affects only this chat, for longer after each consecutive one."""
        chat = self._chat(chat_id)
        self.hold(chat_id, now + chat.retry.next_s())

    def reset_backoff(self, chat_id: int) -> None:
        """Reset a chat's backoff, because Telegram responded to a send."""
        self._chat(chat_id).retry.succeeded()

    def move(self, old_chat_id: int, new_chat_id: int, now: float) -> None:
        """Transfer a chat's rate limit and backoff to its new id, and queue it under that id.

        If a chat migrates repeatedly without accepting a message, it is delayed for longer each time.
        """
        source, target = self._chat(old_chat_id), self._chat(new_chat_id)
        target.bucket.merge(source.bucket)
        target.not_before = max(target.not_before, source.not_before)
        target.retry.failures = max(target.retry.failures, source.retry.failures)
        if target.retry.failures:
            self.back_off(new_chat_id, now)
        else:
            target.retry.failures = 1
        self.wake([new_chat_id])

    def try_spend_spare_budget(self, chat_id: int, now: float) -> bool:
        """Count an optional request against the budgets if they have spare capacity, and return whether they did.

        There is spare capacity if the chat has had little recent traffic and no reply is waiting in any chat.
        """
        chat = self._chat(chat_id)
        is_quiet = chat.ready_at() <= now and chat.bucket.used(now) <= 1.0
        if not is_quiet or self._lanes[Priority.REPLY] or self.overall.ready_at(Priority.REPLY) > now:
            return False
        chat.bucket.spend(now)
        self.overall.spend(Priority.REPLY, now)
        return True

    def reserve(self, chat_id: int, now: float) -> float:
        """Count a request that is not part of a turn against a chat's budget, and return when it may be made."""
        chat = self._chat(chat_id)
        send_at = max(now, chat.ready_at())
        chat.bucket.spend(send_at)
        self.overall.spend(Priority.REPLY, now)
        return send_at

    def _chat(self, chat_id: int) -> _Chat:
        chat = self._chats.get(chat_id)
        if chat is None:
            chat = self._chats[chat_id] = _Chat(TokenBucket(self.budgets.of(chat_id)), send_backoff(self.rng))
        return chat

    def _queue(self, chat_id: int, priority: Priority, not_before: float | None = None) -> None:
        """Put a chat in the queue for ``priority``, either now or when ``not_before`` is reached."""
        if chat_id in self._queued:
            self._lanes[self._queued[chat_id]].pop(chat_id, None)
            self._delayed_until.pop(chat_id, None)
            self._recheck_chats.discard(chat_id)
        self._queued[chat_id] = priority
        if not_before is None:
            self._lanes[priority][chat_id] = None
            if chat_id in self._chats and self._chats[chat_id].keeps_place:
                self._lanes[priority].move_to_end(chat_id, last=False)
        else:
            self._delayed_until[chat_id] = not_before
            heapq.heappush(self._due_heap, (not_before, chat_id))

    def _promote_due(self, now: float) -> None:
        while self._due_heap and self._due_heap[0][0] <= now:
            due_at, chat_id = heapq.heappop(self._due_heap)
            if self._delayed_until.get(chat_id) == due_at:  # skip entries of rescheduled chats
                self._queue(chat_id, self._queued[chat_id])

    def _prune(self, now: float) -> None:
        """Discard the state of idle chats once enough of them have accumulated."""
        if len(self._chats) < self._prune_threshold:
            return
        for chat_id in [id for id, chat in self._chats.items() if self._is_idle(id, chat, now)]:
            del self._chats[chat_id]
        self._prune_threshold = 2 * len(self._chats) + _MIN_PRUNE_THRESHOLD

    def _is_idle(self, chat_id: int, chat: _Chat, now: float) -> bool:
        return chat_id not in self._busy and not chat.retry.failures and chat.idle_at() <= now
