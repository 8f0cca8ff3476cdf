"""Find the bot-wide rate limit, which Telegram does not publish, from its 429 responses.

There is no limit until several chats are refused within a few seconds. The limit then drops to just below the rate
that Telegram was accepting, and grows again: slowly at first, to stay near that rate, then faster. After a minute
without another backoff it is lifted.

The published limit of 30 messages a second applies only to bulk messages, so a fixed cap would slow replies
needlessly. Several chats that reach their own limits at once can be mistaken for a bot-wide limit. That costs little,
because the limit never falls below `SAFE_RATE`.

Nothing here does I/O. Times are monotonic seconds supplied by the caller.
"""

from __future__ import annotations

import math
from collections import OrderedDict
from dataclasses import dataclass, field

SAFE_RATE = 25.0
"""Messages per second. Telegram documents 30 even for bulk messages, so a backoff never goes below this."""
RECOVERY_PERIOD_S = 60.0
"""The time from the end of a flood wait until the limit is lifted."""

_BACKOFF_FACTOR = 0.9  # the fraction of the accepted rate to back off to
# A bot-wide flood is detected when at least this many chats, and this share of messages, get a 429 within the window.
_FLOOD_MIN_CHATS, _FLOOD_MIN_SHARE, _FLOOD_WINDOW_S = 3, 0.01, 5.0
_MIN_WAIT_S, _MAX_WAIT_S = 1.0, 60.0
_MAX_REFUSED_CHATS = 10_000


@dataclass(slots=True)
class Meter:
    """Events per second, as an exponential moving average with a time constant of one second."""

    _value: float = 0.0
    _updated_at: float = -math.inf

    def read(self, now: float) -> float:
        """Return the current rate."""
        return self._value * math.exp(self._updated_at - now)

    def set(self, value: float, now: float) -> None:
        """Replace the current rate."""
        self._value, self._updated_at = value, now

    def add(self, now: float) -> None:
        """Count one event."""
        self.set(self.read(now) + 1, now)


@dataclass(frozen=True, slots=True)
class Backoff:
    """A temporary reduction of the bot-wide rate limit.

    The current limit depends only on these fields and the time, so they are all that processes need to share.

    Attributes:
        rate: the limit when the flood wait ends, in messages per second.
        until: when the flood wait ends.
    """

    rate: float
    until: float

    def limit(self, now: float) -> float:
        """Return the limit in messages per second; infinity once it is lifted."""
        elapsed_s = now - self.until
        if elapsed_s < 0:
            return SAFE_RATE
        if elapsed_s >= RECOVERY_PERIOD_S:
            return math.inf
        # The limit is 12% above ``rate`` after 20 s, 32% above it after 30 s, and 4.4 times ``rate`` after a minute.
        return self.rate * (1 + 0.004 * elapsed_s + (elapsed_s / 45) ** 4)


@dataclass(slots=True)
class AdaptiveRate:
    """Tracks Telegram's responses and decides when to back off.

    Attributes:
        throughput: the rate at which Telegram accepts messages. The caller may add other processes' traffic.
        backoff: the latest backoff. The initial value has already expired, so it imposes no limit.
    """

    throughput: Meter = field(default_factory=Meter)
    backoff: Backoff = Backoff(SAFE_RATE, -math.inf)
    _refusals: OrderedDict[int, tuple[float, float]] = field(default_factory=OrderedDict)  # chat: time, wait
    _refused_chats: OrderedDict[int, None] = field(default_factory=OrderedDict)

    def limit(self, now: float) -> float:
        """Return the limit in messages per second; infinity if there is none."""
        return self.backoff.limit(now)

    def accepted(self, chat_id: int, now: float) -> None:
        """Record that Telegram accepted a message."""
        self.throughput.add(now)
        self._refused_chats.pop(chat_id, None)

    def refused(self, chat_id: int, wait_s: float, now: float) -> bool:
        """Record a 429 response with its ``retry_after``, and return whether it caused a backoff."""
        # Ignore a chat's second 429 in a row, which indicates a per-chat limit, and any 429 during the flood wait.
        if not self._is_first_refusal(chat_id) or now < self.backoff.until:
            return False
        self._refusals.pop(chat_id, None)
        self._refusals[chat_id] = now, wait_s
        while next(iter(self._refusals.values()))[0] < now - _FLOOD_WINDOW_S:
            self._refusals.popitem(last=False)
        accepted_rate = min(self.throughput.read(now), self.limit(now))
        if len(self._refusals) < max(_FLOOD_MIN_CHATS, _FLOOD_MIN_SHARE * accepted_rate * _FLOOD_WINDOW_S):
            return False
        # Use the shortest wait, because longer ones may come from per-chat limits.
        shortest_wait_s = min(wait for _, wait in self._refusals.values())
        until = now + min(max(shortest_wait_s, _MIN_WAIT_S), _MAX_WAIT_S)
        self.adopt(Backoff(max(SAFE_RATE, _BACKOFF_FACTOR * accepted_rate), until))
        return True

    def adopt(self, backoff: Backoff) -> None:
        """Apply a backoff, possibly from another process, unless the current backoff ends later."""
        if backoff.until > self.backoff.until:
            self.backoff = backoff
            for chat_id in [
                id for id, (refused_at, _) in self._refusals.items() if refused_at < backoff.until
            ]:
                del self._refusals[chat_id]

    def _is_first_refusal(self, chat_id: int) -> bool:
        if chat_id in self._refused_chats:
            return False
        self._refused_chats[chat_id] = None
        if len(self._refused_chats) > _MAX_REFUSED_CHATS:
            self._refused_chats.popitem(last=False)
        return True
