"""Fixtures for the lane tests."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import pytest

import emq
from tests.support.servers import Kind, ServerProcess, binary_of


@pytest.fixture
async def real(own_real_server: ServerProcess) -> AsyncIterator[emq.Connector]:
    """A connector to a private Redis or Valkey server, which the test may fill and scan."""
    async with await emq.connect(own_real_server.url) as conn:
        yield conn
