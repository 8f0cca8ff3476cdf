"""Testing what uses emq: a pytest plugin with a queue server, and jobs for a handler without any.

A project switches it on with ``pytest_plugins = ["emq.testing"]`` in its topmost conftest.py; it needs
``pytest-asyncio``.
"""

from __future__ import annotations

import asyncio
import contextlib
import shutil
import tempfile
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import pytest
import redis

try:
    import pytest_asyncio
except ModuleNotFoundError as _missing:
    raise ImportError("emq.testing needs pytest-asyncio: pip install pytest-asyncio") from _missing

from .backoff import fixed
from .connection.connector import Connector, connect
from .embedded.server import EmbeddedServer
from .ids import mint
from .queue.batches import encoded
from .queue.jobs import Queue
from .results import Children
from .worker.handlers import BatchHandler, EachHandler, HeldJob, JobRecords
from .worker.lease import Lease, now
from .worker.options import MAX_ATTEMPTS, WorkerOptions, WorkerStats
from .worker.worker import Worker

LEASE_S = 3_600.0


@contextlib.contextmanager
def queue_server() -> Iterator[str]:
    """The URL of a queue server of one's own, which keeps nothing and ends with the block."""
    folder = Path(tempfile.mkdtemp(prefix="emq-"))
    server = asyncio.run(EmbeddedServer.start(folder, persist=False))
    try:
        yield server.url
    finally:
        asyncio.run(server.stop())
        shutil.rmtree(folder, ignore_errors=True)


@pytest.fixture(scope="session")
def _emq_server() -> Iterator[str]:
    with queue_server() as url:
        yield url


@pytest.fixture
def emq_server(_emq_server: str) -> str:
    """The URL of a queue server that this test has for itself, and finds empty."""
    with redis.Redis.from_url(_emq_server) as client:
        client.flushall()
    return _emq_server


@pytest_asyncio.fixture
async def emq_conn(emq_server: str) -> AsyncIterator[Connector]:
    """A connector to ``emq_server``."""
    async with await connect(emq_server) as conn:
        yield conn


async def run_until_empty(
    queue: Queue,
    handler: EachHandler | None = None,
    *,
    batch: BatchHandler | None = None,
    options: WorkerOptions | None = None,
) -> WorkerStats:
    """Have a worker run a handler until nothing is left that could be claimed now.

    A job that fails is tried again at once, so it ends done or dead; one that is given a delay stays scheduled.

    Args:
        queue, handler, batch, options: as for :class:`emq.Worker`.

    Returns:
        What the worker did: ``.completed``, ``.retried``, ``.dead`` ...
    """
    worker = Worker(queue, handler, batch=batch, options=options or WorkerOptions(backoff=fixed(0)))
    await worker.run(until_empty=True)
    return worker.stats


class LocalRecords(JobRecords):
    """What a handler keeps about its job, for its test to look at."""

    def __init__(self, kept: bytes | None, children: Children) -> None:
        self.progressed: list[str] = []
        self.lines: list[str] = []
        self.kept = kept
        self._children = children

    @property
    def queue(self) -> str:
        return "test"

    async def progress(self, lease: Lease, value: str) -> None:
        lease.check()
        self.progressed.append(value)

    async def log(self, lease: Lease, line: str) -> None:
        lease.check()
        self.lines.append(line)

    async def checkpoint(self, lease: Lease, data: str | bytes) -> None:
        lease.check()
        self.kept = encoded(data)

    async def restore(self, lease: Lease) -> bytes | None:
        return self.kept

    async def children(self, lease: Lease) -> Children:
        return self._children


def held_job(
    payload: str | bytes = b"",
    *,
    id: str = "",
    attempt: int = 1,
    max_attempts: int = MAX_ATTEMPTS,
    group: str | None = None,
    checkpoint: bytes | None = None,
    children: Children | None = None,
) -> HeldJob:
    """A job as a handler is given it, without any server; ``job.lease.lose()`` takes its lease away.

    What the handler keeps is in ``job.records``: ``.progressed``, ``.lines``, ``.kept``. ``checkpoint`` is what an
    attempt before has kept, ``children`` what the handler of a parent is told.
    """
    id = id or mint("JOB")
    lease = Lease(id, attempt, until=now() + LEASE_S, renew_at=now() + LEASE_S, on_lost=None)
    records = LocalRecords(checkpoint, children or Children({}, {}))
    return HeldJob(id, encoded(payload), attempt, attempt, group, lease, max_attempts, records)
