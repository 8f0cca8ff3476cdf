"""Finds out whether a job that is suspected of crashing workers is the cause.

A crash expires the lease of every job in the process, so it does not show which job caused it. A job whose lease
keeps expiring is called a suspect. A process runs only one suspect at a time, and that run is called a trial.
Ordinary jobs keep running during a trial, so a healthy suspect completes without stalling them.

A crash during such a trial does not use up one of the suspect's attempts, because another job may have caused it. A
suspect that keeps crashing is eventually run alone, and only a crash during that run counts against it; see
lua/shared/review.lua. If every crash during a trial counted, a steady supply of jobs that crash workers could use up
the attempts of a healthy suspect, which would then be dead-lettered.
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
from ..settling.completer import Completer
from ..settling.endings import Postponed
from .call import Call

POLL_INTERVAL_S = 0.01
"""How often a worker checks the state of the other workers in its process. They poll instead of waiting for an event,
because they may run on different event loops.
"""

SUSPECT_DELAY_S = (0.25, 5.0)
"""The shortest and longest time for which a suspect is postponed while another is on trial. The longer that trial has
been running, the longer the delay.
"""

log: logging.Logger = logging.getLogger("emq.worker")


@dataclass(slots=True)
class _Process:
    """What the workers of a process share.

    Attributes:
        job_counts: for each worker, a function that returns how many jobs it holds or has not settled.
        has_trial: returns whether the latest trial is still in progress.
    """

    lock: threading.Lock = field(default_factory=threading.Lock)
    job_counts: set[Callable[[], int]] = field(default_factory=set)
    has_trial: Callable[[], bool] = lambda: False
    began_at: float = 0.0
    is_alone: bool = False


_process = _Process()


def in_progress() -> bool:
    """Return whether a suspect is running alone in this process, or is waiting to do so.

    While that is true, no worker in the process may start another job.
    """
    return _process.is_alone and _process.has_trial()


def begin_trial(call: Call, *, is_alone: bool, outlives_timeout: Callable[[str], bool]) -> bool:
    """Make a suspect's call the trial of this process. Return false if another trial is in progress.

    The trial lasts until the dispatcher empties the call's ``jobs``, which it does when the call ends or is released.
    A suspect that runs alone is blamed for any crash until it is settled, so its trial also lasts while
    ``outlives_timeout`` returns true for its id.
    """
    with _process.lock:
        if _process.has_trial():
            return False
        _process.has_trial = lambda: bool(call.jobs) or (is_alone and outlives_timeout(call.claim.id))
        _process.began_at, _process.is_alone = time.monotonic(), is_alone
        call.is_trial = True
        call.require_mark()
        return True


def postponement() -> Postponed:
    """Return the outcome that postpones a suspect, because another suspect's trial is in progress."""
    shortest_s, longest_s = SUSPECT_DELAY_S
    delay_s = min(max(shortest_s, (time.monotonic() - _process.began_at) / 4), longest_s)
    # A random delay spreads the suspects out, so that one is due soon after each trial ends.
    return Postponed(delay_ms=int(delay_s * random.uniform(500, 1_500)))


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
        lease_ms: the lease duration. A suspect that must run alone initially waits at most this long for the other
            jobs in the process to finish.
    """

    def __init__(self, jobs: QueueBase, completer: Completer, lease_ms: int) -> None:
        self._jobs = jobs
        self._completer = completer
        self._lease_ms = self._max_wait_ms = lease_ms

    async def prepare(self, call: Call) -> Postponed | None:
        """Wait until the trial of a suspect can start, or until the worker has released the suspect.

        Return ``None`` in both cases. If the suspect must be postponed instead, return the outcome that postpones it.
        """
        claim, is_alone = call.claim, _process.is_alone
        # Other suspects that were claimed together with this one have been postponed. Wait until they are back in the
        # queue, so that a crash during this trial does not expire their leases too.
        await self._completer.drain(max_flushes=2)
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
        """Wait until the process has no other job, then record on the server that the suspect runs alone.

        The wait is limited, because it could otherwise deadlock: no jobs are claimed meanwhile, and a running job may
        depend on one that is still queued. If the time runs out, the suspect is postponed, and the next wait is twice
        as long.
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
                return Postponed(delay_ms=wait_ms)
            await asyncio.sleep(POLL_INTERVAL_S)
        self._max_wait_ms = self._lease_ms
        try:
            if call.jobs:
                await self._jobs.isolate(claim.id, claim.token)
        except (EmqError, OSError) as error:
            log.warning(
                "cannot isolate %s: %s", claim.id, error, extra={"event_key": "emq.worker.isolation_failed"}
            )
            return Postponed(delay_ms=self._lease_ms // 10)
        return None


@after_fork
def _forget_workers() -> None:
    global _process
    _process = _Process()
