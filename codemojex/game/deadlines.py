"""Decide whether a move was in time, and when a game whose time is up may end.

Telegram keeps the messages that are sent while the bot is down. A move is therefore judged by its message's date, and a
game stays open after its deadline until the bot has had time to receive those messages.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from datetime import datetime, timedelta

POLLING_CATCH_UP_S = 60.0
WEBHOOK_CATCH_UP_S = 150.0
"""Telegram's last retry of a failed webhook call can come this long after the bot is back."""
MAX_WAIT = timedelta(days=1)
"""The longest time for which an expired game waits for messages. Telegram keeps them no longer."""

_MAX_PUNCTUAL_DELAY = timedelta(seconds=30)
_MAX_SWEEP_DELAY_S = 30.0


def move_time(sent_at: datetime, now: datetime) -> datetime:
    """Return the time by which a move is compared with a deadline.

    A message's date comes from Telegram's clock, and a deadline from the game's. If Telegram's clock is ahead, the date
    alone would refuse a guess that has arrived in time.
    """
    return min(sent_at, now)


def is_in_time(closes_at: datetime | None, at: datetime) -> bool:
    """Return whether ``at`` is before a game's deadline, which is None if the game is untimed."""
    return closes_at is None or at < closes_at


def is_late_ending(closes_at: datetime, ended_at: datetime) -> bool:
    """Return whether a game ended so long after its deadline that an outage may have kept its players from playing."""
    return ended_at - closes_at > _MAX_PUNCTUAL_DELAY


class CatchUp:
    """Tracks whether this process has listened to Telegram for long enough to have received the delayed messages.

    The number of waiting messages is not used, because a busy bot always has some, and would never end a game.
    A start, standby, maintenance, a failed poll, delivery or commit, and a stalled sweep all restart the period.
    A process that does not call `follow`, such as a worker, never catches up.

    Args:
        sweep_interval_s: the longest normal pause between two calls of `observe`.
        uptime_s: returns seconds on a monotonic clock that keeps running while the machine sleeps.
    """

    def __init__(self, sweep_interval_s: float, uptime_s: Callable[[], float]) -> None:
        self._max_gap_s = sweep_interval_s + _MAX_SWEEP_DELAY_S
        self._uptime_s = uptime_s
        self._is_listening: Callable[[], bool] = lambda: False
        self._period_s = 0.0
        self._caught_up_at_s = math.inf
        self._observed_at_s = -math.inf

    def follow(self, is_listening: Callable[[], bool], period_s: float) -> None:
        """Catch up once ``is_listening`` has been true for ``period_s`` without a break."""
        self._is_listening, self._period_s = is_listening, period_s

    def interrupt(self) -> None:
        """Record a break, which may be too short for `observe` to see."""
        self._caught_up_at_s = math.inf

    def observe(self) -> None:
        """Record whether the bot is listening. A long gap between calls is a break, because the process has stalled."""
        now_s = self._uptime_s()
        if not self._is_listening():
            self.interrupt()
        elif self._caught_up_at_s == math.inf or now_s - self._observed_at_s > self._max_gap_s:
            self._caught_up_at_s = now_s + self._period_s
        self._observed_at_s = now_s

    def is_done(self) -> bool:
        """Return whether the bot has caught up and is still listening. Any thread may call this."""
        observed_at_s = self._observed_at_s
        is_current = self._uptime_s() - observed_at_s <= self._max_gap_s
        return is_current and self._caught_up_at_s <= observed_at_s and self._is_listening()

    def cutoff(self, now: datetime) -> datetime:
        """Return the latest deadline whose games may end now."""
        return now if self.is_done() else now - MAX_WAIT
