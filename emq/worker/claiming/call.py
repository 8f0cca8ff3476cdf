"""One call of a worker's handler, and how claimed jobs are grouped into calls."""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from itertools import groupby, repeat
from operator import attrgetter
from typing import TypeVar

from ...app.job import HeldJob, JobRecords
from ...app.lease import Lease
from ...results import Again, Claim
from ...support.clock import now
from ..leasing.lease_keeper import LeaseKeeper
from ..policy import Admitted
from ..settling.endings import Postponed, Release
from ..slots import Slot

T = TypeVar("T")

_get_id, _get_token, _get_on_lost = attrgetter("id"), attrgetter("token"), attrgetter("on_lease_lost")


@dataclass(eq=False, slots=True)
class Call:
    """One call of the handler, from the claim of its jobs to its end. Times are in seconds of ``time.monotonic()``."""

    # This is the claim of the call's first job.
    claim: Claim
    start_by: float
    cancel: Callable[[Call], None]
    # If this is true, the call needs no event loop, so a thread may drive it.
    is_blocking: bool
    # The dispatcher empties this sequence when the call ends or is released.
    jobs: Sequence[HeldJob] = ()
    slot: Slot | None = None
    started_at: float = 0.0
    timeout_s: float = math.inf
    # This is the time that the call has spent waiting for permission to start, or for an event loop that other code was
    # blocking. It does not count towards the timeout.
    blocked_s: float = 0.0
    lost: int = 0
    # If this is true, the server must mark the call's jobs as started before they may run.
    needs_mark: bool = False
    is_trial: bool = False
    # If this is true, an exception is not the outcome of several jobs: the handler gets them again in parts.
    may_split: bool = False
    # This is set once the call has been cancelled, and limits the time for its cleanup.
    timer: asyncio.TimerHandle | None = None
    # If this is set, it replaces the handler's own outcome, for example after a timeout.
    override: Again | Postponed | Release | None = None
    # While a batch is being split, these are the jobs that the handler has now, and when it was given them. That time
    # is on the same clock as `Lease.until`.
    part: Sequence[HeldJob] = ()
    part_at: float | None = None

    @property
    def is_cancelled(self) -> bool:
        """Whether the worker has cancelled the running handler, or has stopped waiting for it."""
        return (slot := self.slot) is None or self.override is not None or bool(slot.task.cancelling())

    @property
    def time_left_s(self) -> float:
        """The time until the call times out."""
        return self.started_at + self.timeout_s + self.blocked_s - time.monotonic()

    @property
    def progress_at(self) -> float | None:
        """When a job last reported progress, or the latest part began. The clock is that of `Lease.until`."""
        return max(filter(None, [self.part_at, *(job.lease.progress_at for job in self.jobs)]), default=None)

    def begin_part(self, jobs: Sequence[HeldJob]) -> None:
        """Note that the handler is about to get some of the call's jobs again. It has the whole timeout for them."""
        self.part, self.part_at, self.blocked_s = jobs, now(), time.monotonic() - self.started_at

    def require_mark(self) -> None:
        """Let the call run only once the server has marked its jobs as started, which needs the event loop."""
        self.needs_mark, self.is_blocking = True, False

    def decline(self) -> None:
        """Return the jobs to the queue as unstarted when the call ends. A middleware must then not call the handler."""
        self.override = Release.UNSTARTED

    def on_lease_lost(self, lease: Lease) -> None:
        """Count a lost lease, and cancel the handler once the leases of all the jobs that it has are lost."""
        self.lost += 1
        jobs = self.part or self.jobs
        if self.lost < len(jobs) or self.slot is None or self.is_cancelled:
            return
        if not any(job.lease.held for job in jobs):
            if self.part:  # the batch's other jobs return to the queue, without using up an attempt
                self.override = Postponed(0)
            self.cancel(self)


@dataclass(frozen=True, slots=True)
class CallBuilder:
    """Groups claimed jobs into calls of at most ``size`` jobs, and starts extending their leases.

    Attributes:
        are_blocking: see `Workload.are_blocking`.
        fits_batch: in the queue of a batch task, returns whether a payload is a call of that task.
    """

    size: int
    keeper: LeaseKeeper
    records: JobRecords
    cancel: Callable[[Call], None]
    are_blocking: Callable[[Sequence[Claim]], Iterable[bool]]
    fits_batch: Callable[[bytes], bool] | None = None

    def needs_own_call(self, job: Claim | HeldJob, limit: int) -> bool:
        """Return whether a job with this attempt limit must not share a batch.

        That applies to another task's job, and to the last attempt of a job that has failed before, which a timeout or
        an outage would otherwise dead-letter untried. The claim alone decides this, so it does not matter which worker
        ran the earlier attempts. Jobs with a single attempt stay in batches, or they would never be batched at all.
        """
        return job.attempt >= limit > 1 or not (self.fits_batch is None or self.fits_batch(job.payload))

    def build(self, admitted: Sequence[Admitted], leased_at: float, start_by: float) -> list[Call]:
        """Return the calls for one or more jobs, in order."""
        if self.size == 1:
            return self._build(admitted, 1, leased_at, start_by)
        calls: list[Call] = []
        for are_single, jobs in groupby(admitted, lambda job: self.needs_own_call(job[0], job[1])):
            calls += self._build([*jobs], 1 if are_single else self.size, leased_at, start_by)
        return calls

    def _build(
        self, admitted: Sequence[Admitted], size: int, leased_at: float, start_by: float
    ) -> list[Call]:
        claims, limits, timeouts = zip(*admitted, strict=True)
        firsts = claims[::size]
        calls = list(map(Call, firsts, repeat(start_by), repeat(self.cancel), self.are_blocking(firsts)))
        owners = calls if size == 1 else [call for call in calls for _ in range(size)]
        held = zip(map(_get_id, claims), map(_get_token, claims), map(_get_on_lost, owners), strict=False)
        jobs = _held_jobs(claims, limits, self.keeper.track_many(held, leased_at), self.records)
        for call, own_jobs in zip(calls, _in_groups(jobs, size), strict=True):
            call.jobs = own_jobs
        if min(timeouts) < math.inf or 1 in limits:
            groups = zip(calls, _in_groups(timeouts, size), _in_groups(limits, size), strict=True)
            for call, own_timeouts, own_limits in groups:
                call.timeout_s = max(own_timeouts)
                if 1 in own_limits:
                    call.require_mark()
        return calls


def _in_groups(items: Sequence[T], size: int) -> Iterable[Sequence[T]]:
    return zip(items) if size == 1 else [items[start : start + size] for start in range(0, len(items), size)]


def _held_jobs(
    claims: Sequence[Claim], limits: Sequence[int], leases: Sequence[Lease], records: JobRecords
) -> list[HeldJob]:
    # The jobs are built with `tuple.__new__`, because a named tuple's own constructor takes twice as long.
    new_tuple = tuple.__new__
    return [
        new_tuple(HeldJob, (id, payload, token, token - uncounted, group, lease, limit, records))
        for (id, payload, token, group, uncounted), limit, lease in zip(claims, limits, leases, strict=True)
    ]
