"""Finds out whether a job that is suspected of crashing workers is the cause.

A crash expires the lease of every job in the process, so it does not show which job caused it. A process therefore
runs one suspect at a time, which is its trial. Other jobs keep running, so a healthy suspect completes without
stalling them.

A crash during such a trial costs no attempt, because another job may have caused it. Only a suspect that keeps
crashing runs alone, and only a crash during that run counts; see lua/shared/review.lua. Without that second step, a
steady supply of poison jobs would dead-letter healthy ones.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import random
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from ...errors import EmqError
from ...queue.base import QueueBase
from ...support.forks import after_fork
from ..running.call import Call
from ..settling.completer import Completer
from ..settling.endings import Postponed

POLL_INTERVAL_S = 0.01
"""The interval at which workers in one process poll each other. They may run on different event loops."""

SUSPECT_DELAY_S = (0.25, 5.0)
"""The range for how long a suspect waits while another is on trial. The wait grows with that trial's duration."""

log: logging.Logger = logging.getLogger("emq.worker")


@dataclass(slots=True)
class _Process:
    """What the workers of a process share.

    Attributes:
        job_counts: for each worker, a function that returns how many jobs it holds or has not settled.
        trial: the call of the latest trial, which lasts while the call has jobs.
    """

    lock: threading.Lock = field(default_factory=threading.Lock)
    job_counts: set[Callable[[], int]] = field(default_factory=set)
    trial: Call | None = None
    began_at: float = 0.0
    is_alone: bool = False

    @property
    def has_trial(self) -> bool:
        return self.trial is not None and bool(self.trial.jobs)


_process = _Process()


def in_progress() -> bool:
    """Return whether a job in this process must run alone. No worker may start another job meanwhile."""
    return _process.is_alone and _process.has_trial


def begin_trial(call: Call, *, is_alone: bool) -> bool:
    """Make a suspect's call the trial of this process. Return false if it has one already."""
    with _process.lock:
        if _process.has_trial:
            return False
        _process.trial, _process.began_at, _process.is_alone = call, time.monotonic(), is_alone
        call.is_trial = call.needs_mark = True
        return True


def postponement() -> Postponed:
    """Return the outcome of a suspect that must wait for the current trial."""
    shortest_s, longest_s = SUSPECT_DELAY_S
    delay_s = min(max(shortest_s, (time.monotonic() - _process.began_at) / 4), longest_s)
    # A random delay spreads the suspects out, so that one is due soon after each trial ends.
    return Postponed(int(delay_s * random.uniform(500, 1_500)))


@contextlib.contextmanager
def registered(job_count: Callable[[], int]) -> Iterator[None]:
    """Let the other workers in this process see how many jobs a worker holds or has not settled."""
    _process.job_counts.add(job_count)
    try:
        yield
    finally:
        _process.job_counts.discard(job_count)


class Isolator:
    """Prepares the trials of one worker's suspects.

    Args:
        lease_ms: the lease duration, which is also the initial time that a suspect waits for running jobs to finish.
    """

    def __init__(self, jobs: QueueBase, completer: Completer, lease_ms: int) -> None:
        self._jobs = jobs
        self._completer = completer
        self._lease_ms = self._max_wait_ms = lease_ms

    async def prepare(self, call: Call) -> Postponed | None:
        """Wait until a trial can start, or until its job is released. Return an outcome if it must be postponed."""
        claim, is_alone = call.claim, _process.is_alone
        # The other suspects of its claim must be back in the queue, where a crash does not affect them.
        await self._completer.drained(max_flushes=2)
        if is_alone and (obstacle := await self._isolate(call)):
            return obstacle
        if call.jobs:
            log.warning(
                "running %s %s because its lease expired on earlier runs",
                claim.id,
                "alone" if is_alone else "as the only suspect in this process",
                extra={"event_key": "emq.worker.isolating"},
            )
        return None

    async def _isolate(self, call: Call) -> Postponed | None:
        """Wait until the process has no other job, and record that on the server.

        Waiting forever could deadlock: claims stop during the wait, and a running job may depend on a queued one. Each
        wait that fails doubles the next.
        """
        claim, wait_ms = call.claim, self._max_wait_ms
        deadline = time.monotonic() + wait_ms / 1000
        while call.jobs and sum(job_count() for job_count in list(_process.job_counts)) > 1:
            if time.monotonic() > deadline:
                log.warning(
                    "%s must run alone but other jobs are still running; postponed by %d ms",
                    claim.id,
                    wait_ms,
                    extra={"event_key": "emq.worker.isolation_postponed"},
                )
                self._max_wait_ms *= 2
                return Postponed(wait_ms)
            await asyncio.sleep(POLL_INTERVAL_S)
        self._max_wait_ms = self._lease_ms
        try:
            if call.jobs:
                await self._jobs.isolate(claim.id, claim.token)
        except (EmqError, OSError) as error:
            log.warning(
                "cannot isolate %s: %s", claim.id, error, extra={"event_key": "emq.worker.isolation_failed"}
            )
            return Postponed(self._lease_ms // 10)
        return None


@after_fork
def _forget_workers() -> None:
    global _process
    _process = _Process()
