"""The `desk` fixture, which runs each test on SQLite and on PostgreSQL."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest

from codemojex.local.telegram import LocalTelegram
from codemojex.store.engine import open_store
from codemojex.store.urls import database_url as parsed
from tests.outbound.desk import Desk, MoodyStore, make_bot


@pytest.fixture
async def desk(database_url: str) -> AsyncIterator[Desk]:
    """A local Telegram server, a bot that talks to it, and a database."""
    async with LocalTelegram() as tg:
        bot = make_bot(tg)
        await bot.initialize()
        store, looking = MoodyStore(parsed(database_url)), open_store(database_url)
        yield Desk(tg, bot, store, looking)
        await looking.aclose()
        await store.aclose()
        await bot.shutdown()
