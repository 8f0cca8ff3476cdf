"""Fixtures that provide a `Desk`."""

from __future__ import annotations

import pytest

from codemojex.store.engine import open_store
from tests.bot.desk import Desk


@pytest.fixture
async def desk(store) -> Desk:
    """A desk on an empty database, once for each database backend."""
    return Desk(store)


@pytest.fixture
def offline_desk() -> Desk:
    """A desk whose database is never opened, for tests that only inspect updates."""
    return Desk(open_store("sqlite:////nonexistent/game.sqlite3"))
