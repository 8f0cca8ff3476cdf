"""The clock shared by all processes that use one database: the database server's time, not each machine's."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from time import monotonic
from typing import Self

import structlog
from sqlalchemy import Connection, func, select

from codemojex.background.retry import rest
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
            log.warning(
                "clock skew detected; using database time", event_key="clock.skew", seconds=round(off_s, 1)
            )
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
