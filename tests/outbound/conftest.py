"""The `harness` fixture, which runs each test on SQLite and on PostgreSQL."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest

from codemojex.local.telegram import LocalTelegram
from codemojex.store.engine import open_store
from codemojex.store.urls import database_url as parsed
from tests.outbound.harness import FailingStore, Harness, make_bot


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
