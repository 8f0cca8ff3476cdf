"""Run the conformance suite on each kind of server, and on a cluster of three primaries."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

import emq
from tests.support.servers import ALL_KINDS, Kind, ServerProcess, binary_of, in_matrix, require_server


@pytest.fixture(params=[*ALL_KINDS, in_matrix("cluster")], ids=str)
def anywhere_url(request: pytest.FixtureRequest) -> str:
    """The shared server of each kind in turn, then the shared cluster."""
    return str(request.getfixturevalue(f"{request.param}_url"))


@pytest.fixture
def own_server_of_redis(short_folder: Path) -> Iterator[ServerProcess]:
    """A private Redis 7 server, so that the test can create ACL users."""
    require_server(Kind.REDIS7)
    server = ServerProcess(Kind.REDIS7, short_folder).start()
    yield server
    server.stop()


@pytest.fixture
def here(conn: emq.Connector, queue: str) -> emq.Queue:
    return conn.queue(queue)


@pytest.fixture
def there(conn: emq.Connector, queue: str) -> emq.Queue:
    """A second queue. In a cluster it may be on another server."""
    return conn.queue(queue + ".b")
