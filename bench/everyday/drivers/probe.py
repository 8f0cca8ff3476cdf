"""The body of every contender's tasks. It counts the jobs, and logs the start time of a few of them."""

from __future__ import annotations

import itertools
import os
import time
from collections.abc import Callable

STARTS = os.environ["BENCH_STARTS"]
"""The file of start times: the backlog's first timed job, its last job, and every job after that."""

BUSY_S = 0.01
"""How long a busy task waits before it enqueues a follow-up, which no worker runs."""

_BACKLOG = int(os.environ.get("BENCH_BACKLOG", 0))
_FIRST_TIMED = int(os.environ.get("BENCH_FIRST_TIMED", 1))
_numbers = itertools.count(1)  # atomic, also in a free-threaded build


def count_job() -> None:
    if (number := next(_numbers)) == _FIRST_TIMED or number >= _BACKLOG:
        started_at = time.monotonic()
        with open(STARTS, "a") as starts:
            starts.write(f"{started_at}\n")


def be_busy(enqueue_follow_up: Callable[[str], object], payload: str) -> None:
    count_job()
    time.sleep(BUSY_S)
    enqueue_follow_up(payload)
