"""Benchmark driver for huey. It has no bulk enqueue, so tasks are enqueued one by one. Results are not stored."""

from __future__ import annotations

import logging
import time

from huey import RedisHuey
from huey.consumer import Consumer
from protocol import PAYLOAD, URL, handled, serve

THREADS = 4

huey = RedisHuey(url=URL, results=False)


@huey.task()
def noop(payload: str) -> None:
    handled.one()


def enqueue(jobs: int) -> float:
    started_at = time.perf_counter()
    for _ in range(jobs):
        noop(PAYLOAD)
    return time.perf_counter() - started_at


def drain(jobs: int) -> float:
    enqueue(jobs)
    handled.expect(jobs)
    consumer = Consumer(huey, workers=THREADS, periodic=False)
    consumer.start()
    elapsed_s = handled.wait()
    consumer.stop(graceful=True)
    return elapsed_s


if __name__ == "__main__":
    logging.disable(logging.WARNING)
    serve(enqueue, drain)
