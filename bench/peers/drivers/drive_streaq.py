"""Benchmark driver for streaq. It enqueues with `enqueue_many` and runs a worker with a concurrency of 100."""

from __future__ import annotations

import asyncio
import logging
import time

from protocol import PAYLOAD, URL, handled, serve
from streaq import Worker

BATCH_SIZE = 1_000


def _worker() -> Worker:
    worker = Worker(redis_url=URL, concurrency=100, prefetch=1_000, handle_signals=False)

    @worker.task(ttl=0, name="noop")
    async def noop(payload: str) -> None:
        handled.one()

    return worker


async def _fill(worker: Worker, jobs: int) -> float:
    (noop,) = worker.registry.values()
    started_at = time.perf_counter()
    for _ in range(0, jobs, BATCH_SIZE):
        await worker.enqueue_many([noop.enqueue(PAYLOAD) for _ in range(min(BATCH_SIZE, jobs))])
    return time.perf_counter() - started_at


async def enqueue(jobs: int) -> float:
    async with (worker := _worker()):
        return await _fill(worker, jobs)


async def drain(jobs: int) -> float:
    async with (worker := _worker()):
        await _fill(worker, jobs)
    handled.expect(jobs)
    worker_task = asyncio.create_task(_worker().run_async())
    elapsed_s = await handled.wait_async()
    worker_task.cancel()
    await asyncio.gather(worker_task, return_exceptions=True)
    return elapsed_s


if __name__ == "__main__":
    logging.disable(logging.WARNING)
    serve(enqueue, drain)
