"""Fixtures that give each test an empty database, on SQLite and on PostgreSQL.

The migrations run once for each test process. A test gets a copy of the result, or an emptied database.
"""

from __future__ import annotations

import shutil
from collections.abc import AsyncIterator, Iterator
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from pathlib import Path

import psycopg
import pytest
from sqlalchemy import URL, make_url

from codemojex.store import revision
from codemojex.store.engine import Store, open_store
from codemojex.testing.servers import _empty_through, conninfo, postgres_database
from tests.support import compiled
from tests.support.postgres import postgres_server
from tests.support.servers import in_matrix

compiled.share()


@pytest.fixture
def sqlite_url(request: pytest.FixtureRequest, tmp_path: Path) -> str:
    """A migrated SQLite file."""
    path = tmp_path / "game.sqlite3"
    shutil.copy(_sqlite_template(request), path)
    return f"sqlite:///{path}"


@pytest.fixture
def postgres_url(request: pytest.FixtureRequest) -> Iterator[str]:
    """An empty, migrated PostgreSQL database."""
    shared = _postgres(request).shared
    if "store" not in request.fixturenames:
        shared.disconnect()  # the test may need to be the only client, as a restore does
    yield shared.url
    shared.empty()


@pytest.fixture
def own_postgres_url(request: pytest.FixtureRequest) -> Iterator[str]:
    """A migrated database on PostgreSQL for a test that changes its tables."""
    postgres = _postgres(request)
    with postgres_database(postgres.server, postgres.template) as url:
        yield url


@pytest.fixture
def empty_postgres_url(request: pytest.FixtureRequest) -> Iterator[str]:
    """A database on PostgreSQL without tables."""
    server = _postgres(request).server
    with postgres_database(server) as url:
        yield url


@pytest.fixture(params=["sqlite", in_matrix("postgres")])
def database_url(request: pytest.FixtureRequest) -> str:
    """A migrated database, once on each kind."""
    return str(request.getfixturevalue(f"{request.param}_url"))


@pytest.fixture(params=["sqlite", in_matrix("own_postgres")])
def own_database_url(request: pytest.FixtureRequest) -> str:
    """A migrated database whose tables a test may change, once on each kind."""
    return str(request.getfixturevalue(f"{request.param}_url"))


@pytest.fixture(params=["sqlite", in_matrix("postgres")])
def empty_database_url(request: pytest.FixtureRequest, tmp_path: Path) -> str:
    """A database without tables, once on each kind."""
    if request.param == "sqlite":
        return f"sqlite:///{tmp_path / 'empty.sqlite3'}"
    return str(request.getfixturevalue("empty_postgres_url"))


@pytest.fixture
async def store(database_url: str) -> AsyncIterator[Store]:
    """An open store on a migrated database, once on each kind."""
    opened = open_store(database_url)
    yield opened
    await opened.aclose()


class _SharedDatabase:
    """A PostgreSQL database that is emptied after each test.

    It keeps its connection for that, because a new one takes several times as long to load the tables' definitions.
    """

    def __init__(self, url: str) -> None:
        self.url = url
        self._connection: psycopg.Connection | None = None

    def empty(self) -> None:
        """Disconnect the other clients and delete all rows."""
        if self._connection is not None:
            with suppress(psycopg.OperationalError):  # the test may have terminated every connection
                _empty_through(self._connection)
                return
        self.disconnect()
        self._connection = psycopg.connect(conninfo(make_url(self.url)), autocommit=True)
        _empty_through(self._connection)

    def disconnect(self) -> None:
        if self._connection is not None:
            self._connection.close()
            self._connection = None


@dataclass(frozen=True, slots=True)
class _Postgres:
    """A server, a migrated template database, and the database that the tests share."""

    server: URL
    template: str
    shared: _SharedDatabase


# Kept in the stash rather than in fixtures, so that a conftest can import a fixture without its dependencies.
_SQLITE_TEMPLATE = pytest.StashKey[Path]()
_POSTGRES = pytest.StashKey[_Postgres]()


def _sqlite_template(request: pytest.FixtureRequest) -> Path:
    """Return the migrated SQLite template, creating it on first use."""
    stash = request.config.stash
    if _SQLITE_TEMPLATE not in stash:
        folder: Path = request.getfixturevalue("tmp_path_factory").mktemp("template")
        revision.upgrade(f"sqlite:///{folder / 'template.sqlite3'}")
        stash[_SQLITE_TEMPLATE] = folder / "template.sqlite3"
    return stash[_SQLITE_TEMPLATE]


def _postgres(request: pytest.FixtureRequest) -> _Postgres:
    """Return this run's PostgreSQL databases. Creating one takes half a second, so most tests share one."""
    stash = request.config.stash
    if _POSTGRES not in stash:
        stash[_POSTGRES] = _prepared(postgres_server(), request.config)
    return stash[_POSTGRES]


def _prepared(server: URL, config: pytest.Config) -> _Postgres:
    stack = ExitStack()
    config.add_cleanup(stack.close)
    template_url = stack.enter_context(postgres_database(server))
    revision.upgrade(template_url)
    template = make_url(template_url).database
    assert template is not None
    shared = _SharedDatabase(stack.enter_context(postgres_database(server, template)))
    stack.callback(shared.disconnect)
    return _Postgres(server, template, shared)
