"""The body of every contender's task. It counts the jobs, and logs the start time of a few of them."""

from __future__ import annotations

import itertools
import os
import time

STARTS = os.environ["BENCH_STARTS"]
"""The file of start times: the backlog's first job, its last job, and every job after that."""

_BACKLOG = int(os.environ.get("BENCH_BACKLOG", 0))
_numbers = itertools.count(1)  # atomic, also in a free-threaded build


def count_job() -> None:
    if not 1 < next(_numbers) < _BACKLOG:
        started_at = time.monotonic()
        with open(STARTS, "a") as starts:
            starts.write(f"{started_at}\n")
