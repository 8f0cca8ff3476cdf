"""Running systems for the fault tests. The tests of one process share them, and repair them after a failure."""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator, Awaitable, Callable

import pytest
import pytest_asyncio

from tests.compat.rolling.fixtures import servers
from tests.faults import places
from tests.faults.lengths import WHOLE
from tests.faults.stage import Stage
from tests.store.conftest import pooled  # a fixture
from tests.support.databases import (  # fixtures by import
    database_url,
    empty_database_url,
    empty_postgres_url,
    postgres_url,
    sqlite_url,
    store,
)
from tests.support.servers import Kind

Opens = Callable[[str, Kind], Awaitable[Stage]]


@pytest.fixture(scope="session")
def at_length() -> None:
    """Skip the long tests outside `make faults`. A short selection in `test_short` always runs."""
    if not WHOLE:
        pytest.skip("a long fault test; run `make faults`")


@pytest_asyncio.fixture(scope="session", loop_scope="session")
async def shared_stages(at_length: None) -> AsyncIterator[Opens]:
    """Provide a function that starts the stage for a database and a server, or reuses the running one."""
    opened: dict[str, Stage] = {}
    async with contextlib.AsyncExitStack() as stack:

        async def opens(database: str, server: Kind) -> Stage:
            if database not in opened:
                opened[database] = await stack.enter_async_context(places.stage(database, server))
            return opened[database]

        yield opens


@pytest_asyncio.fixture(loop_scope="session", params=list(places.PAIRS))
async def shared_stage(request: pytest.FixtureRequest, shared_stages: Opens) -> AsyncIterator[Stage]:
    """A stage shared with other tests, on each database."""
    stage = await shared_stages(places.available(request.param), places.PAIRS[request.param])
    before = request.session.testsfailed
    yield stage
    if request.session.testsfailed > before:
        print(await stage.explain())
        await stage.repair()


@pytest_asyncio.fixture(loop_scope="session", params=list(places.PAIRS))
async def stage(request: pytest.FixtureRequest, at_length: None) -> AsyncIterator[Stage]:
    """An unshared stage with two workers, on each database."""
    database = places.available(request.param)
    async with places.stage(database, places.PAIRS[database], workers=2) as made:
        yield made
