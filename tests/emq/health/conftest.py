"""The fixtures of the tests that break real workers."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import pytest

from tests.emq.health.stage import Stage, staged
from tests.support import releases
from tests.support.servers import Kind, ServerProcess, require_server


@pytest.fixture
def own_valkey(short_folder: Path) -> Iterator[ServerProcess]:
    require_server(Kind.VALKEY)
    server = ServerProcess(Kind.VALKEY, short_folder).start()
    yield server
    server.kill()


@pytest.fixture
def release() -> releases.Release:
    """The release that the stage's workers run."""
    return releases.NEW


@pytest.fixture
async def stage(own_valkey: ServerProcess, tmp_path: Path, release: releases.Release) -> AsyncIterator[Stage]:
    async with staged(own_valkey, tmp_path, release) as stage:
        yield stage
