"""The fixture of both forms of the rolling upgrade test."""

from __future__ import annotations

import pytest

from tests.support import releases


@pytest.fixture
def servers(empty_postgres_url: str, valkey_url: str, queue: str) -> dict[str, str]:
    """The settings for an empty database and unused queues."""
    releases.require()
    return {
        "DATABASE_URL": empty_postgres_url,
        "REDIS_URL": valkey_url,
        "GUESS_QUEUE": queue,
        "NOTIFY_QUEUE": f"{queue}.notify",
    }
