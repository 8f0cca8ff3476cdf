"""Reads the log in which a worker's tasks note their progress; see drivers/events.py."""

from __future__ import annotations

import asyncio
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from bench.everyday.worker import Worker
from bench.peers.driver import DriverError, last_line

_TIMEOUT_S = 120


@dataclass(frozen=True, slots=True)
class Progress:
    """What a worker has done since the end of its first batch, which leaves out its startup.

    Attributes:
        ended_at: the monotonic time at which its latest batch ended.
    """

    events: int
    seconds: float
    cpu_s: float
    ended_at: float

    @classmethod
    async def once_done(cls, events: int, worker: Worker, process: subprocess.Popen[bytes]) -> Progress:
        """Wait until a running worker has done this many events in all.

        Raises:
            DriverError: it exited, or took too long.
        """
        deadline = time.monotonic() + _TIMEOUT_S
        while True:
            batches = _read(worker.starts)
            if sum(count for count, _, _ in batches) >= events:
                break
            if process.poll() is not None:
                raise DriverError(f"the worker exited: {last_line(worker.log)}")
            if time.monotonic() > deadline:
                raise DriverError(f"the worker did not finish {events:,} events in {_TIMEOUT_S} s")
            await asyncio.sleep(0.05)
        (_, first_at, first_cpu_s), (_, last_at, last_cpu_s) = batches[0], batches[-1]
        timed_events = round(sum(count for count, _, _ in batches[1:]))
        return cls(timed_events, last_at - first_at, last_cpu_s - first_cpu_s, last_at)


def _read(log: Path) -> list[tuple[float, ...]]:
    *complete_lines, _ = log.read_text().split("\n")
    return [tuple(map(float, line.split())) for line in complete_lines]
