"""Processes that share a database use the server's time, whatever their own clocks say."""

from __future__ import annotations

from collections.abc import AsyncIterator
from datetime import UTC, datetime, timedelta

import pytest
import structlog

from codemojex.store import clock
from codemojex.store.clock import SharedClock
from codemojex.store.engine import Store, StoreDown, open_store

TOLERANCE = timedelta(seconds=30)


@pytest.fixture
async def postgres(postgres_url: str) -> AsyncIterator[Store]:
    store = open_store(postgres_url)
    yield store
    await store.aclose()


@pytest.fixture
def clock_ahead(monkeypatch: pytest.MonkeyPatch) -> None:
    """Set this machine's clock two hours ahead."""
    monkeypatch.setattr(clock, "machine_time", lambda: datetime.now(UTC) + timedelta(hours=2))


@pytest.mark.matrix
async def test_shared_clock_follows_the_server_and_warns_once_about_skew(
    postgres: Store, clock_ahead: None
) -> None:
    local_time = SharedClock(postgres)()
    with structlog.testing.capture_logs() as logs:
        shared = await SharedClock.of(postgres)

        # A second reading must not warn again.
        await shared.refresh()

    assert local_time - datetime.now(UTC) > timedelta(hours=1)
    assert abs(shared() - datetime.now(UTC)) < TOLERANCE
    assert [(line["event_key"], line["seconds"] > 7_000) for line in logs] == [("clock.skew", True)]


async def test_shared_clock_uses_the_machine_time_on_sqlite(sqlite_url: str) -> None:
    store = open_store(sqlite_url)
    with structlog.testing.capture_logs() as logs:
        shared = await SharedClock.of(store)

    assert abs(shared() - datetime.now(UTC)) < TOLERANCE
    assert logs == []
    await store.aclose()


@pytest.mark.matrix
async def test_shared_clock_keeps_the_server_time_during_an_outage(
    postgres: Store, clock_ahead: None
) -> None:
    shared = await SharedClock.of(postgres)
    shared._store = open_store("postgresql://127.0.0.1:1/nobody")

    with pytest.raises(StoreDown):
        await shared.refresh()

    assert abs(shared() - datetime.now(UTC)) < TOLERANCE
