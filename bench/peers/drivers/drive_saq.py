"""Benchmark driver for saq. The library has no bulk enqueue, so jobs are enqueued with 100 concurrent calls."""

from __future__ import annotations

import asyncio
import logging
import time
from typing import Any

from protocol import CONCURRENCY, PAYLOAD, URL, call_concurrently, handled, serve
from saq import Job, Queue, Worker


async def noop(_: Any, *, payload: str) -> None:
    handled.one()


async def _fill(queue: Queue, jobs: int) -> list[Job]:
    enqueued_jobs: list[Job] = []

    async def enqueue_one() -> None:
        job = await queue.enqueue("noop", payload=PAYLOAD, ttl=-1)
        if job is not None:
            enqueued_jobs.append(job)

    await call_concurrently(jobs, enqueue_one)
    return enqueued_jobs


def _queue() -> Queue:
    return Queue.from_url(URL, max_concurrent_ops=CONCURRENCY)


async def enqueue(jobs: int) -> float:
    queue = _queue()
    started_at = time.perf_counter()
    await _fill(queue, jobs)
    elapsed_s = time.perf_counter() - started_at
    await queue.disconnect()
    return elapsed_s


async def drain(jobs: int) -> float:
    queue = _queue()
    # A worker's first sweep mistakes starting jobs for lost ones. Sweep now and hold the sweep lock, so that the worker
    # does not sweep during the run.
    await queue.sweep(lock=600)
    await _fill(queue, jobs)
    handled.expect(jobs)
    worker: Worker[Any] = Worker(queue, [noop], concurrency=CONCURRENCY)
    worker_task = asyncio.create_task(worker.start())
    elapsed_s = await handled.wait_async()
    worker_task.cancel()
    await asyncio.gather(worker_task, return_exceptions=True)
    await queue.disconnect()
    return elapsed_s


async def extend(jobs: int) -> float:
    """Time the heartbeats, which saq sends by updating each job."""
    queue = _queue()
    enqueued_jobs = await _fill(queue, jobs)
    started_at = time.perf_counter()
    await asyncio.gather(*(job.update() for job in enqueued_jobs))
    elapsed_s = time.perf_counter() - started_at
    await queue.disconnect()
    return elapsed_s


if __name__ == "__main__":
    logging.disable(logging.WARNING)
    serve(enqueue, drain, extend)
