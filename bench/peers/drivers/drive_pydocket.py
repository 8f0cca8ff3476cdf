"""Benchmark driver for pydocket. It enqueues with `add_many` and runs a worker with a concurrency of 100."""

from __future__ import annotations

import asyncio
import logging
import time
from datetime import timedelta

from docket import Docket, Worker
from protocol import PAYLOAD, URL, handled, serve


async def noop(payload: str) -> None:
    handled.one()


def _docket() -> Docket:
    # Each running task needs a connection, and the client's default limit is too low for 100 tasks.
    return Docket(name="bench", url=f"{URL}?max_connections=500", execution_ttl=timedelta(0))


async def _fill(docket: Docket, jobs: int) -> float:
    docket.register(noop)
    started_at = time.perf_counter()
    await docket.add_many([docket.call(noop)(PAYLOAD) for _ in range(jobs)])
    return time.perf_counter() - started_at


async def enqueue(jobs: int) -> float:
    async with _docket() as docket:
        return await _fill(docket, jobs)


async def drain(jobs: int) -> float:
    async with _docket() as docket:
        await _fill(docket, jobs)
        handled.expect(jobs)
        check_interval = timedelta(milliseconds=1)
        async with Worker(docket, concurrency=100, minimum_check_interval=check_interval) as worker:
            worker_task = asyncio.create_task(worker.run_forever())
            elapsed_s = await handled.wait_async()
            worker_task.cancel()
            await asyncio.gather(worker_task, return_exceptions=True)
        return elapsed_s


async def extend(jobs: int) -> float:
    """Time the command with which a worker renews its leases: one XCLAIM for all messages."""
    async with _docket() as docket, docket.redis() as redis:
        await _fill(docket, jobs)
        group, stream = docket.worker_group_name, docket.stream_key
        await redis.xgroup_create(stream, group, id="0", mkstream=True)
        ((_, messages),) = await redis.xreadgroup(group, "mine", {stream: ">"}, count=jobs)
        ids = [id for id, _ in messages]
        started_at = time.perf_counter()
        renewed_ids = await redis.xclaim(
            stream, group, "mine", min_idle_time=0, message_ids=ids, idle=0, justid=True
        )
        elapsed_s = time.perf_counter() - started_at
        if len(renewed_ids) != jobs:
            raise RuntimeError(f"{len(renewed_ids)} of {jobs} leases kept")
        return elapsed_s


if __name__ == "__main__":
    logging.disable(logging.WARNING)
    serve(enqueue, drain, extend)
