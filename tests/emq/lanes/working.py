"""A process with two workers that logs when each job starts and ends.

Each line of the log is a time, 1 or -1, a group and a job id.
"""

from __future__ import annotations

import asyncio
import itertools
import os
import signal
import sys
import time
from pathlib import Path

import emq
from tests.support.forks import Program


def start(url: str, queue: str, notes: Path, *, lease_ms: int, dies_at_job: int = 0) -> Program:
    """Start the worker process. With ``dies_at_job``, it kills itself when it has started that many jobs."""
    words = [__name__, url, queue, str(notes), str(lease_ms), str(dies_at_job)]
    return Program.start("worker", words, dict(os.environ), Path.cwd(), Path(f"{notes}.log"))


async def work(url: str, queue: str, notes: Path, lease_ms: int, dies_at_job: int) -> None:
    """Run a single-job worker and a batch worker until the process is killed."""
    file = os.open(notes, os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    job_numbers = itertools.count(1)

    def note(change: int, job: emq.HeldJob) -> None:
        os.write(file, f"{time.clock_gettime(time.CLOCK_MONOTONIC)} {change} {job.group} {job.id}\n".encode())
        if change == 1 and next(job_numbers) == dies_at_job:
            os.kill(os.getpid(), signal.SIGKILL)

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

    options = emq.WorkerOptions(beat_ms=200, lease_ms=lease_ms)
    async with await emq.connect(url) as conn:
        one = emq.Worker(conn.queue(queue), each, options=options)
        two = emq.Worker(conn.queue(queue), batch=batch, options=options)
        await asyncio.gather(one.run(), two.run())


if __name__ == "__main__":
    asyncio.run(work(sys.argv[1], sys.argv[2], Path(sys.argv[3]), *map(int, sys.argv[4:])))
