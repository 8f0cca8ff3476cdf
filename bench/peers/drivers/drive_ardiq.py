"""Benchmark driver for ArdiQ. It uses `enqueue_many` (written in Rust) and runs hundreds of tasks concurrently."""

from __future__ import annotations

import asyncio
import time

from ardiq import Ardiq
from protocol import PAYLOAD, URL, handled, serve

BATCH_SIZE = 1_000


def _app() -> Ardiq:
    app = Ardiq(URL, concurrency=500, prefetch=1_000, result_ttl_ms=1)

    @app.task(name="noop")
    async def noop(payload: str) -> None:
        handled.one()

    return app


async def _fill(app: Ardiq, jobs: int) -> float:
    noop = app.ref("noop")
    started_at = time.perf_counter()
    for _ in range(0, jobs, BATCH_SIZE):
        await app.enqueue_many([noop.prepare(PAYLOAD) for _ in range(min(BATCH_SIZE, jobs))])
    return time.perf_counter() - started_at


async def enqueue(jobs: int) -> float:
    return await _fill(_app(), jobs)


async def drain(jobs: int) -> float:
    app = _app()
    await _fill(app, jobs)
    handled.expect(jobs)
    worker_task = asyncio.create_task(app.run())
    elapsed_s = await handled.wait_async()
    app.stop()
    await asyncio.gather(worker_task, return_exceptions=True)
    return elapsed_s


if __name__ == "__main__":
    serve(enqueue, drain)
