"""Fixtures for opening each release's data."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest
from sqlalchemy import NullPool, create_engine, text

from codemojex.testing.game import Game
from tests.compat.data.installation import Installation
from tests.compat.data.recordings import as_parameters
from tests.compat.frozen import RELEASES
from tests.support.databases import empty_database_url, empty_postgres_url  # fixtures by import


@pytest.fixture(params=as_parameters(RELEASES))
def release(request: pytest.FixtureRequest) -> str:
    """Each release in turn."""
    return str(request.param)


@pytest.fixture
def upgraded(release, empty_database_url, emq_server, tmp_path) -> Installation:
    installation = Installation(release, empty_database_url, emq_server, tmp_path)
    installation.command("db", "upgrade")
    return installation


@pytest.fixture
def reopened(upgraded) -> Installation:
    """The upgraded installation, taken out of the maintenance mode in which it was recorded."""
    if upgraded.restarts:
        upgraded.command("maintenance", "off")
    return upgraded


@pytest.fixture
async def game(reopened) -> AsyncIterator[Game]:
    """The running system. After each test, the audit must be clean and the log free of errors."""
    async with reopened.running() as game:
        yield game
        with create_engine(reopened.database_url, poolclass=NullPool).begin() as tx:
            for row in reopened.expected["poison"]:  # `ends_well` must fail only for new ones
                tx.execute(text("DELETE FROM poison WHERE update_id = :update_id"), row)
        await game.ends_well()
