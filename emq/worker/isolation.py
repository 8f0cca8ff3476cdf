"""Runs a job that is suspected of crashing workers while nothing else runs in the process.

A crash expires the lease of every job in the process, so it does not show which job caused it. Only a crash during
an isolated run counts as a failed attempt; see lua/shared/review.lua.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import threading
import time
from collections.abc import Iterator

from ..errors import Closed, EmqError
from ..queue.verbs import QueueBase
from ..results import Later
from .completer import Release
from .dispatcher import Dispatcher
from .job import HeldJob

POLL_INTERVAL_S = 0.01
"""The interval at which workers in one process poll each other. They may run on different event loops."""

log: logging.Logger = logging.getLogger("emq.worker")

_lock = threading.Lock()
_dispatchers: set[Dispatcher] = set()


def in_progress() -> bool:
    """Return whether a worker in this process is isolating a job. No worker may start another job meanwhile."""
    return _lock.locked()


class Isolator:
    """Runs one worker's suspect jobs in isolation.

    Args:
        jobs: the queue.
        dispatcher: the worker's dispatcher.
        lease_ms: the lease duration, which is also the initial time that a suspect waits for running jobs to finish.
        stopping: set when the worker is stopping.
    """

    def __init__(
        self, jobs: QueueBase, dispatcher: Dispatcher, lease_ms: int, stopping: asyncio.Event
    ) -> None:
        self._jobs = jobs
        self._dispatcher = dispatcher
        self._lease_ms = self._max_wait_ms = lease_ms
        self._stopping = stopping

    @contextlib.contextmanager
    def registered(self) -> Iterator[None]:
        """Register this worker, so that no suspect job in this process starts while this worker is busy."""
        _dispatchers.add(self._dispatcher)
        try:
            yield
        finally:
            _dispatchers.discard(self._dispatcher)

    async def run(self, job: HeldJob) -> None:
        """Run the suspect job once no other job is running in this process, or else return it to the queue."""
        deadline = time.monotonic() + self._max_wait_ms / 1000
        with contextlib.ExitStack() as lock_stack:
            has_lock = False
            while not (has_lock and self._process_is_idle()):
                if not has_lock and (has_lock := _lock.acquire(blocking=False)):
                    lock_stack.callback(_lock.release)
                elif self._stopping.is_set() or not job.lease.held:
                    self._dispatcher.return_suspect(Release.UNSTARTED)
                    return
                elif time.monotonic() > deadline:
                    self._postpone(job)
                    return
                else:
                    await asyncio.sleep(POLL_INTERVAL_S)
            self._max_wait_ms = self._lease_ms
            await self._run_alone(job)

    def _process_is_idle(self) -> bool:
        return self._dispatcher.slots.free > 0 and not any(
            dispatcher.busy for dispatcher in list(_dispatchers)
        )

    def _postpone(self, job: HeldJob) -> None:
        """Postpone the suspect job, and double how long the next suspect may wait for running jobs to finish.

        Waiting forever could deadlock: claims stop during the wait, and a running job may depend on a queued one.
        """
        log.warning(
            "%s must run alone but other jobs are still running; postponed by %d ms",
            job.id,
            self._max_wait_ms,
            extra={"event_key": "emq.worker.isolation_postponed"},
        )
        self._dispatcher.return_suspect(Later(self._max_wait_ms))
        self._max_wait_ms *= 2

    async def _run_alone(self, job: HeldJob) -> None:
        try:
            await self._jobs.isolate(job.id, job.token)
        except Closed:
            raise
        except (EmqError, OSError) as error:
            log.warning(
                "cannot isolate %s: %s", job.id, error, extra={"event_key": "emq.worker.isolation_failed"}
            )
            self._dispatcher.return_suspect(Later(self._lease_ms // 10))
            return
        if self._stopping.is_set():
            self._dispatcher.return_suspect(Release.UNSTARTED)
            return
        log.warning(
            "running %s alone because its lease expired on an earlier run",
            job.id,
            extra={"event_key": "emq.worker.isolating"},
        )
        self._dispatcher.start_suspect()
        await self._dispatcher.idle()


def _after_fork() -> None:
    global _lock
    _lock = threading.Lock()
    _dispatchers.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
