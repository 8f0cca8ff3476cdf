"""Ends a worker process without interrupting its jobs, at ``--max-jobs`` or ``--max-memory``, or when it is stuck."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import math
import threading
import time
from collections.abc import Awaitable, Callable
from typing import Any

from ...app.job import HeldJob
from ...worker.memory_limit import MemoryLimit
from ...worker.options import Middleware
from ...worker.slots import current_call, on_loop
from .config import Config
from .group import WorkerGroup

POLL_INTERVAL_S = 0.1

MEMORY_INTERVAL_S = 0.001
"""The shortest time between two readings of the process's memory, because a reading costs as much as a short job.
A process can fill only a few MiB in this time, however many jobs it runs.
"""

log: logging.Logger = logging.getLogger("emq.worker")


class Retirement:
    """Stops a process's workers from claiming, so that the process exits once its running jobs have finished.

    Args:
        report: sends a message to the supervisor.
        stop: starts an ordinary shutdown, with the grace period.

    Attributes:
        middleware: enforces the limits. It is empty if there are none.
    """

    def __init__(
        self, config: Config, group: WorkerGroup, report: Callable[..., object], stop: Callable[[], object]
    ) -> None:
        self._config = config
        self._group = group
        self._report = report
        self._stop = stop
        self._started_jobs = 0
        self._lock = threading.Lock()
        self._is_stuck = False
        self._has_begun = asyncio.Event()
        self._loop = asyncio.get_running_loop()
        self._memory_limit = MemoryLimit(config.max_memory_mib) if config.max_memory_mib else None
        self._read_memory_at = 0.0
        self._is_too_large = False
        self.middleware: list[Middleware] = []
        if config.max_memory_mib:
            self.middleware.append(self._watch_memory)
        if config.max_jobs:
            self.middleware.append(self._count_jobs)

    @property
    def has_begun(self) -> bool:
        """Whether the process is retiring."""
        return self._has_begun.is_set()

    async def _count_jobs(self, given: Any, call_next: Callable[[Any], Awaitable[Any]]) -> Any:
        """A middleware that retires the process when its last allowed job starts. It may run in a job's thread."""
        call = current_call()
        if call is None or call.part:  # the jobs of a part were counted with their batch
            return await call_next(given)
        count = 1 if isinstance(given, HeldJob) else len(given)
        with self._lock:
            earlier = self._started_jobs
            self._started_jobs = started = earlier + count
        if earlier >= (max_jobs := self._config.max_jobs or 0):
            call.decline()  # a thread has taken it before the workers could stop
            return None
        if started >= max_jobs:
            await on_loop()
            self._retire_after(started)
        return await call_next(given)

    def _retire_after(self, started_jobs: int) -> None:
        if not self.has_begun:
            log.info(
                "this process has started %d jobs, and is replaced once they have finished",
                started_jobs,
                extra={"event_key": "emq.work.max_jobs"},
            )
            self._begin()

    async def _watch_memory(self, given: Any, call_next: Callable[[Any], Awaitable[Any]]) -> Any:
        """A middleware that retires the process if it is too large when a job ends. It may run in a job's thread.

        Nothing is measured before the first job, so a limit below the process's initial size still lets jobs run.
        """
        call = current_call()
        if self._is_too_large and call is not None and not call.part:  # a batch that has begun must finish
            call.decline()  # a thread has taken it before the workers could stop
            return None
        try:
            return await call_next(given)
        finally:
            self._check_memory()

    def _check_memory(self) -> None:
        if (
            self._memory_limit is None
            or self._is_too_large
            or (now := time.monotonic()) < self._read_memory_at
        ):
            return
        self._read_memory_at = now + MEMORY_INTERVAL_S
        if size_mib := self._memory_limit.exceeding_mib():
            self._is_too_large = True
            with contextlib.suppress(RuntimeError):  # an abandoned job's thread can outlive the event loop
                self._loop.call_soon_threadsafe(self._retire_at_size, size_mib)

    def _retire_at_size(self, size_mib: int) -> None:
        if not self._group.is_stopping:
            log.info(
                "this process uses %d MiB, which is above --max-memory, and exits once its jobs have finished",
                size_mib,
                extra={"event_key": "emq.work.max_memory"},
            )
            self._begin()

    def on_stuck(self) -> None:
        """Retire a process that has a stuck handler."""
        self._is_stuck = True
        self._begin()
        if (wait_s := self._config.stuck_wait_s) is not None:
            asyncio.get_running_loop().call_later(wait_s, self._stop)

    async def run(self, close_ports: Callable[[], Awaitable[object]]) -> None:
        """See a retirement through, once it has begun. Cancel this when the workers have ended.

        If the running jobs outlast the grace period, ask for the replacement early. Otherwise a long job would keep the
        queue waiting, and a job that waits for another job would never finish.
        """
        await self._has_begun.wait()
        hand_over_at = time.monotonic() + self._config.grace_ms / 1_000 if self._config.overlap else math.inf
        while not self._is_stuck or self._group.has_running_jobs:
            await asyncio.sleep(POLL_INTERVAL_S)
            if time.monotonic() >= hand_over_at:
                hand_over_at = math.inf
                await asyncio.shield(close_ports())
                self._report(handed_over=True)
        # A stuck job keeps its lane until now, when its handler is about to end with the process.
        self._group.stop(grace_ms=0)

    def _begin(self) -> None:
        self._has_begun.set()
        self._group.stop_claiming()
        self._report(retiring=True)
