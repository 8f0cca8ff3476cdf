"""Step the system clock or the event loop's clock, without touching the machine's real one."""

from __future__ import annotations

import asyncio
from datetime import UTC, datetime, timedelta

import pytest
from sqlalchemy import Connection

from codemojex.store import clock
from codemojex.store.engine import open_store


def advance_event_loop(seconds: float) -> None:
    """Bring all of the running loop's timers forward, to fire a long timeout once the test is ready for it.

    The deadline of an enclosing `until` moves too. This does not work on uvloop.
    """
    loop = asyncio.get_running_loop()
    time = loop.time
    loop.time = lambda: time() + seconds


class SystemClock:
    """The clock that a database goes by: the machine's on SQLite, and the server's on PostgreSQL.

    On PostgreSQL it shadows ``clock_timestamp()``, so the test needs a database of its own. Only connections
    that are opened after `install` see it.
    """

    def __init__(self, database_url: str, monkeypatch: pytest.MonkeyPatch) -> None:
        self._url = database_url
        self._ahead = self._elapsed = timedelta(0)
        uptime_s = clock.uptime_s
        monkeypatch.setattr(clock, "uptime_s", lambda: uptime_s() + self._elapsed.total_seconds())
        self._on_sqlite = database_url.startswith("sqlite")
        if self._on_sqlite:
            monkeypatch.setattr(clock, "machine_time", self.now)

    @classmethod
    async def install(cls, database_url: str, monkeypatch: pytest.MonkeyPatch) -> SystemClock:
        """Return the database's new clock, which starts at the correct time."""
        system_clock = cls(database_url, monkeypatch)
        await system_clock.step(timedelta(0))
        return system_clock

    def now(self) -> datetime:
        """Return what the clock shows."""
        return datetime.now(UTC) + self._ahead

    async def step(self, by: timedelta) -> None:
        """Set the clock forward or back. No time passes."""
        self._ahead += by
        if self._on_sqlite:
            return
        store = open_store(self._url)
        try:
            await store.transact(self._shadow)
        finally:
            await store.aclose()

    async def elapse(self, span: timedelta) -> None:
        """Let time pass, as the clock and the machine's uptime both show."""
        self._elapsed += span
        await self.step(span)

    def _shadow(self, tx: Connection) -> None:
        tx.exec_driver_sql(f'ALTER DATABASE "{tx.engine.url.database}" SET search_path = public, pg_catalog')
        tx.exec_driver_sql(
            "CREATE OR REPLACE FUNCTION public.clock_timestamp() RETURNS timestamptz LANGUAGE sql AS "
            f"$$ SELECT pg_catalog.clock_timestamp() + interval '{self._ahead.total_seconds()} seconds' $$"
        )
