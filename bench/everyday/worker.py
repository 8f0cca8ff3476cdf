"""Runs a contender's command-line worker, and times it on a backlog."""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import subprocess
import time
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass
from pathlib import Path

from bench.baseline.usage import process_tree
from bench.peers.driver import DriverError, environment, last_line
from bench.peers.installing import Program

DRIVERS = Path(__file__).with_name("drivers")

_DRAIN_TIMEOUT_S = 60


@dataclass(frozen=True, slots=True)
class Worker:
    """A worker's command, which starts a new process for each backlog.

    Attributes:
        starts: the file in which its tasks log their start times.
        log: the file that receives its output.
    """

    program: Program
    starts: Path
    log: Path

    @contextlib.asynccontextmanager
    async def draining(self, backlog: int, *, warm_up: int = 0) -> AsyncIterator[tuple[float, int]]:
        """Run the worker, and yield its jobs per second and its pid once it has started the backlog's last job.

        Args:
            warm_up: how many jobs start before the timing does.
        """
        with self.running(BENCH_BACKLOG=str(backlog), BENCH_FIRST_TIMED=str(warm_up + 1)) as process:
            deadline = time.monotonic() + _DRAIN_TIMEOUT_S
            while len(starts := self.starts.read_text().split()) < 2:
                if process.poll() is not None:
                    raise DriverError(f"the worker exited: {last_line(self.log)}")
                if time.monotonic() > deadline:
                    raise DriverError(f"the worker did not run {backlog} jobs in {_DRAIN_TIMEOUT_S} s")
                await asyncio.sleep(0.05)
            if len(starts) > 2:
                raise DriverError("the worker ran more jobs than were enqueued")
            yield (backlog - warm_up - 1) / abs(float(starts[1]) - float(starts[0])), process.pid

    @contextlib.contextmanager
    def running(self, **variables: str) -> Iterator[subprocess.Popen[bytes]]:
        """Empty the file of start times, and run the worker during the block, with further environment variables."""
        self.starts.write_text("")
        env = environment(self.program) | variables
        with (
            self.log.open("wb") as log,
            subprocess.Popen(
                self.program.words, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=env, cwd=DRIVERS
            ) as process,
        ):
            try:
                yield process
            finally:
                for pid in process_tree(process.pid) if process.returncode is None else ():
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(pid, signal.SIGKILL)
