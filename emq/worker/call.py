"""One call of a worker's handler, and how claimed jobs are grouped into calls."""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import repeat

from ..results import Again, Claim, Suspect
from .completer import Release
from .job import HeldJob, JobRecords
from .lease import Lease
from .lease_keeper import LeaseKeeper
from .slots import Slot
from .triage import Admitted


@dataclass(eq=False, slots=True)
class Call:
    """One call of the handler, waiting or running. Times are in seconds of ``time.monotonic()``."""

    start_by: float
    cancel: Callable[[Slot], None]
    jobs: Sequence[HeldJob] = ()  # empty once the call is over
    slot: Slot | None = None
    started_at: float = 0.0
    timeout_s: float = math.inf
    blocked_s: float = 0.0  # how long the call has waited for its start mark or for a blocked event loop
    lost: int = 0
    has_single_attempt: bool = False
    may_have_run: bool = False  # its job may have started under an earlier lease that expired
    timer: asyncio.TimerHandle | None = None
    override: Again | Release | None = None  # replaces the handler's outcome, as after a timeout

    @property
    def time_left_s(self) -> float:
        """The time until the call times out."""
        return self.started_at + self.timeout_s + self.blocked_s - time.monotonic()

    def on_lease_lost(self, lease: Lease) -> None:
        """Count a lost lease, and cancel the call once the leases of all its jobs are lost."""
        self.lost += 1
        if self.lost == len(self.jobs) and self.slot is not None and self.override is None:
            self.cancel(self.slot)


@dataclass(frozen=True, slots=True)
class CallBuilder:
    """Groups claimed jobs into calls of at most ``size`` jobs, and starts extending their leases."""

    size: int
    keeper: LeaseKeeper
    records: JobRecords
    cancel: Callable[[Slot], None]

    def build(self, admitted: Admitted, leased_at: float, start_by: float) -> list[Call]:
        """Return the calls for these jobs, in order."""
        (claims, limits, timeouts), size = admitted, self.size
        starts = range(0, len(claims), size)
        calls = list(map(Call, repeat(start_by, len(starts)), repeat(self.cancel)))
        owners = calls if size == 1 else [calls[index // size] for index in range(len(claims))]
        on_lost = [call.on_lease_lost for call in owners]
        ids, tokens = [claim.id for claim in claims], [claim.token for claim in claims]
        leases = self.keeper.track_many(zip(ids, tokens, on_lost, strict=True), leased_at)
        jobs = _held_jobs(claims, limits, leases, self.records)
        has_options = min(timeouts) < math.inf or 1 in limits
        for index, call in zip(starts, calls, strict=True):
            call.jobs = jobs[index : index + size]
            if has_options:
                call.timeout_s = max(timeouts[index : index + size])
                call.has_single_attempt = 1 in limits[index : index + size]
        if size == 1 and max(tokens) > 1:
            for call, claim in zip(calls, claims, strict=True):
                call.may_have_run = isinstance(claim, Suspect) and claim.may_have_run
        return calls


def _held_jobs(
    claims: Sequence[Claim], limits: Sequence[int], leases: Sequence[Lease], records: JobRecords
) -> list[HeldJob]:
    new_tuple = tuple.__new__  # a named tuple's own constructor takes twice as long
    return [
        new_tuple(HeldJob, (id, payload, token, token - uncounted_claims, group, lease, limit, records))
        for (id, payload, token, group, uncounted_claims), limit, lease in zip(
            claims, limits, leases, strict=True
        )
    ]
