"""A process with two workers that logs when each job starts and ends.

Run it as a module with a URL, a queue and a log file. Each line is a time, 1 or -1, a group and a job id.
"""

from __future__ import annotations

import asyncio
import os
import subprocess
import sys
import time
from pathlib import Path

import emq


def start(url: str, queue: str, notes: Path) -> subprocess.Popen[bytes]:
    """Start the worker process."""
    return subprocess.Popen([sys.executable, "-m", "tests.emq.lanes.working", url, queue, str(notes)])


async def work(url: str, queue: str, notes: Path) -> None:
    """Run a single-job worker and a batch worker until the process is killed."""
    file = os.open(notes, os.O_WRONLY | os.O_CREAT | os.O_APPEND)

    def note(change: int, job: emq.HeldJob) -> None:
        os.write(file, f"{time.clock_gettime(time.CLOCK_MONOTONIC)} {change} {job.group} {job.id}\n".encode())

    async def each(job: emq.HeldJob) -> None:
        note(1, job)
        await asyncio.sleep(0.002)
        note(-1, job)

    async def batch(jobs: object) -> None:
        given: list[emq.HeldJob] = list(jobs)  # type: ignore[call-overload]
        for job in given:
            note(1, job)
        await asyncio.sleep(0.004)
        for job in given:
            note(-1, job)

    options = emq.WorkerOptions(beat_ms=200, lease_ms=8_000)
    async with await emq.connect(url) as conn:
        one = emq.Worker(conn.queue(queue), each, options=options)
        two = emq.Worker(conn.queue(queue), batch=batch, options=options)
        await asyncio.gather(one.run(), two.run())


if __name__ == "__main__":
    asyncio.run(work(sys.argv[1], sys.argv[2], Path(sys.argv[3])))
