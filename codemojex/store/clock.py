"""What time it is for everybody who shares a database: its server's time, not that of each machine.

How long things take, counted by their length; the counts of several processes add up.

Days of the calendar of DAILY_TZ: some have 23 hours, some 25.
"""

from __future__ import annotations

import asyncio
import contextlib
import re
from bisect import bisect_left
from collections.abc import Callable
from datetime import UTC, date, datetime, time, timedelta
from time import monotonic
from typing import Self
from zoneinfo import ZoneInfo

import structlog
from sqlalchemy import Connection, func, select

from codemojex.background import rest
from codemojex.store.engine import Store, StoreDown

log = structlog.get_logger(__name__)

_EVERY_S = 10.0
_OFF_S = 2.0  # between two looks, a clock that is steered does not wander so far


def machine_time() -> datetime:
    """What this machine believes, aware UTC."""
    return datetime.now(UTC)


def database_time(tx: Connection) -> datetime:
    """Return the database server's time in UTC. SQLite has no server, so its time is this machine's."""
    if tx.dialect.name == "sqlite":
        return machine_time()
    now: datetime = tx.execute(select(func.clock_timestamp())).scalar_one()
    return now.astimezone(UTC)


class SharedClock:
    """Tells the time of the database's server, so that a machine whose clock is wrong ends no game too early.

    A SQLite file has no server; whoever opens it sits on the same machine, and its clock serves.
    """

    def __init__(self, store: Store) -> None:
        self._store = store
        self._seen: tuple[datetime, float] | None = None
        self._warned = False
        self._stop = asyncio.Event()

    @classmethod
    async def of(cls, store: Store) -> Self:
        """A clock that has looked.

        Raises:
            StoreDown: the server does not answer.
        """
        clock = cls(store)
        await clock.look()
        return clock

    def __call__(self) -> datetime:
        """Now, aware UTC."""
        if self._seen is None:
            return machine_time()
        told, at = self._seen
        return told + timedelta(seconds=monotonic() - at)

    async def look(self) -> None:
        """Ask the server what time it is.

        Raises:
            StoreDown: it does not answer; what it said before goes on to hold.
        """
        if self._store.kind == "SQLite":
            return
        asked = monotonic()
        told = await self._store.read(lambda tx: tx.scalar(select(func.clock_timestamp())))
        answered = monotonic()
        if told is None:
            return
        self._seen = (told, (asked + answered) / 2)
        self._compare()

    async def run(self) -> None:
        """Look on a beat until `stop`."""
        while not self._stop.is_set():
            await rest(self._stop, _EVERY_S)
            with contextlib.suppress(StoreDown):
                await self.look()

    def stop(self) -> None:
        """Let `run` return."""
        self._stop.set()

    def _compare(self) -> None:
        """Say once that this machine's clock is off; the game does not mind, its logs do."""
        off_s = (machine_time() - self()).total_seconds()
        wrong = abs(off_s) > _OFF_S
        if wrong and not self._warned:
            log.warning("this machine's clock is off; the database's counts", seconds=round(off_s, 1))
        self._warned = wrong


class Clock:
    """The machine's own time, unless told another for what is written down."""

    def __init__(self, now: Callable[[], datetime] = machine_time) -> None:
        self._now = now

    def monotonic(self) -> float:
        """Seconds that only grow, for waits within this process."""
        return monotonic()

    def now(self) -> datetime:
        """Aware UTC, for what is written down and compared by other processes."""
        return self._now()

    async def wait(self, event: asyncio.Event, timeout_s: float | None) -> None:
        """Return when ``event`` is set or, given a timeout, when so many seconds have passed."""
        try:
            async with asyncio.timeout(timeout_s):
                await event.wait()
        except TimeoutError:
            return


BOUNDS_S = (0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0, 60.0, 300.0, 3_600.0)
"""From a batch of the database to a night without a bot; the same for all, so that stages compare."""


class Histogram:
    """Durations, each counted in the bucket of its length; every number only grows.

    Attributes:
        counts: how many there were up to each of `BOUNDS_S`, and above the one before; the last of any length.
        total_s: all of them together.
    """

    __slots__ = ("counts", "total_s")

    def __init__(self) -> None:
        self.counts = [0] * (len(BOUNDS_S) + 1)
        self.total_s = 0.0

    def add(self, seconds: float, times: int = 1) -> None:
        """Count a duration; one below 0, between the clocks of two machines, as none."""
        seconds = max(0.0, seconds)
        self.counts[bisect_left(BOUNDS_S, seconds)] += times
        self.total_s += seconds * times


_A_DAY = timedelta(days=1)


def local_day(at: datetime, tz: str) -> str:
    """The date of an aware time in the zone ``tz`` of the tz database, YYYY-MM-DD."""
    return local_date(at, tz).isoformat()


def local_date(at: datetime, tz: str) -> date:
    """The same as a date."""
    return at.astimezone(ZoneInfo(tz)).date()


def day_end(day: str, tz: str) -> datetime:
    """When ``day`` is over in the zone ``tz``: the first moment of what follows, aware UTC.

    Where the clocks skip midnight, that is the moment in which they do.
    """
    midnight = datetime.combine(date.fromisoformat(day) + _A_DAY, time(), ZoneInfo(tz))
    return midnight.astimezone(UTC)


def day_before(day: str) -> str:
    """The date before ``day``."""
    return (date.fromisoformat(day) - _A_DAY).isoformat()


def minute_of(at: datetime, tz: str) -> int:
    """How many minutes past midnight the clocks of a zone show at an aware time."""
    local = at.astimezone(ZoneInfo(tz))
    return local.hour * 60 + local.minute


def at_minute(day: str, minute: int, tz: str) -> datetime:
    """When the clocks of a zone show a minute of a day, aware UTC; where they skip it, as long after midnight."""
    clock = datetime.combine(date.fromisoformat(day), time(*divmod(minute, 60)), ZoneInfo(tz))
    return clock.astimezone(UTC)


def next_at(minute: int, now: datetime, tz: str) -> datetime:
    """The next time that the clocks of a zone show a minute of a day, ``now`` included."""
    today = local_day(now, tz)
    at = at_minute(today, minute, tz)
    return at if at >= now else at_minute(local_day(day_end(today, tz), tz), minute, tz)


_CLOCK = re.compile(r"([01]?[0-9]|2[0-3])(?:[:.]([0-5][0-9]))?")


def read_clock(word: str) -> int | None:
    """The minute of the day that `20:30`, `20.30` or `20` names; None: it is no time."""
    time = _CLOCK.fullmatch(word)
    return None if time is None else int(time[1]) * 60 + int(time[2] or 0)


def clock(minute: int) -> str:
    """A minute of a day as clocks show it, 20:30; one beyond midnight is of the next day."""
    return "{:02}:{:02}".format(*divmod(minute % (24 * 60), 60))
