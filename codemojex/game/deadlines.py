"""Decide whether a move was in time, and when a game whose time is up may end.

Telegram keeps the messages that are sent while the bot is down. A move is therefore judged by its message's date, and a
game stays open after its deadline until the bot has had time to receive those messages.
"""

from __future__ import annotations

import heapq
import math
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

POLLING_CATCH_UP_S = 60.0
WEBHOOK_CATCH_UP_S = 150.0
"""Telegram's last retry of a failed webhook call can come this long after the bot is back."""
MAX_WAIT = timedelta(days=1)
"""The longest time for which an expired game waits for messages. Telegram keeps them no longer."""

_MAX_PUNCTUAL_DELAY = timedelta(seconds=30)
_MAX_SWEEP_DELAY_S = 30.0
_RETRY_S = 10.0  # the time within which a failed poll, delivery or commit is normally repeated
# Telegram drops a tap after 150 seconds, so a backlog of taps cannot be this long.
_MAX_BACKLOG = timedelta(minutes=5)
_DISTANT_PAST = datetime.min.replace(tzinfo=UTC)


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


@dataclass(order=True, slots=True)
class _Hold:
    """Keeps the cutoff at or before ``date`` from one uptime until another."""

    date: datetime
    since_s: float = field(compare=False)
    until_s: float = field(compare=False)


class CatchUp:
    """Tracks the *cutoff*: the time up to which this process has received the players' messages.

    The cutoff is normally the present, and these events hold it back:

    - A *break* holds it a day back, until the bot has listened for one period. A start, standby, maintenance, a stalled
      sweep, and a failure that no success follows within ten seconds are breaks.
    - A message that arrives over 30 seconds old holds it at the message's date for one period. An empty poll does not
      end that early, because Telegram's server answers polls while it is still catching up itself.
    - A batch holds it at its oldest date until it is committed, and a failure holds it until the next success.
    - During a backlog, it follows the dates of the messages. Taps have no date, so a backlog of taps holds it where it
      is, and extends a running period. Both effects last at most five minutes, so that a flood cannot stop the clock.

    A process that does not call `follow`, such as a worker, never catches up.
    Any thread may call `cutoff`. The other methods belong to the event loop.

    Args:
        sweep_interval_s: the longest normal pause between two calls of `observe`.
        uptime_s: returns seconds on a monotonic clock that keeps running while the machine sleeps.
        clock: returns the game's time.
    """

    def __init__(
        self, sweep_interval_s: float, uptime_s: Callable[[], float], clock: Callable[[], datetime]
    ) -> None:
        self._max_gap_s = sweep_interval_s + _MAX_SWEEP_DELAY_S
        self._uptime_s = uptime_s
        self._clock = clock
        self._is_listening: Callable[[], bool] = lambda: False
        self._period_s = 0.0
        self._observed_at_s = -math.inf
        self._has_break = True
        self._failure: _Hold | None = None  # it becomes a break when it expires
        self._holds: list[_Hold] = []  # a heap, with the earliest date first
        self._latest_period: _Hold | None = None
        self._batch_date: datetime | None = None  # of the batch that is being committed
        self._has_backlog = False
        self._received_until = _DISTANT_PAST
        self._held_at: datetime | None = _DISTANT_PAST  # sums up the state above, for other threads

    def follow(self, is_listening: Callable[[], bool], period_s: float) -> None:
        """Catch up once ``is_listening`` has been true for ``period_s`` without a break."""
        self._is_listening, self._period_s = is_listening, period_s

    def cutoff(self, now: datetime) -> datetime:
        """Return the latest deadline whose games may end now."""
        if self._is_stalled() or not self._is_listening():
            return now - MAX_WAIT
        return max(now - MAX_WAIT, min(now, self._held_at or now))

    def observe(self) -> None:
        """Record whether the bot is listening. A long gap between calls is a break, because the process has stalled."""
        if not self._is_listening() or self._has_lasting_failure():
            self._has_break = True
        elif self._has_break or self._is_stalled():
            self._start_period(_DISTANT_PAST)
            self._has_break = False
        self._update()
        self._observed_at_s = self._uptime_s()

    def record_failure(self) -> None:
        """Record that a poll, a delivery or a commit has failed."""
        now_s = self._uptime_s()
        self._failure = self._failure or _Hold(self._clock(), now_s, now_s + _RETRY_S)
        self._update()

    def record_success(self) -> None:
        """Record that updates get through."""
        self._has_break |= self._has_lasting_failure()
        self._failure = None
        self._update()

    def record_backlog(self, has_backlog: bool) -> None:
        """Record whether more updates wait at Telegram than one batch can take."""
        self._has_backlog = has_backlog
        if not has_backlog:
            self._received_until = self._clock()
        self._update()

    @contextmanager
    def committing(self, dates: Collection[datetime]) -> Iterator[None]:
        """Hold the cutoff while the block commits a batch. Batches are committed one at a time.

        Args:
            dates: the dates of the batch's messages.
        """
        now = self._clock()
        date = self._batch_date = min([now, *dates])
        self._update()
        if dates:
            self._received_until = date
        elif self._has_backlog:
            self._extend_period()
        try:
            yield
        except Exception:
            # A webhook's next success may be another chat's, so the batch needs a hold of its own until its retry.
            self._hold(date, _RETRY_S)
            self.record_failure()
            raise
        finally:
            if now - date > _MAX_PUNCTUAL_DELAY:
                self._start_period(date)
            self._batch_date = None
            self._update()

    def _is_stalled(self) -> bool:
        return self._uptime_s() - self._observed_at_s > self._max_gap_s

    def _has_lasting_failure(self) -> bool:
        return self._failure is not None and self._failure.until_s < self._uptime_s()

    def _hold(self, date: datetime, duration_s: float) -> _Hold:
        now_s = self._uptime_s()
        heapq.heappush(self._holds, hold := _Hold(date, now_s, now_s + duration_s))
        return hold

    def _start_period(self, date: datetime) -> None:
        self._latest_period = self._hold(date, self._period_s)

    def _extend_period(self) -> None:
        period, now_s = self._latest_period, self._uptime_s()
        if period and now_s < period.until_s:
            period.until_s = min(now_s + self._period_s, period.since_s + _MAX_BACKLOG.total_seconds())

    def _update(self) -> None:
        """Drop the expired holds, and publish the earliest date at which anything holds the cutoff."""
        holds, now_s = self._holds, self._uptime_s()
        while holds and holds[0].until_s <= now_s:
            heapq.heappop(holds)
        dates = (
            _DISTANT_PAST if self._has_break else None,
            holds[0].date if holds else None,
            self._failure.date if self._failure else None,
            self._batch_date,
            max(self._received_until, self._clock() - _MAX_BACKLOG) if self._has_backlog else None,
        )
        self._held_at = min(filter(None, dates), default=None)
