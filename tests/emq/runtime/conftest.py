"""Fixtures and helpers for the runtime tests."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import AsyncIterator, Iterator

import pytest

import emq
from emq.keys import Keyspace
from tests.emq.core.makers import load_scripts
from tests.support.proxy import FaultProxy
from tests.support.steps import age_calls
from tests.support.waiting import until

TIMEOUT_MS = 600_000


@pytest.fixture
async def proxy(valkey_url: str) -> AsyncIterator[FaultProxy]:
    """A proxy in front of the shared Valkey."""
    async with FaultProxy(valkey_url) as proxy:
        yield proxy


@pytest.fixture
async def direct_jobs(valkey_url: str, queue: str) -> AsyncIterator[emq.Queue]:
    """The test's queue, reached directly instead of through the proxy, with all scripts loaded."""
    await load_scripts(valkey_url)
    async with await emq.connect(valkey_url) as conn:
        yield emq.Queue(conn, queue)


@pytest.fixture
def app(valkey_url: str) -> Iterator[emq.App]:
    """An app without tasks on the shared Valkey. Give its tasks the test's queue."""
    app = emq.App(valkey_url)
    yield app
    app._producer.close()


@pytest.fixture
def always_prefetch(monkeypatch: pytest.MonkeyPatch) -> None:
    """Prefetch however long handlers take. Otherwise one call that a busy machine delays ends the prefetching."""
    for name in ("PREFETCH_WINDOW_S", "MAX_WINDOW_S"):
        monkeypatch.setattr(f"emq.worker.claiming.prefetch.{name}", 600)


async def time_out_in_thread(worker: emq.Worker, end: threading.Event) -> None:
    """Wait for ``end`` in a thread. Once that runs, time out the calls whose timeout is `TIMEOUT_MS`."""

    def wait() -> None:
        loop.call_soon_threadsafe(age_calls, worker, TIMEOUT_MS / 1_000)
        end.wait(90)

    loop = asyncio.get_running_loop()
    await asyncio.to_thread(wait)


async def until_idle(worker: emq.Worker) -> None:
    """Wait until the worker has found nothing to claim and is waiting for a wake token."""
    await until(lambda: worker._upkeep.waiting.pop is not None)


async def until_saturated(worker: emq.Worker) -> None:
    """Wait until the worker has no capacity, and no claim or settlement in flight that could change that."""
    await until(
        lambda: (
            not worker._dispatcher.capacity and worker._claimer.request is None and not len(worker._completer)
        )
    )


async def enqueued(jobs: emq.Queue, count: int) -> list[str]:
    """Enqueue ``count`` jobs and return their ids in order."""
    ids = [emq.mint("JOB") for _ in range(count)]
    assert set(await jobs.enqueue_many([(id, b"payload of " + id.encode()) for id in ids])) == {emq.ENQUEUED}
    return ids


async def expire_lease(conn: emq.Connector, queue: str, id: str) -> None:
    """Expire an active job's lease."""
    await conn.command("ZADD", Keyspace(queue).active, "XX", 1000, id)


async def steal(conn: emq.Connector, queue: str, id: str) -> emq.Claim:
    """Give an active job a new token, as if its lease had expired and another worker had claimed it."""
    row = Keyspace(queue).job(id)
    token = await conn.command("HINCRBY", row, "attempts", 1)
    return emq.Claim(id, await conn.command("HGET", row, "payload"), token)
