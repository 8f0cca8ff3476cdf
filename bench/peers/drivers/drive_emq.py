"""Benchmark driver for emq. It uses the public API with default options."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Sequence
from typing import Any, Literal

from protocol import PAYLOAD, URL, handled, serve

import emq

BATCH_SIZE = 1_000
CHILDREN = 10
FLOWS_PER_CALL = 100
RAW_PAYLOAD = PAYLOAD.encode()

Fill = Callable[[emq.Queue, int], Awaitable[None]]

app = emq.App(URL)


@app.task(queue="bench")
async def noop(payload: str) -> None:
    handled.one()


async def handle_job(job: emq.HeldJob) -> None:
    handled.one()


async def handle_batch(jobs: Sequence[emq.HeldJob]) -> None:
    for _ in jobs:
        handled.one()


async def _fill_raw(queue: emq.Queue, jobs: int) -> None:
    for offset in range(0, jobs, BATCH_SIZE):
        await queue.enqueue_many(
            [(id, RAW_PAYLOAD) for id in emq.mint_many("JOB", min(BATCH_SIZE, jobs - offset))]
        )


async def _fill_tasks(queue: emq.Queue, jobs: int) -> None:
    def fill() -> None:
        for offset in range(0, jobs, BATCH_SIZE):
            app.enqueue_many([noop.prepare(PAYLOAD) for _ in range(min(BATCH_SIZE, jobs - offset))])

    await asyncio.to_thread(fill)


async def _fill_flows(queue: emq.Queue, jobs: int) -> None:
    def flow() -> emq.Flow:
        parent, *children = [(id, RAW_PAYLOAD) for id in emq.mint_many("JOB", CHILDREN + 1)]
        return emq.Flow(parent, children)

    count = jobs // (CHILDREN + 1)
    for offset in range(0, count, FLOWS_PER_CALL):
        await queue.flows.enqueue_many([flow() for _ in range(min(FLOWS_PER_CALL, count - offset))])


async def _enqueue(fill: Fill, jobs: int) -> float:
    async with emq.connect(URL) as conn:
        queue = conn.queue("bench")
        started_at = time.perf_counter()
        await fill(queue, jobs)
        return time.perf_counter() - started_at


async def _drain(fill: Fill, jobs: int, **handler: Any) -> float:
    async with emq.connect(URL) as conn:
        queue = conn.queue("bench")
        await fill(queue, jobs)
        handled.expect(jobs)
        worker = emq.Worker(queue, **handler)
        worker_task = asyncio.create_task(worker.run())
        elapsed_s = await handled.wait_async()
        worker.stop()
        await worker_task
        if worker.stats.completed != jobs:
            raise RuntimeError(f"{worker.stats.completed} of {jobs} jobs completed")
        return elapsed_s


async def _extend(jobs: int, wire: Literal[4, 6], prior_extensions: int = 0) -> float:
    async with emq.connect(URL, wire=wire) as conn:
        queue = conn.queue("bench")
        await _fill_raw(queue, jobs)
        leases = [(claim.id, claim.token) for claim in await queue.claim_batch(jobs)]
        for _ in range(prior_extensions):
            await queue.extend_locks(leases, 30_000)
        started_at = time.perf_counter()
        lost_leases = await queue.extend_locks(leases, 30_000)
        elapsed_s = time.perf_counter() - started_at
        if lost_leases or len(leases) != jobs:
            raise RuntimeError(f"{len(leases)} leases held, {len(lost_leases)} lost")
        return elapsed_s


async def enqueue(jobs: int) -> float:
    return await _enqueue(_fill_raw, jobs)


async def enqueue_tasks(jobs: int) -> float:
    return await _enqueue(_fill_tasks, jobs)


async def drain(jobs: int) -> float:
    return await _drain(_fill_raw, jobs, handler=handle_job)


async def drain_tasks(jobs: int) -> float:
    return await _drain(_fill_tasks, jobs, handler=emq.tasks(app))


async def drain_batches(jobs: int) -> float:
    return await _drain(_fill_raw, jobs, batch=handle_batch)


async def flows(jobs: int) -> float:
    return await _enqueue(_fill_flows, jobs)


async def drain_flows(jobs: int) -> float:
    return await _drain(_fill_flows, jobs - jobs % (CHILDREN + 1), handler=handle_job)


async def extend(jobs: int) -> float:
    return await _extend(jobs, wire=4)


async def extend_native(jobs: int) -> float:
    return await _extend(jobs, wire=6)


async def extend_native_again(jobs: int) -> float:
    return await _extend(jobs, wire=6, prior_extensions=1)


if __name__ == "__main__":
    serve(
        *(enqueue, enqueue_tasks, flows),
        *(drain, drain_tasks, drain_batches, drain_flows),
        *(extend, extend_native, extend_native_again),
    )
