"""Benchmark driver for rq. It enqueues with `enqueue_many` and uses rq's non-forking worker."""

from __future__ import annotations

import logging
import time

from protocol import PAYLOAD, URL, handled, serve
from redis import Redis
from rq import Queue, SimpleWorker

BATCH_SIZE = 1_000
# The worker imports the handler by name. The handler is in `protocol`, because importing this script a second time
# would create a separate job counter.
NOOP = "protocol.handled.one"


def _fill(jobs: int) -> float:
    queue = Queue(connection=Redis.from_url(URL))
    started_at = time.perf_counter()
    for _ in range(0, jobs, BATCH_SIZE):
        batch = [Queue.prepare_data(NOOP, (PAYLOAD,), result_ttl=0) for _ in range(min(BATCH_SIZE, jobs))]
        queue.enqueue_many(batch)
    return time.perf_counter() - started_at


def enqueue(jobs: int) -> float:
    return _fill(jobs)


def drain(jobs: int) -> float:
    _fill(jobs)
    handled.expect(jobs)
    connection = Redis.from_url(URL)
    SimpleWorker([Queue(connection=connection)], connection=connection).work(burst=True)
    return handled.wait()


if __name__ == "__main__":
    logging.disable(logging.WARNING)
    serve(enqueue, drain)
