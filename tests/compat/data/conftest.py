"""Fixtures for opening each release's data."""

from __future__ import annotations

import pytest

from tests.compat.data.recordings import RELEASES
from tests.databases import empty_database_url, empty_postgres_url  # fixtures by import


@pytest.fixture(params=RELEASES)
def release(request: pytest.FixtureRequest) -> str:
    """Each release in turn."""
    return str(request.param)
