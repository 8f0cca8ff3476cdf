"""Benchmark driver for BlitzQ in its reliable mode. It uses `enqueue_many` and runs hundreds of tasks concurrently."""

from __future__ import annotations

import asyncio
import logging
import time
from typing import Any

from blitzq import Queue, Task, Worker
from protocol import PAYLOAD, URL, handled, serve

BATCH_SIZE = 1_000


async def noop(payload: str) -> None:
    handled.one()


def _queue() -> tuple[Queue, Task[Any, Any]]:
    queue = Queue("bench", URL, store_results=False)
    return queue, queue.task(noop)


async def _fill(task: Task[Any, Any], jobs: int) -> float:
    started_at = time.perf_counter()
    for _ in range(0, jobs, BATCH_SIZE):
        await task.enqueue_many((PAYLOAD,) for _ in range(min(BATCH_SIZE, jobs)))
    return time.perf_counter() - started_at


async def enqueue(jobs: int) -> float:
    queue, task = _queue()
    async with queue:
        return await _fill(task, jobs)


async def drain(jobs: int) -> float:
    queue, task = _queue()
    async with queue:
        await _fill(task, jobs)
        handled.expect(jobs)
        worker = Worker(queue, concurrency=500, batch_size=500, block_timeout=0.1)
        worker_task = asyncio.create_task(worker.run())
        elapsed_s = await handled.wait_async()
        worker.stop()
        await worker_task
        return elapsed_s


async def extend(jobs: int) -> float:
    queue, task = _queue()
    async with queue:
        await _fill(task, jobs)
        await queue.broker.prepare_consumer([queue.name], "mine")
        messages = await queue.broker.fetch(queue.name, jobs, 0, "mine")
        started_at = time.perf_counter()
        lost_leases = await queue.broker.heartbeat(queue.name, messages, "mine")
        elapsed_s = time.perf_counter() - started_at
        if lost_leases or len(messages) != jobs:
            raise RuntimeError(f"{len(messages)} leases held, {len(lost_leases)} lost")
        return elapsed_s


if __name__ == "__main__":
    logging.disable(logging.WARNING)
    serve(enqueue, drain, extend)
