"""Finds out whether a job that is suspected of crashing workers is the cause.

A crash expires the lease of every job in the process, so it does not show which job caused it. A process therefore
runs one suspect at a time, which is its trial. Other jobs keep running, and a healthy suspect completes.

A crash during such a trial costs no attempt, because another job may have caused it. Only a suspect that keeps
crashing runs alone, and only a crash during that run counts; see lua/shared/review.lua.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import threading
import time
from collections.abc import Callable, Iterator

from ..errors import Closed, EmqError
from ..queue.verbs import QueueBase
from .completer import Release
from .dispatcher import Dispatcher
from .job import HeldJob

POLL_INTERVAL_S = 0.01
"""The interval at which workers in one process poll each other. They may run on different event loops."""

log: logging.Logger = logging.getLogger("emq.worker")

_trial_lock = threading.Lock()  # held only while a worker checks for a trial and begins its own
_alone_lock = threading.Lock()
_dispatchers: set[Dispatcher] = set()


def in_progress() -> bool:
    """Return whether a job in this process must run alone. No worker may start another job meanwhile."""
    return _alone_lock.locked()


class Isolator:
    """Runs the trials of one worker's suspects.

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
        """Register this worker, so that the other workers in this process can see what it runs."""
        _dispatchers.add(self._dispatcher)
        try:
            yield
        finally:
            _dispatchers.discard(self._dispatcher)

    async def run(self, job: HeldJob) -> None:
        """Start the trial of the dispatcher's suspect, or postpone it if this process has another trial."""
        dispatcher = self._dispatcher
        with _trial_lock:
            is_next = not in_progress() and not any(other.has_trial for other in list(_dispatchers))
            if is_next:
                dispatcher.trial = dispatcher.suspect
        if not is_next:
            dispatcher.postpone_suspect()
        elif dispatcher.suspect_runs_alone:
            with _alone_lock:
                await self._run_alone(job)
        # Wait until the other suspects of the claim are back in the queue, where a crash does not affect them.
        elif await self._wait_until(lambda: not dispatcher.is_postponing, job):
            self._start(job, "as the only suspect in this process")

    async def _run_alone(self, job: HeldJob) -> None:
        if not await self._wait_until(self._process_is_idle, job):
            return
        self._max_wait_ms = self._lease_ms
        try:
            await self._jobs.isolate(job.id, job.token)
        except Closed:
            raise
        except (EmqError, OSError) as error:
            log.warning(
                "cannot isolate %s: %s", job.id, error, extra={"event_key": "emq.worker.isolation_failed"}
            )
            self._dispatcher.postpone_suspect(self._lease_ms // 10)
            return
        self._start(job, "alone")
        while self._dispatcher.has_trial:
            self._dispatcher.changed.clear()
            await self._dispatcher.changed.wait()

    def _start(self, job: HeldJob, how: str) -> None:
        if self._stopping.is_set():
            self._dispatcher.return_suspect(Release.UNSTARTED)
            return
        log.warning(
            "running %s %s because its lease expired on earlier runs",
            job.id,
            how,
            extra={"event_key": "emq.worker.isolating"},
        )
        self._dispatcher.start_suspect()

    def _process_is_idle(self) -> bool:
        return self._dispatcher.slots.free > 0 and not any(other.busy for other in list(_dispatchers))

    async def _wait_until(self, is_ready: Callable[[], bool], job: HeldJob) -> bool:
        """Return true once ``is_ready`` does, or return the suspect to the queue.

        Waiting forever could deadlock: claims stop during the wait, and a running job may depend on a queued one. Each
        wait that fails doubles the next.
        """
        deadline = time.monotonic() + self._max_wait_ms / 1000
        while not is_ready():
            if self._stopping.is_set() or not job.lease.held:
                self._dispatcher.return_suspect(Release.UNSTARTED)
                return False
            if time.monotonic() > deadline:
                log.warning(
                    "%s must run alone but other jobs are still running; postponed by %d ms",
                    job.id,
                    self._max_wait_ms,
                    extra={"event_key": "emq.worker.isolation_postponed"},
                )
                self._dispatcher.postpone_suspect(self._max_wait_ms)
                self._max_wait_ms *= 2
                return False
            await asyncio.sleep(POLL_INTERVAL_S)
        return True


def _after_fork() -> None:
    global _trial_lock, _alone_lock
    _trial_lock, _alone_lock = threading.Lock(), threading.Lock()
    _dispatchers.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
