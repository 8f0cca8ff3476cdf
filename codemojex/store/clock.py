"""A clock that all processes of a deployment share. It follows the database server's time, but ignores jumps."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Self

import structlog
from sqlalchemy import Connection, func, select

from codemojex.concurrency.part import Part
from codemojex.store.deployment import set_written_at
from codemojex.store.engine import Store
from codemojex.store.errors import StoreError
from codemojex.store.schema import deployment, updates
from codemojex.store.steady_time import MAX_CLOCK_STEP, SteadyTime

log = structlog.get_logger(__name__)

_SYNC_INTERVAL_S, _JUMP_SYNC_INTERVAL_S = 10.0, 1.0
_MAX_SKEW = timedelta(seconds=2)  # far more than the error of a clock that NTP synchronizes
_MAX_DOWNTIME = timedelta(days=1)  # longer downtime is indistinguishable from a clock jump
# macOS has no CLOCK_BOOTTIME; its CLOCK_MONOTONIC keeps running while the machine sleeps.
_UPTIME_CLOCK_ID: int | None = getattr(time, "CLOCK_BOOTTIME", getattr(time, "CLOCK_MONOTONIC", None))
_SELECT_LAST_UPDATE_TIME = select(updates.c.seen_at).order_by(updates.c.update_id.desc()).limit(1)


def machine_time() -> datetime:
    """Return this machine's time in UTC."""
    return datetime.now(UTC)


def uptime_s() -> float:
    """Return seconds on a monotonic clock that keeps running while the machine sleeps.

    Otherwise, waking a laptop would look like a jump of the system clock.
    """
    return time.monotonic() if _UPTIME_CLOCK_ID is None else time.clock_gettime(_UPTIME_CLOCK_ID)


def database_time(tx: Connection) -> datetime:
    """Return the database server's time in UTC. SQLite has no server, so its time is this machine's."""
    if tx.dialect.name == "sqlite":
        return machine_time()
    now: datetime = tx.execute(select(func.clock_timestamp())).scalar_one()
    return now.astimezone(UTC)


class SharedClock(Part):
    """The game clock. It follows the database server, so that a machine with a wrong clock cannot end games early.

    `SteadyTime` filters out jumps in the server's clock. Running processes record the game time in the database,
    so a jump that one of them accepts reaches the others, and a process that starts during a jump can detect it.
    """

    def __init__(self, store: Store) -> None:
        super().__init__()
        self._store = store
        self._time: SteadyTime | None = None
        self._skew = timedelta(0)  # how far this machine is ahead of the database server

    @classmethod
    async def of(cls, store: Store) -> Self:
        """Return a clock that starts at the database server's time.

        Raises:
            StoreDown: the database is unavailable.
        """
        clock = cls(store)
        await clock.refresh()
        return clock

    @classmethod
    async def resume(cls, store: Store) -> Self:
        """Like `of`, but start at the last time recorded in the database if the server's time is implausibly far off.

        Use this for work that ends games or deletes data.
        """
        clock = await cls.of(store)
        recorded_at, now = await store.read(clock._recorded_time), clock()
        if recorded_at is not None and not -MAX_CLOCK_STEP <= now - recorded_at <= _MAX_DOWNTIME:
            clock._start_at(recorded_at).follow(now)
        return clock

    def __call__(self) -> datetime:
        """Return the current time in UTC."""
        return machine_time() if self._time is None else self._time.now()

    def confirm(self, past_event: datetime) -> None:
        """Accept a clock jump if ``past_event``, a timestamp from Telegram or another process, agrees with it."""
        if self._time is not None:
            self._time.confirm(self._system_time(), past_event)

    async def refresh(self) -> None:
        """Read the database server's clock and follow it.

        Raises:
            StoreDown: the database is unavailable. The clock keeps running.
        """
        if self._store.kind != "SQLite":
            self._record_skew(await self._store.read(_measure_skew))
        now = self._system_time()
        (self._time or self._start_at(now)).follow(now)

    async def sync(self) -> None:
        """Follow the server's clock, learn of a jump that another process has accepted, and record the time.

        Raises:
            StoreError: the database is unavailable. The clock keeps running.
        """
        await self.refresh()
        if self._has_unconfirmed_jump and (recorded_at := await self._store.read(self._recorded_time)):
            self.confirm(recorded_at)
        now = self()
        await self._store.transact(lambda tx: set_written_at(tx, now), durable=False)

    async def run(self) -> None:
        """Call `sync` regularly until `stop`."""
        while not self._stop.is_set():
            with contextlib.suppress(StoreError):
                await self.sync()
            await self._sleep(_JUMP_SYNC_INTERVAL_S if self._has_unconfirmed_jump else _SYNC_INTERVAL_S)

    @property
    def _has_unconfirmed_jump(self) -> bool:
        return self._time is not None and self._time.has_unconfirmed_jump

    def _start_at(self, start: datetime) -> SteadyTime:
        self._time = SteadyTime(start, uptime_s)
        return self._time

    def _system_time(self) -> datetime:
        """Estimate the database server's time without a query."""
        return machine_time() - self._skew

    def _recorded_time(self, tx: Connection) -> datetime | None:
        """Return the game's time when a process last ran; None if none has recorded it."""
        recorded_at: datetime | None = tx.scalar(select(deployment.c.written_at))
        # In a database from an old release, `written_at` can be older than the last update that was processed.
        last_update_at: datetime | None = tx.scalar(_SELECT_LAST_UPDATE_TIME)
        return (
            last_update_at
            if recorded_at and last_update_at and recorded_at < last_update_at <= self._system_time()
            else recorded_at
        )

    def _record_skew(self, skew: timedelta) -> None:
        """Store the clock skew, and warn when it first exceeds the limit. Skew affects log timestamps, not the game."""
        if abs(skew) > _MAX_SKEW >= abs(self._skew):
            seconds = round(skew.total_seconds(), 1)
            log.warning("clock skew detected; using database time", event_key="clock.skew", seconds=seconds)
        self._skew = skew


def confirm_time(clock: Callable[[], datetime], telegram_date: datetime) -> None:
    """Pass a date from Telegram to `SharedClock.confirm`. Do nothing for other clocks, such as test clocks."""
    if isinstance(clock, SharedClock):
        clock.confirm(telegram_date)


def _measure_skew(tx: Connection) -> timedelta:
    """Return how far this machine's clock is ahead of the database server's."""
    server_time = database_time(tx)
    return machine_time() - server_time


class Clock:
    """Monotonic time and waiting, with a replaceable source for the timestamps that are stored."""

    def __init__(self, now: Callable[[], datetime] = machine_time) -> None:
        self._now = now

    def monotonic(self) -> float:
        """Return monotonic seconds, for timing within this process."""
        return time.monotonic()

    def now(self) -> datetime:
        """Return the current UTC time, for timestamps that are stored and compared across processes."""
        return self._now()

    async def wait(self, event: asyncio.Event, timeout_s: float | None) -> None:
        """Wait until ``event`` is set or the timeout, if any, expires."""
        try:
            async with asyncio.timeout(timeout_s):
                await event.wait()
        except TimeoutError:
            return
