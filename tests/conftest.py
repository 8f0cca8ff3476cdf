"""Fixtures for all tests: queue servers and a unique queue name."""

from __future__ import annotations

import os
import shutil
import sys
import tempfile
import uuid
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING

import hypothesis
import pytest

from tests.support.servers import ALL_KINDS, REAL_KINDS, Kind, ServerProcess, binary_of, require_server

if TYPE_CHECKING:
    from codemojex.testing.setup import Setup

pytest_plugins = [
    "tests.support.levels",
    "tests.support.collection",
    "tests.support.pauses",
    "tests.support.timers",
    "tests.support.databases",
    "tests.support.browser",
    "codemojex.testing.plugin",
    "emq.testing",
]

# By default, Hypothesis fails an example that takes 200 ms, as any can on a busy machine.
# It also draws new examples in every run, so a test could fail for a reason unrelated to the change.
hypothesis.settings.register_profile(
    "seeded", derandomize=True, deadline=None, suppress_health_check=[hypothesis.HealthCheck.too_slow]
)
hypothesis.settings.load_profile("seeded")

_RAM_DISK = Path("/dev/shm")


def pytest_configure() -> None:
    """Keep ``tmp_path`` in memory where there is room, because SQLite syncs every commit to disk."""
    if sys.platform == "linux" and os.access(_RAM_DISK, os.W_OK):
        disk = os.statvfs(_RAM_DISK)
        if disk.f_bavail * disk.f_frsize > 4 * 2**30 and not disk.f_flag & os.ST_NOEXEC:
            os.environ.setdefault("PYTEST_DEBUG_TEMPROOT", str(_RAM_DISK))


def pytest_itemcollected(item: pytest.Item) -> None:
    """Let apps use their own URLs, because our tests start the servers that they name."""
    if not item.get_closest_marker("emq_real_server"):
        item.session.add_marker("emq_real_server")


@pytest.fixture
def game_setup(game_setup: Setup) -> Setup:
    """Sweep only when a test asks, with `game.sweep` or `game.pass_time`, unless it sets ``sweep_seconds``."""
    return replace(game_setup, settings={"sweep_seconds": 3_600, **game_setup.settings})


@pytest.fixture
def short_folder() -> Iterator[Path]:
    """An empty folder with a name short enough for a unix socket; deleted after the test."""
    folder = Path(tempfile.mkdtemp(prefix="emq-"))
    yield folder
    shutil.rmtree(folder, ignore_errors=True)


def _shared_server(kind: Kind) -> Iterator[str]:
    require_server(kind)
    folder = Path(tempfile.mkdtemp(prefix="emq-"))
    server = ServerProcess(kind, folder).start()
    yield server.url
    server.stop()
    shutil.rmtree(folder, ignore_errors=True)


@pytest.fixture(scope="session")
def redis7_url() -> Iterator[str]:
    """A Redis 7 shared by this process's tests. Use the `queue` fixture, and never flush it."""
    yield from _shared_server(Kind.REDIS7)


@pytest.fixture(scope="session")
def valkey_url() -> Iterator[str]:
    """An embedded Valkey shared by this process's tests. Use the `queue` fixture, and never flush it."""
    yield from _shared_server(Kind.VALKEY)


@pytest.fixture(scope="session")
def fakeredis_url() -> Iterator[str]:
    """A fakeredis server shared by this process's tests. Use the `queue` fixture, and never flush it."""
    yield from _shared_server(Kind.FAKEREDIS)


@pytest.fixture(params=ALL_KINDS, ids=str)
def server_kind(request: pytest.FixtureRequest) -> Kind:
    """Each kind of server in turn, for tests that start one of their own."""
    return Kind(request.param)


@pytest.fixture
def server_url(server_kind: Kind, request: pytest.FixtureRequest) -> str:
    """The shared server of each kind in turn."""
    return str(request.getfixturevalue(f"{server_kind}_url"))


@pytest.fixture(params=REAL_KINDS, ids=str)
def real_server_url(request: pytest.FixtureRequest) -> str:
    """The shared Redis 7, then the shared Valkey: for features that fakeredis lacks."""
    return str(request.getfixturevalue(f"{request.param}_url"))


@pytest.fixture
def queue() -> str:
    """A unique queue name."""
    return f"t.{uuid.uuid4().hex[:16]}"


@pytest.fixture
def own_server(server_kind: Kind, short_folder: Path) -> Iterator[ServerProcess]:
    """A server of each kind in turn that this test may kill, pause and restart."""
    require_server(server_kind)
    server = ServerProcess(server_kind, short_folder).start()
    yield server
    server.stop()


@pytest.fixture(params=REAL_KINDS, ids=str)
def own_real_server(request: pytest.FixtureRequest, short_folder: Path) -> Iterator[ServerProcess]:
    """A Redis 7, then a Valkey, that this test may kill, pause and restart."""
    kind = Kind(request.param)
    require_server(kind)
    server = ServerProcess(kind, short_folder).start()
    yield server
    server.stop()


@pytest.fixture(scope="session")
def aiogram() -> ModuleType:
    """The aiogram package, imported lazily because it takes seconds to load."""
    return pytest.importorskip("aiogram", reason="aiogram does not support this Python")
