"""Benchmark driver for arq. The library has no bulk enqueue, so jobs are enqueued with 100 concurrent calls."""

from __future__ import annotations

import asyncio
import logging
import time
from typing import Any

from arq import create_pool
from arq.connections import ArqRedis, RedisSettings
from arq.worker import Worker
from protocol import PAYLOAD, URL, call_concurrently, handled, serve


async def noop(_: dict[str, Any], payload: str) -> None:
    handled.one()


async def _fill(pool: ArqRedis, jobs: int) -> None:
    await call_concurrently(jobs, lambda: pool.enqueue_job("noop", PAYLOAD))


async def _pool() -> ArqRedis:
    return await create_pool(RedisSettings.from_dsn(URL))


async def enqueue(jobs: int) -> float:
    pool = await _pool()
    started_at = time.perf_counter()
    await _fill(pool, jobs)
    elapsed_s = time.perf_counter() - started_at
    await pool.aclose()
    return elapsed_s


async def drain(jobs: int) -> float:
    pool = await _pool()
    await _fill(pool, jobs)
    handled.expect(jobs)
    worker = Worker(
        [noop],
        redis_pool=pool,
        handle_signals=False,
        max_jobs=100,
        queue_read_limit=1_000,
        poll_delay=0.001,
        keep_result=0,
        log_results=False,
    )
    worker_task = asyncio.create_task(worker.async_run())
    elapsed_s = await handled.wait_async()
    # Wait for the tasks that are still recording their results. Closing the worker would cancel them, and that
    # cancellation would end this process.
    await asyncio.gather(*worker.tasks.values(), return_exceptions=True)
    worker_task.cancel()
    await asyncio.gather(worker_task, return_exceptions=True)
    await worker.close()
    return elapsed_s


if __name__ == "__main__":
    logging.disable(logging.WARNING)
    serve(enqueue, drain)
