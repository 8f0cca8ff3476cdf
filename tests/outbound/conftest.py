"""Long deadlines, and the `harness` fixture, which runs each test on SQLite and on PostgreSQL."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator

import pytest

from codemojex.local.telegram import LocalTelegram
from codemojex.store.engine import open_store
from codemojex.store.urls import database_url as parsed
from tests.outbound.harness import FailingStore, Harness, make_bot
from tests.support.timers import PATIENT_S


@pytest.fixture(autouse=True)
def long_deadlines() -> Iterator[None]:
    """Replace the deadlines of a second or less, which a busy machine can miss."""
    with pytest.MonkeyPatch.context() as patch:  # some tests undo their `monkeypatch`
        for name in (
            "concurrency.batcher._CLOSE_TIMEOUT_S",
            "outbound.claims._CLOSE_TIMEOUT_S",
            "outbound.limits.shared_rate_limits._TIMEOUT_S",
            "outbound.notifier._HOUSEKEEPING_GRACE_S",
            "upkeep.sweeper._SHUTDOWN_TIMEOUT_S",
        ):
            patch.setattr(f"codemojex.{name}", PATIENT_S)
        yield


@pytest.fixture
async def harness(database_url: str) -> AsyncIterator[Harness]:
    """A local Telegram server, a bot that talks to it, and a database."""
    async with LocalTelegram() as tg:
        bot = make_bot(tg)
        await bot.initialize()
        store, observer = FailingStore(parsed(database_url)), open_store(database_url)
        yield Harness(tg, bot, store, observer)
        await observer.aclose()
        await store.aclose()
        await bot.shutdown()
