"""The fixture of both forms of the rolling upgrade test."""

from __future__ import annotations

import os

import pytest

from tests.compat.rolling import releases


@pytest.fixture
def servers(starts_processes: None, empty_postgres_url: str, valkey_url: str, queue: str) -> dict[str, str]:
    """The settings for an empty database and unused queues. Skips without the previous release, except in CI."""
    if reason := releases.unavailable():
        (pytest.fail if os.environ.get("CI") == "true" else pytest.skip)(reason)
    return {
        "DATABASE_URL": empty_postgres_url,
        "REDIS_URL": valkey_url,
        "GUESS_QUEUE": queue,
        "NOTIFY_QUEUE": f"{queue}.notify",
    }
