"""Benchmark driver for taskiq, using Redis streams with acknowledgements.

The library has no bulk enqueue, so 100 `kiq` calls run concurrently.
"""

from __future__ import annotations

import asyncio
import itertools
import logging
import time

from protocol import CONCURRENCY, PAYLOAD, URL, call_concurrently, handled, serve
from taskiq.receiver import Receiver
from taskiq_redis import RedisStreamBroker

_queue_numbers = itertools.count()


def _broker() -> RedisStreamBroker:
    # Each run gets its own queue, because a stopped receiver may still read a few messages.
    name = f"bench.{next(_queue_numbers)}"
    broker = RedisStreamBroker(URL, queue_name=name, xread_count=CONCURRENCY, xread_block=50)

    @broker.task(task_name="noop")
    async def noop(payload: str) -> None:
        handled.one()

    return broker


async def _fill(broker: RedisStreamBroker, jobs: int) -> float:
    noop = broker.find_task("noop")

    started_at = time.perf_counter()
    await call_concurrently(jobs, lambda: noop.kiq(PAYLOAD))
    return time.perf_counter() - started_at


async def enqueue(jobs: int) -> float:
    broker = _broker()
    await broker.startup()
    elapsed_s = await _fill(broker, jobs)
    await broker.shutdown()
    return elapsed_s


async def drain(jobs: int) -> float:
    broker = _broker()
    await broker.startup()
    await _fill(broker, jobs)
    handled.expect(jobs)
    receiver = Receiver(broker, validate_params=False, max_async_tasks=CONCURRENCY, max_prefetch=CONCURRENCY)
    stop = asyncio.Event()
    worker_task = asyncio.create_task(receiver.listen(stop))
    elapsed_s = await handled.wait_async()
    stop.set()
    # A stopped or cancelled receiver still waits for its outstanding read, so send messages to unblock it.
    await _fill(broker, CONCURRENCY)
    await worker_task
    await broker.shutdown()
    return elapsed_s


if __name__ == "__main__":
    logging.disable(logging.WARNING)
    serve(enqueue, drain)
