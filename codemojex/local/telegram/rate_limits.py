"""Simulate Telegram's rate limits: one per chat and, optionally, one for the whole bot."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable

from codemojex.local.telegram.refusals import Refusal, too_many_requests

MAX_HOLD_S = 8
"""The longest total flood wait, in seconds, for which the Bot API server holds a request instead of returning 429."""

_PRIVATE_BURST_SIZE = 3
_GROUP_MESSAGE_LIMIT, _GROUP_WINDOW_S = 20, 60.0
# Requests are counted on arrival, so network jitter can make a correctly paced one look early. A request may therefore
# be early by this much: in tokens for a token bucket, and in seconds for a sliding window.
_JITTER_TOLERANCE = 0.5


class _TokenBucket:
    """A token bucket that holds up to ``burst`` tokens and refills at ``rate`` tokens per second."""

    def __init__(self, rate: float, burst: int, now: float) -> None:
        self._rate, self._burst = rate, burst
        self._tokens, self._updated_at = float(burst), now

    def wait_s(self, now: float) -> float:
        """Return the seconds until the next request is allowed, or 0 if it is allowed now."""
        self._tokens = min(self._burst, self._tokens + (now - self._updated_at) * self._rate)
        self._updated_at = now
        return 0.0 if self._tokens >= 1 - _JITTER_TOLERANCE else (1 - self._tokens) / self._rate

    def take(self, now: float) -> None:
        self._tokens -= 1


class _SlidingWindow:
    """A sliding window: at most ``limit`` requests in any ``seconds``."""

    def __init__(self, limit: int, window_s: float) -> None:
        self._window_s = window_s
        self._times: deque[float] = deque(maxlen=limit)

    def wait_s(self, now: float) -> float:
        """Return the seconds until the next request is allowed, or 0 if it is allowed now."""
        is_full = len(self._times) == self._times.maxlen
        return max(0.0, self._times[0] + self._window_s - _JITTER_TOLERANCE - now) if is_full else 0.0

    def take(self, now: float) -> None:
        self._times.append(now)


class Budgets:
    """Enforces the rate limits on messages, edits and pins. A refused request does not count against them.

    Args:
        per_chat: allow 1 request per second in a private chat, with bursts of 3, and 20 per minute in a group.
        global_limit: requests per second across all chats; 0 means no limit.

    Attributes:
        chat_violations: how many requests exceeded their chat's limit.
    """

    def __init__(self, clock: Callable[[], float], *, per_chat: bool = True, global_limit: int = 0) -> None:
        self._clock = clock
        self._per_chat = per_chat
        self._global_limiter = _TokenBucket(global_limit, global_limit, clock()) if global_limit else None
        self._chat_limiters: dict[int, _TokenBucket | _SlidingWindow] = {}
        self.chat_violations = 0

    def spend(self, chat_id: int) -> None:
        """Count one request to this chat. Groups have negative ids.

        Raises:
            Refusal: 429 with ``retry_after`` in whole seconds.
        """
        now = self._clock()
        chat_limiter = self._chat_limiter(chat_id, now) if self._per_chat else None
        if chat_limiter is not None and (wait_s := chat_limiter.wait_s(now)):
            self.chat_violations += 1
            raise _flood_wait(wait_s)
        if self._global_limiter is not None:
            if wait_s := self._global_limiter.wait_s(now):
                raise _flood_wait(wait_s)
            self._global_limiter.take(now)
        if chat_limiter is not None:
            chat_limiter.take(now)

    def _chat_limiter(self, chat_id: int, now: float) -> _TokenBucket | _SlidingWindow:
        limiter = self._chat_limiters.get(chat_id)
        if limiter is None:
            is_group = chat_id < 0
            limiter = (
                _SlidingWindow(_GROUP_MESSAGE_LIMIT, _GROUP_WINDOW_S)
                if is_group
                else _TokenBucket(1.0, _PRIVATE_BURST_SIZE, now)
            )
            self._chat_limiters[chat_id] = limiter
        return limiter


def _flood_wait(wait_s: float) -> Refusal:
    return too_many_requests(max(1, math.ceil(wait_s)))
