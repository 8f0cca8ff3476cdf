"""Telegram's rate limits, for the whole bot and for each chat, as one process tracks them.

Each budget is stored as one number: the time at which its next message is due. Up to ``burst`` messages may be sent
back to back, so an idle chat is answered immediately. Times are monotonic seconds supplied by the caller.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class SendRate:
    """A sustained message rate and a burst allowance.

    Attributes:
        per_second: messages per second, > 0.
        burst: messages allowed in a row after an idle period, >= 1. No window of s seconds contains more than
            ``burst + s * per_second``.
    """

    per_second: float
    burst: int = 1

    @classmethod
    def smooth(cls, per_second: float) -> SendRate:
        """Return a rate whose burst allowance is just enough to compensate for timers that fire up to 50 ms late."""
        return cls(per_second, burst=1 + math.ceil(per_second / 20))


@dataclass(frozen=True, slots=True)
class Budgets:
    """The fixed limits on sending. `adaptive_rate` adds a limit that adapts to Telegram's responses.

    Attributes:
        overall: the operator's ceiling on all messages, if any.
        private: Telegram allows about one message a second in a chat, and short bursts.
        group: Telegram allows 20 a minute, including edits. A burst of five, then one every 4 s, stays within that.
        bulk: Telegram allows about 30 bulk messages a second.
        drafts: the limit on draft edits per process. Above it, players see their drafts only in toasts.
        draft_delay_s: the pause in a player's tapping after which their draft is edited; see `pacing`.
        draft_interval_s: taps that are further apart than this are each shown at once.
        board_cooldown_s: the minimum time between updates of a group's board.
        board_move_s: the minimum time between board moves that are caused by typed guesses.
        board_lag_s: how long a board's update may be delayed after results were sent as replies instead, and how long a
            repeated request to move the board may be delayed.
        max_in_flight: the limit on concurrent sends. 500 messages per second need about 200, given a 150 ms round
            trip plus database time.
        shared: other processes may send with the same token.
    """

    overall: SendRate | None = None
    private: SendRate = SendRate(per_second=1.0, burst=3)
    group: SendRate = SendRate(per_second=0.25, burst=5)
    bulk: SendRate = SendRate(per_second=20.0, burst=2)
    drafts: SendRate = SendRate(per_second=50.0, burst=10)
    draft_delay_s: float = 1.5
    draft_interval_s: float = 1.2
    board_cooldown_s: float = 3.0
    board_move_s: float = 30.0
    board_lag_s: float = 30.0
    max_in_flight: int = 512
    shared: bool = True

    @classmethod
    def loopback(cls) -> Budgets:
        """Return budgets that delay nothing, for a local Telegram server without rate limits."""
        rate = SendRate(per_second=10_000.0, burst=10_000)
        return cls(
            private=rate,
            group=rate,
            bulk=rate,
            drafts=rate,
            draft_delay_s=0.0,
            draft_interval_s=0.0,
            board_cooldown_s=0.0,
            board_lag_s=0.0,
            shared=False,
        )

    def of(self, chat_id: int) -> SendRate:
        """Return a chat's rate limit. Groups and channels have negative ids."""
        return self.private if chat_id > 0 else self.group


@dataclass(slots=True)
class TokenBucket:
    """A token bucket that enforces one rate. Times are the caller's monotonic seconds."""

    rate: SendRate
    _next_due_at: float = field(default=float("-inf"))

    def ready_at(self, reserve: int = 0) -> float:
        """Return the earliest time at which a message is within the rate and leaves room for ``reserve`` more."""
        return self._next_due_at - (self.rate.burst - 1 - reserve) / self.rate.per_second

    def spend(self, now: float) -> None:
        """Count one message sent at ``now``."""
        self._next_due_at = max(self._next_due_at, now) + 1 / self.rate.per_second

    def refund(self) -> None:
        """Undo a `spend` for which nothing was sent."""
        self._next_due_at -= 1 / self.rate.per_second

    def used(self, now: float) -> float:
        """Return how many tokens have been spent and not yet refilled; 0 if the bucket is full."""
        return max(0.0, (self._next_due_at - now) * self.rate.per_second)

    def merge(self, other: TokenBucket) -> None:
        """Adopt the backlog of ``other``, if it is longer than this bucket's."""
        self._next_due_at = max(self._next_due_at, other._next_due_at)

    def idle_at(self) -> float:
        """Return the time at which the bucket is full again and can be discarded."""
        return self._next_due_at
