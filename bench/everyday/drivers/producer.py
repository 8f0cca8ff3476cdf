"""The driver that enqueues a contender's jobs. `BENCH_APP` names the module that defines its `enqueue`."""

from __future__ import annotations

import importlib
import os
import random
import statistics
import time
from pathlib import Path

from probe import STARTS
from protocol import PAYLOAD, serve_blocking

PICKUP_TIMEOUT_S = 10

app = importlib.import_module(os.environ["BENCH_APP"])


def enqueue(jobs: int) -> float:
    call, started_at = app.enqueue, time.perf_counter()
    for _ in range(jobs):
        call(PAYLOAD)
    return time.perf_counter() - started_at


def fill(jobs: int) -> float:
    """Enqueue the backlog of a run. An app that keeps its jobs outside the queue server deletes the old ones first."""
    if hasattr(app, "delete_jobs"):
        app.delete_jobs()
    return enqueue(jobs)


def fill_busy(jobs: int) -> float:
    started_at = time.perf_counter()
    for _ in range(jobs):
        app.enqueue_busy(PAYLOAD)
    return time.perf_counter() - started_at


def pickup(jobs: int) -> float:
    """Return the median time from calling `enqueue` until an idle worker starts the task."""
    starts, latencies = Path(STARTS), []
    for _ in range(jobs):
        starts.write_text("")
        called_at = time.monotonic()
        app.enqueue(PAYLOAD)
        # The random pause leaves the CPU to the worker, and avoids falling into step with one that polls.
        time.sleep(random.uniform(0.02, 0.08))
        while not (started_at := starts.read_text()):
            if time.monotonic() - called_at > PICKUP_TIMEOUT_S:
                raise TimeoutError(f"the idle worker did not start a job in {PICKUP_TIMEOUT_S} s")
            time.sleep(random.uniform(0.02, 0.08))
        latencies.append(float(started_at) - called_at)
    return statistics.median(latencies)


if __name__ == "__main__":
    serve_blocking(enqueue, fill, fill_busy, pickup)
