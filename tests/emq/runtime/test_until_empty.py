"""`run_until_empty` returns when no work is left, and not before."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

import pytest

import emq
from emq.queue.flow_signals import FlowSignals
from emq.testing import run_until_empty
from emq.worker.upkeep.maintenance import Maintenance
from tests.emq.runtime.conftest import enqueued, expire_lease
from tests.support.proxy import FaultProxy


async def test_until_empty_retries_failures_and_leaves_future_jobs_scheduled(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await enqueued(jobs, 40)
    late, dead = await enqueued(jobs, 2)
    await jobs.enqueue_in(emq.mint("JOB"), b"", delay_ms=600_000)

    async def handle(job: emq.HeldJob) -> None:
        if job.id == late:
            raise emq.Later(delay_ms=600_000)
        if job.attempt < 3 or job.id == dead:
            raise RuntimeError("not yet")

    stats = await run_until_empty(conn.queue(queue), handle)

    assert (stats.completed, stats.retried, stats.delayed, stats.dead) == (40, 80 + 19, 1, 1)
    counts = await jobs.counts()
    assert (counts.pending, counts.active, counts.scheduled, counts.dead) == (0, 0, 2, 1)


async def test_until_empty_runs_a_job_whose_lease_has_expired(conn, jobs, queue, monkeypatch):
    # The periodic reaping may come too late, so it is left out.
    monkeypatch.setattr(Maintenance, "run", lambda _: asyncio.Event().wait())
    (id,) = await enqueued(jobs, 1)
    await jobs.claim(lease_ms=60_000)
    await expire_lease(conn, queue, id)

    async def handle(job):
        pass

    assert (await run_until_empty(conn.queue(queue), handle)).completed == 1


async def test_until_empty_processes_new_jobs_and_waits_for_a_full_lane(
    conn: emq.Connector, jobs: emq.Queue, lanes: emq.Lanes, queue: str
) -> None:
    group = emq.group("USR", 7)
    await lanes.limit(group, 1)
    await lanes.enqueue_many([(group, id, b"lane") for id in emq.mint_many("JOB", 3)])

    async def handle(job: emq.HeldJob) -> None:
        if job.payload == b"lane":
            await asyncio.sleep(0.01)
            await jobs.enqueue(emq.mint("JOB"), b"")

    stats = await run_until_empty(conn.queue(queue), handle)

    assert stats.completed == 6


async def test_until_empty_returns_even_if_outbox_delivery_is_refused(
    conn: emq.Connector, jobs: emq.Queue, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The parents are in a queue that the worker's user may not write to."""

    async def refused(outbox: FlowSignals, limit: int) -> int:
        raise emq.ServerRefused("NOPERM", "no permissions to access one of the keys")

    async def handle(job: emq.HeldJob) -> None: ...

    monkeypatch.setattr(FlowSignals, "deliver", refused)
    await enqueued(jobs, 1)

    stats = await asyncio.wait_for(run_until_empty(conn.queue(queue), handle), 20)

    assert stats.completed == 1


async def test_until_empty_returns_on_a_paused_queue(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await enqueued(jobs, 1)
    await conn.queue(queue).admin.pause()

    async def handle(batch: Sequence[emq.HeldJob]) -> None: ...

    assert (await run_until_empty(conn.queue(queue), batch=handle)).claimed == 0


async def test_until_empty_waits_for_an_unavailable_server(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    await enqueued(direct_jobs, 3)

    async def handle(job: emq.HeldJob) -> None: ...

    async with await emq.connect(proxy.url) as conn:
        await proxy.stop()

        running = asyncio.create_task(run_until_empty(conn.queue(queue), handle))
        await asyncio.wait([running], timeout=0.1)
        assert not running.done()
        await proxy.start()

        assert (await running).completed == 3
