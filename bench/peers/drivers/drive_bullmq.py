"""Benchmark driver for BullMQ for Python. It enqueues with `addBulk` and runs a worker with a concurrency of 100."""

from __future__ import annotations

import time
from typing import Any

from bullmq import Queue, Worker
from protocol import PAYLOAD, URL, handled, serve

BATCH_SIZE = 1_000
JOB_OPTIONS = {"removeOnComplete": True}


async def noop(*_: Any) -> None:
    handled.one()


async def _fill(jobs: int) -> float:
    queue = Queue("bench", {"connection": URL})
    started_at = time.perf_counter()
    for _ in range(0, jobs, BATCH_SIZE):
        await queue.addBulk(
            [{"name": "noop", "data": PAYLOAD, "opts": JOB_OPTIONS} for _ in range(min(BATCH_SIZE, jobs))]
        )
    elapsed_s = time.perf_counter() - started_at
    await queue.close()
    return elapsed_s


async def enqueue(jobs: int) -> float:
    return await _fill(jobs)


async def drain(jobs: int) -> float:
    await _fill(jobs)
    handled.expect(jobs)
    worker = Worker("bench", noop, {"connection": URL, "concurrency": 100})
    elapsed_s = await handled.wait_async()
    await worker.close(force=True)
    return elapsed_s


async def extend(jobs: int) -> float:
    await _fill(jobs)
    worker = Worker("bench", noop, {"connection": URL, "autorun": False})
    active_jobs = [await worker.getNextJob("mine") for _ in range(jobs)]
    ids = [job.id for job in active_jobs if job is not None]
    started_at = time.perf_counter()
    lost_leases = await worker.backend.extendLocks(ids, ["mine"] * jobs, 30_000)
    elapsed_s = time.perf_counter() - started_at
    await worker.close(force=True)
    if lost_leases or len(ids) != jobs:
        raise RuntimeError(f"{len(ids)} locks held, {len(lost_leases)} lost")
    return elapsed_s


if __name__ == "__main__":
    serve(enqueue, drain, extend)
