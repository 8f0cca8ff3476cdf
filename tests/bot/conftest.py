"""Fixtures that provide an `IntakeHarness`."""

from __future__ import annotations

import pytest

from codemojex.store.engine import open_store
from tests.support.intake import IntakeHarness


@pytest.fixture
async def harness(store) -> IntakeHarness:
    """A harness on an empty database, once for each database backend."""
    return IntakeHarness(store)


@pytest.fixture
def offline_harness() -> IntakeHarness:
    """A harness whose database is never opened, for tests that only inspect updates."""
    return IntakeHarness(open_store("sqlite:////nonexistent/game.sqlite3"))
