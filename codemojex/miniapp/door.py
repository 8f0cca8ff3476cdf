"""Decide whether a newcomer may open the app, so that a crowd cannot crowd out the people who are playing."""

from __future__ import annotations

import math
import time
from collections import OrderedDict
from collections.abc import Callable
from typing import NamedTuple

MAX_WAIT_S = 0.25
"""The process is full while its requests wait longer than this for their turn."""

REMEMBER_S = 600.0
"""A player whom the process has not served for this long is a newcomer."""

MAX_REMEMBERED = 50_000
"""The maximum number of players to remember, which is ten times the limit on event streams."""

RESERVE_S = 10.0
"""How long a stream is kept free for an admitted newcomer, who opens it only once they have a board."""

_REPORT_REFUSALS_S = 900.0

# The rates are in newcomers a second.
_MIN_RATE, _MAX_RATE = 10.0, 100_000.0
_RATE_CUT = 0.7
_RATE_GROWTH_PER_S = 1.5
_RECENT_S = 2.0
_BURST_S = 0.25


class Refusals(NamedTuple):
    """The number of refusals in the latest rush, and the seconds since the last one."""

    total: int
    age_s: float


class Door:
    """Admits every player whom this process has served recently, and as many newcomers as it has time and streams for.

    Args:
        waited_s: returns how long requests are waiting for their turn.
        has_stream: returns whether a player has an open event stream.
        free_streams: returns how many more event streams newcomers may open.
        clock: returns monotonic seconds.

    Attributes:
        admitted, refused: the number of newcomers' requests with each outcome.
    """

    def __init__(
        self,
        waited_s: Callable[[], float],
        has_stream: Callable[[int], bool],
        free_streams: Callable[[], int],
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self.admitted = self.refused = 0
        self._waited_s = waited_s
        self._has_stream = has_stream
        self._free_streams = free_streams
        self._clock = clock
        self._reserved_at: OrderedDict[int, float] = OrderedDict()  # oldest reservation first
        self._served_at: OrderedDict[int, float] = OrderedDict()  # least recently served first
        self._pace = _Pace(clock())
        self._refused_at, self._refused_in_rush = -math.inf, 0

    def admit(self, player_id: int) -> bool:
        """Return whether to serve a player's session, and remember the player if so."""
        now = self._clock()
        if now - self._served_at.get(player_id, -math.inf) >= REMEMBER_S and not self._has_stream(player_id):
            if not (
                self._has_free_stream(now) and self._pace.allows(now, is_full=self._waited_s() > MAX_WAIT_S)
            ):
                self.refused += 1
                self._refused_in_rush = self._refused_in_rush + 1 if self.recent_refusals() else 1
                self._refused_at = now
                return False
            self.admitted += 1
            self._reserved_at[player_id] = now
        self.remember(player_id)
        return True

    def remember(self, player_id: int) -> None:
        """Record that the process is serving a player."""
        self._served_at[player_id] = self._clock()
        self._served_at.move_to_end(player_id)
        if len(self._served_at) > MAX_REMEMBERED:
            self._served_at.popitem(last=False)

    def release(self, player_id: int) -> None:
        """End a player's reservation, because they are opening their stream."""
        self._reserved_at.pop(player_id, None)

    def recent_refusals(self) -> Refusals | None:
        """Return the refusals of the latest rush, or None if there was none in the last 15 minutes."""
        age_s = self._clock() - self._refused_at
        return Refusals(self._refused_in_rush, age_s) if age_s <= _REPORT_REFUSALS_S else None

    def _has_free_stream(self, now: float) -> bool:
        while self._reserved_at and now - next(iter(self._reserved_at.values())) >= RESERVE_S:
            self._reserved_at.popitem(last=False)
        return len(self._reserved_at) < self._free_streams()


class _Pace:
    """Limits the rate of newcomers after the process has been full.

    Most of a newcomer's requests come after their session. If the door opened wide as soon as the backlog had drained,
    it would admit everyone who is waiting before any of that load could be measured. So each time that the process
    fills up, the limit falls below the recent rate. It then grows for as long as the process keeps up.
    """

    def __init__(self, now: float) -> None:
        self._limit = self._tokens = _MAX_RATE
        self._recent_rate = 0.0  # a moving average of the admissions a second
        self._checked_at = now
        self._was_full = False

    def allows(self, now: float, *, is_full: bool) -> bool:
        """Return whether one more newcomer may enter now, and count them if so."""
        elapsed_s, self._checked_at = min(now - self._checked_at, REMEMBER_S), now
        self._recent_rate *= math.exp(-elapsed_s / _RECENT_S)
        was_full, self._was_full = self._was_full, is_full
        if is_full:
            if not was_full:
                self._limit = max(_MIN_RATE, _RATE_CUT * min(self._limit, self._recent_rate))
            return False
        self._limit = min(_MAX_RATE, self._limit * _RATE_GROWTH_PER_S**elapsed_s)
        self._tokens = min(self._limit * _BURST_S, self._tokens + self._limit * elapsed_s)
        if self._tokens < 1:
            return False
        self._tokens -= 1
        self._recent_rate += 1 / _RECENT_S
        return True
