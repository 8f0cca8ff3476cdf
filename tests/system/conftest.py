"""Fixtures for tests of the whole system."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from tests.system.deployment import Deployment


@pytest.fixture
async def deployment(
    short_folder: Path,
    database_url: str,
    valkey_url: str,
    queue: str,
) -> AsyncIterator[Deployment]:
    """A deployment with its Telegram running, on each database."""
    made = Deployment(
        short_folder, database_url, valkey_url, {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify"}
    )
    try:
        await made.start_telegram()
        yield made
    finally:
        await made.close()


@pytest.fixture
async def watched(short_folder, sqlite_url, redis7_url, queue) -> AsyncIterator[Deployment]:
    """A deployment on SQLite and Redis 7 whose processes serve /ready and /metrics."""
    names = {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify"}
    made = Deployment(short_folder, sqlite_url, redis7_url, names | {"OPS_LISTEN": "127.0.0.1:0"})
    try:
        await made.start_telegram()
        yield made
    finally:
        await made.close()
