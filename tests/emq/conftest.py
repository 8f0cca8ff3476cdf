"""Fixtures for emq's tests. They run on Valkey, except in `conformance`, which runs on every kind of server."""

from __future__ import annotations

import socket
from collections.abc import AsyncIterator, Iterator
from urllib.parse import urlsplit

import pytest

import emq
from emq.keys import Keyspace
from tests.emq.core.makers import Maker
from tests.support.resp import packed
from tests.support.servers import Kind, ServerProcess
from tests.support.topologies import clustered

_DELETE_TEST_QUEUES = "for _, key in ipairs(redis.call('KEYS', 'emq:{t.*')) do redis.call('DEL', key) end"


@pytest.fixture
def queue(queue: str, request: pytest.FixtureRequest) -> Iterator[str]:
    """A unique queue name. Its keys are deleted afterwards, because every later SCAN would have to pass them."""
    yield queue
    for server in {"valkey_url", "redis7_url"}.intersection(request.fixturenames):
        with socket.socket(socket.AF_UNIX) as wire:
            wire.connect(urlsplit(request.getfixturevalue(server)).path)
            wire.sendall(packed("EVAL", _DELETE_TEST_QUEUES, 0))
            assert wire.recv(1_024) == b"$-1\r\n"


@pytest.fixture(scope="package")
def cluster_url() -> Iterator[str]:
    """A Redis 7 cluster shared by this package's tests. Use unique queue names and never flush it.

    It does not last for the whole session, because idle nodes keep using CPU time.
    """
    with clustered(Kind.REDIS7) as cluster:
        yield cluster.url


@pytest.fixture
def anywhere_url(valkey_url: str) -> str:
    """The URL that `conn` connects to."""
    return valkey_url


@pytest.fixture
async def conn(anywhere_url: str) -> AsyncIterator[emq.Connector]:
    """A connector to a shared server. Use unique queue names and never flush it."""
    async with await emq.connect(anywhere_url) as conn:
        yield conn


@pytest.fixture
def jobs(conn: emq.Connector, queue: str) -> emq.Queue:
    return emq.Queue(conn, queue)


@pytest.fixture
def lanes(conn: emq.Connector, queue: str) -> emq.Lanes:
    return emq.Lanes(conn, queue)


@pytest.fixture
def keys(queue: str) -> Keyspace:
    return Keyspace(queue)


@pytest.fixture
def make(conn: emq.Connector, queue: str) -> Maker:
    return Maker(conn, queue)


@pytest.fixture
def replica_url(own_real_server: ServerProcess) -> str:
    """A read-only replica that has emq's version key. Its primary does not exist, so it keeps its data."""
    own_real_server.command("SET", "{emq}:version", "echomq:3.0.0")
    own_real_server.command("REPLICAOF", "127.0.0.1", "1")
    return own_real_server.url
