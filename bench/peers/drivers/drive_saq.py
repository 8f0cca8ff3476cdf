"""Benchmark driver for saq. The library has no bulk enqueue, so jobs are enqueued with 100 concurrent calls."""

from __future__ import annotations

import asyncio
import logging
import time
from typing import Any

from protocol import CONCURRENCY, PAYLOAD, URL, handled, many, serve
from saq import Job, Queue, Worker


async def noop(_: Any, *, payload: str) -> None:
    handled.one()


async def _fill(queue: Queue, jobs: int) -> list[Job]:
    enqueued: list[Job] = []

    async def enqueue_one() -> None:
        job = await queue.enqueue("noop", payload=PAYLOAD, ttl=-1)
        if job is not None:
            enqueued.append(job)

    await many(jobs, enqueue_one)
    return enqueued


def _queue() -> Queue:
    return Queue.from_url(URL, max_concurrent_ops=CONCURRENCY)


async def enqueue(jobs: int) -> float:
    queue = _queue()
    began = time.perf_counter()
    await _fill(queue, jobs)
    took = time.perf_counter() - began
    await queue.disconnect()
    return took


async def drain(jobs: int) -> float:
    queue = _queue()
    # A worker's first sweep mistakes starting jobs for lost ones. Sweep now and hold the sweep lock, so that the worker
    # does not sweep during the run.
    await queue.sweep(lock=600)
    await _fill(queue, jobs)
    handled.expect(jobs)
    worker: Worker[Any] = Worker(queue, [noop], concurrency=CONCURRENCY)
    running = asyncio.create_task(worker.start())
    took = await handled.wait_async()
    running.cancel()
    await asyncio.gather(running, return_exceptions=True)
    await queue.disconnect()
    return took


async def extend(jobs: int) -> float:
    """Time the heartbeats, which saq sends by updating each job."""
    queue = _queue()
    held = await _fill(queue, jobs)
    began = time.perf_counter()
    await asyncio.gather(*(job.update() for job in held))
    took = time.perf_counter() - began
    await queue.disconnect()
    return took


if __name__ == "__main__":
    logging.disable(logging.WARNING)
    serve(enqueue, drain, extend)
