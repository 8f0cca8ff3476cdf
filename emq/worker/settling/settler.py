"""Turns the end of a handler call into requests for the completer, once the handler has really ended.

Python cannot stop a thread, so a handler may keep running after its timeout or cancellation. Settling its job then
would let the retry, or the next job of its lane, overlap with it.

Such a job therefore keeps its slot, its lease and its place in its lane until the thread ends. There are exceptions. A
job without a lane that times out on its last attempt is dead-lettered at once. A job that is cancelled, or
dead-lettered in that way, frees its key at once. A job also loses its place in its lane when a shutdown's grace period
ends, or when EchoMQ removes it.
"""

from __future__ import annotations

import logging
from collections.abc import Sequence
from dataclasses import dataclass, replace

from ...app.job import HeldJob
from ...results import DONE, Again, Dead, Outcome, Result
from ..carrying import about_job
from ..handlers import Outcomes, describe_jobs
from ..leasing.lease_keeper import LeaseKeeper
from ..policy import Policies
from ..slots import Slot
from .completer import Completer
from .endings import Ending, Place, Release
from .recording import record_of

INTERRUPTED_REASON = (
    "its handler was interrupted by a shutdown; a job with a single attempt is not run again. "
    "To let such jobs finish, omit --grace"
)

log: logging.Logger = logging.getLogger("emq.worker")


@dataclass(frozen=True, eq=False, slots=True)
class Overdue:
    """A handler that still runs although its call has ended.

    Attributes:
        since: when the call ended, in seconds of ``time.monotonic()``.
        timed_out: whether a timeout ended the call. Otherwise its jobs were cancelled or lost, or it left a thread
            behind.
        endings: the requests to send when the handler ends.
    """

    jobs: Sequence[HeldJob]
    since: float
    timed_out: bool
    slot: Slot
    endings: Sequence[Ending] = ()


class Settler:
    """Settles, releases or drops a worker's held jobs.

    Attributes:
        overdue: the handlers that outlived their calls, oldest first. The list is replaced, never changed, so any
            thread may read it.
        lost, cancelled: the numbers of jobs that were dropped for each reason.
    """

    def __init__(self, keeper: LeaseKeeper, completer: Completer, policies: Policies) -> None:
        self._keeper = keeper
        self._completer = completer
        self._policies = policies
        self.overdue: list[Overdue] = []
        self.lost: int = 0
        self.cancelled: int = 0

    @property
    def withheld(self) -> list[Ending]:
        """The requests that wait for an overdue handler."""
        return [ending for handler in self.overdue for ending in handler.endings]

    def ending(self, job: HeldJob, outcome: Outcome) -> Ending:
        """Return the `Ending` that settles a job with ``outcome``. The lease is kept until the server confirms it."""
        delay_ms = 0
        if isinstance(outcome, Again):
            delay_ms = self._policies.delay_of(job) if outcome.delay_ms is None else outcome.delay_ms
        return Ending(job.id, job.token, outcome, job, delay_ms, job.lease, record=self._record(job, outcome))

    def _record(self, job: HeldJob, outcome: Outcome) -> bytes:
        """Return the record for the history of a job that completes, if its task keeps one."""
        _, result_ms, history = job.lease.retention
        if history is None or not (outcome is DONE or isinstance(outcome, Result)):
            return b""
        keeps_result = self._completer.remember_ms if result_ms is None else result_ms
        return record_of(job, history, outcome.value if keeps_result and isinstance(outcome, Result) else b"")

    def settle(self, jobs: Sequence[HeldJob], outcomes: Outcomes) -> None:
        """Settle each job with its outcome. Drop a job that has none, or whose lease is lost."""
        for job in jobs:
            lease = job.lease
            if (
                outcomes.get(lease.id) is not DONE
                or lease.kept_id_ms > self._completer.remember_ms
                or lease.retention.result_ms is not None
                or lease.retention.history is not None
                or not lease.held
            ):
                self._completer.settle(self._endings(jobs, outcomes))
                return
        self._completer.complete(jobs)

    def settle_running(self, handler: Overdue, outcomes: Outcomes) -> None:
        """List a handler as overdue. If it was cancelled, keep the leases of its jobs, and settle them when it ends.

        A job without a lane is settled now if nothing can overlap with a thread: it will not be retried, or the handler
        is a coroutine that ignores its cancellation.
        """
        if not (handler.timed_out or handler.slot.task.cancelling()):  # it only left a thread behind
            self.settle(handler.jobs, outcomes)
            self.overdue = [*self.overdue, handler]
            return
        if handler.slot.threads:
            with about_job(handler.jobs[0].payload):
                log.warning(
                    "the handler of %s was cancelled, but its thread keeps its slot and lane until it returns",
                    describe_jobs(handler.jobs),
                    extra={"event_key": "emq.worker.thread_still_running"},
                )
        withheld: list[Ending] = []
        for ending in self._endings(handler.jobs, outcomes):
            if ending.job.group is None and (ending.is_fatal or not handler.slot.threads):
                self._completer.settle([ending])
            else:
                withheld.append(ending._replace(lease=ending.lease and self._keeper.track_copy(ending.lease)))
        self._revoke(handler.jobs)
        self.overdue = [*self.overdue, replace(handler, endings=withheld)]

    def settle_overdue(self, *, even_if_running: bool = False) -> None:
        """Settle the jobs of the overdue handlers that have ended."""
        running: list[Overdue] = []
        for handler in self.overdue:
            if handler.slot.is_running and not even_if_running:
                running.append(handler)
            else:
                self._completer.settle(handler.endings)
        self.overdue = running

    def release(self, jobs: Sequence[HeldJob], reason: Release) -> None:
        """Return jobs to the queue, or dead-letter interrupted ones that run at most once.

        A job that has not started is released even if its lease is lost, because it may have a start mark. Its token
        stays valid until its next claim. This is thread-safe for such jobs.
        """
        endings: list[Ending] = []
        for job in jobs:
            is_held = job.lease.held
            endings += self._drop(job, is_held)
            if reason is Release.UNSTARTED or (
                is_held and not self._policies.is_at_most_once(job.max_attempts)
            ):
                endings.append(Ending.of(job, reason))
            elif is_held:
                self._completer.settle([Ending.of(job, Dead(INTERRUPTED_REASON))])
        self._completer.release(endings)
        if reason is Release.INTERRUPTED:
            self._revoke(jobs)

    def _endings(self, jobs: Sequence[HeldJob], outcomes: Outcomes) -> list[Ending]:
        endings: list[Ending] = []
        for job in jobs:
            if (is_held := job.lease.held) and job.id in outcomes:
                endings.append(self.ending(job, outcomes[job.id]))
            else:
                endings += self._drop(job, is_held)
        return endings

    def _drop(self, job: HeldJob, is_held: bool) -> list[Ending]:
        """Stop extending a job's lease. Return the request that frees its lane, if it may have been cancelled."""
        self.cancelled += job.lease.cancelled
        self.lost += not is_held and not job.lease.cancelled
        self._keeper.untrack(job.lease)
        return [] if is_held or job.group is None else [Ending.of(job, Place.VACATE)]

    def _revoke(self, jobs: Sequence[HeldJob]) -> None:
        """Mark leases as lost. A thread cannot be cancelled, but it can check its lease."""
        for job in jobs:
            self._keeper.untrack(job.lease)
            job.lease.lose()
