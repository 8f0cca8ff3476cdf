"""A ticking clock that a test can move forward."""

from __future__ import annotations

from bisect import bisect_right
from datetime import UTC, datetime, timedelta
from operator import itemgetter


class MovableClock:
    """The clock shared by the bot, the worker and the local Telegram. It runs normally and can be moved forward.

    Args:
        at: the initial time, timezone-aware. The default is the system time.
    """

    def __init__(self, at: datetime | None = None) -> None:
        system_now = datetime.now(UTC)
        # A list of (system time at which the offset took effect, offset from the system clock), oldest first.
        self._offsets = [(system_now, timedelta(0) if at is None else at - system_now)]

    def __call__(self) -> datetime:
        """Return the current time in UTC."""
        return datetime.now(UTC) + self._offsets[-1][1]

    def unix(self) -> float:
        """Return the current Unix time in seconds."""
        return self().timestamp()

    def forward(self, step: timedelta) -> None:
        """Move the clock forward.

        Raises:
            ValueError: ``step`` is negative, which would put stored timestamps in the future.
        """
        if step < timedelta(0):
            raise ValueError("the clock can only move forward; to backdate a message, pass its date as `at`")
        self._offsets.append((datetime.now(UTC), self._offsets[-1][1] + step))

    def shown_at(self, machine: datetime) -> datetime:
        """Return what this clock showed at the given system time."""
        next_move = bisect_right(self._offsets, machine, lo=1, key=itemgetter(0))
        return machine + self._offsets[next_move - 1][1]
