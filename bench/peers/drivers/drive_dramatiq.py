"""Benchmark driver for dramatiq.

The library has no bulk enqueue, so messages are enqueued one by one. Only the retry middleware is enabled.
"""

from __future__ import annotations

import logging
import time

import dramatiq
from dramatiq.brokers.redis import RedisBroker
from dramatiq.middleware import Retries
from protocol import PAYLOAD, URL, handled, serve

broker = RedisBroker(url=URL, middleware=[Retries()])
dramatiq.set_broker(broker)


@dramatiq.actor
def noop(payload: str) -> None:
    handled.one()


def enqueue(jobs: int) -> float:
    started_at = time.perf_counter()
    for _ in range(jobs):
        noop.send(PAYLOAD)
    return time.perf_counter() - started_at


def drain(jobs: int) -> float:
    enqueue(jobs)
    handled.expect(jobs)
    worker = dramatiq.Worker(broker, worker_threads=8)
    worker.start()
    elapsed_s = handled.wait()
    worker.stop()
    return elapsed_s


if __name__ == "__main__":
    logging.disable(logging.WARNING)
    serve(enqueue, drain)
