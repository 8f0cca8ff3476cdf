"""Running a worker's handler on the jobs it claimed, a bounded number at once, and passing their outcomes on."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from contextvars import Context, copy_context
from dataclasses import dataclass, field
from functools import partial
from itertools import chain, compress, repeat
from typing import TypeAlias

from ..queue.batches import CLAIM_SLICE
from ..results import DONE, Again, Claim, Dead, Outcome
from .completer import Completer, Ending
from .handlers import Outcomes, named, stack_of
from .job import HeldJob, JobRecords
from .lease import Lease, held_of
from .lease_keeper import LeaseKeeper
from .options import WorkerOptions
from .policy import Policies

CANCEL_WITHIN_S = 1.0

QUICK_S = 0.001
"""How long one task goes on to call handlers; then everybody else has a turn."""

PREFETCH_S = 0.02
"""How long a job may wait in hand for a handler, judging by the last calls."""

AT_ONCE = CLAIM_SLICE["lanes+pending"]
MOST_PREFETCHED = 2 * AT_ONCE
"""Jobs that wait in hand at most: two claims, so that the server makes one while the other is worked on."""

log: logging.Logger = logging.getLogger("emq.worker")

Work = Callable[[Sequence[HeldJob]], Awaitable[Outcomes]]
_Task: TypeAlias = "asyncio.Task[Outcomes]"


@dataclass(eq=False, slots=True)
class _Call:
    """One call of the handler, with its jobs: about to begin, or under way."""

    jobs: list[HeldJob] = field(default_factory=list)
    task: _Task | None = None
    begun_at: float = 0.0
    lost: int = 0
    timeout_s: float = math.inf
    timer: asyncio.TimerHandle | None = None
    late: Again | None = None  # what becomes of its jobs once its time is up


@dataclass(eq=False, slots=True)
class _Place:
    """Where calls are made: a task, and the call that it is at."""

    call: _Call | None
    task: _Task = field(init=False)


class Dispatcher:
    """Runs the handler, a bounded number of calls at once, each with at most ``per_call`` jobs.

    While handlers are quick, jobs are claimed ahead, so that a handler need not wait for a claim: no more than are
    worked off in a moment, because another worker could have them.

    Args:
        work: runs the handler and answers an outcome for each job it was given.
        per_call: jobs in one call, at most.
        keeper: keeps the leases of what is in hand.
        completer: takes the jobs that ended.
        options: the worker's.
        records: what handlers keep about their jobs.
    """

    def __init__(
        self,
        work: Work,
        per_call: int,
        keeper: LeaseKeeper,
        completer: Completer,
        options: WorkerOptions,
        records: JobRecords,
        policies: Policies,
    ) -> None:
        self._work = work
        self._per_call = per_call
        self._keeper = keeper
        self._completer = completer
        self._options = options
        self._records = records
        self._policies = policies
        self._calls_at_once = options.concurrency or 1
        self._waiting: deque[_Call] = deque()
        self._calls: set[_Call] = set()
        self._took_s = math.inf
        self.changed: asyncio.Event = asyncio.Event()
        self.claimed: int = 0
        self.lost: int = 0
        self.cancelled: int = 0

    @property
    def capacity(self) -> int:
        """How many jobs may be claimed now: no more than can be worked on at once or in a moment, few unsettled."""
        prefetch = self._prefetch
        free = self._calls_at_once - len(self._calls) - len(self._waiting) + prefetch
        # Quick handlers free one place after the other; a claim for each of them would cost more than their work.
        if (
            free <= prefetch // 2
            or len(self._completer) >= 2 * (self._calls_at_once + prefetch) * self._per_call
        ):
            return 0
        most = max(self._options.batch, min(prefetch * self._per_call, AT_ONCE))
        return min(free * self._per_call, most)

    @property
    def held(self) -> int:
        """How many jobs it has now, worked on or claimed ahead."""
        return sum(len(call.jobs) for call in (*self._calls, *self._waiting))

    def dispatch(self, claims: Sequence[Claim], leased_at: float) -> None:
        """Take what was claimed in hand; ``leased_at`` is ``time.monotonic()`` from before the claim."""
        self.claimed += len(claims)
        fit, limits, timeouts = self._within_attempts(claims)
        calls = [_Call() for _ in range(0, len(fit), self._per_call)]
        losers = chain.from_iterable(repeat(partial(self._note_lost, call), self._per_call) for call in calls)
        ids, tokens = [claim.id for claim in fit], [claim.token for claim in fit]
        leases = self._keeper.track_many(zip(ids, tokens, losers, strict=False), leased_at)
        jobs = list(map(_held_job, fit, limits, leases, repeat(self._records)))
        for at, call in enumerate(calls):
            call.jobs = jobs[at * self._per_call : (at + 1) * self._per_call]
            call.timeout_s = max(timeouts[at * self._per_call : (at + 1) * self._per_call])
        self._waiting += calls
        self._start()

    async def idle(self) -> None:
        """Wait until nothing is worked on."""
        while self._calls or self._waiting:
            self.changed.clear()
            await self.changed.wait()

    async def cancel(self) -> int:
        """Stop working at once; what was in hand is not settled. Returns how many jobs that were."""
        left = [*self._calls, *self._waiting]
        self._waiting.clear()
        for call in left:
            self._disarm(call)
        tasks = [call.task for call in left if call.task is not None]
        for task in tasks:
            task.cancel()
        if tasks:
            _, deaf = await asyncio.wait(tasks, timeout=CANCEL_WITHIN_S)
            if deaf:
                log.error(
                    "%d handlers do not end although they were cancelled; left to themselves", len(deaf)
                )
        return sum(len(call.jobs) for call in left)

    def overdue(self, outcome: Again, every: bool) -> list[Ending]:
        """How jobs end whose call's time is up, or all that are worked on; for another thread, if the loop stands."""
        moment = time.monotonic()
        late = [call for call in list(self._calls) if every or moment - call.begun_at > call.timeout_s]
        return [self._ending(job, outcome) for call in late for job in call.jobs if job.lease.held]

    @property
    def _prefetch(self) -> int:
        """Calls that may wait for others to end: as many as end in a moment, and of no more jobs than two claims."""
        if self._took_s > PREFETCH_S:
            return 0
        most = max(1, MOST_PREFETCHED // self._per_call)
        return min(int(self._calls_at_once * PREFETCH_S / max(self._took_s, 1e-6)), most)

    def _start(self, place: _Place | None = None) -> None:
        """Begin calls as long as there is room, the first of them at a place that has become free, if there is one."""
        while self._waiting and len(self._calls) < self._calls_at_once:
            call = self._waiting.popleft()
            self._calls.add(call)
            call.begun_at = time.monotonic()
            name = f"emq-{call.jobs[0].id}"
            if place is None:
                place = _Place(call)
                place.task = asyncio.create_task(self._run(place), name=name)
                # Not at the end of what it runs: one that is cancelled before it began runs nothing.
                place.task.add_done_callback(partial(self._note_result, place))
            else:
                place.call = call
                place.task.set_name(name)
            call.task, place = place.task, None
            if call.timeout_s < math.inf:
                self._arm(call, call.task, call.timeout_s, self._time_out)

    def _within_attempts(self, claims: Sequence[Claim]) -> tuple[Sequence[Claim], list[int], list[float]]:
        """Dead-letter the claims that have no attempt left. Return the others, with their limits and timeouts."""
        limits, timeouts = self._policies.limits(claims)
        fit = [claim.token - claim.uncounted <= limit for claim, limit in zip(claims, limits, strict=True)]
        if all(fit):
            return claims, limits, timeouts
        for claim, limit in zip(claims, limits, strict=True):
            if claim.attempt > limit:
                reason = (
                    f"attempt {claim.attempt} of {limit}: "
                    "its lease lapsed too often, so it may be killing its workers"
                )
                self._completer.settle([Ending(claim.id, claim.token, Dead(reason))])
        return list(compress(claims, fit)), list(compress(limits, fit)), list(compress(timeouts, fit))

    async def _run(self, place: _Place) -> Outcomes:
        """Make a call, and the next ones while they are quick and leave nothing behind: a task for each costs more."""
        context, until = copy_context(), time.monotonic() + QUICK_S
        while (call := place.call) is not None:
            held = list(compress(call.jobs, held_of([job.lease for job in call.jobs])))
            outcomes = await self._work(held) if held else {}
            if (
                place.task.cancelling()
                or call not in self._calls
                or time.monotonic() > until
                or not _alike(copy_context(), context)
            ):
                return outcomes
            place.call = None
            self._end(call, outcomes, place)
        return {}

    def _arm(self, call: _Call, task: _Task, seconds: float, then: Callable[[_Call, _Task], None]) -> None:
        self._disarm(call)
        call.timer = asyncio.get_running_loop().call_later(seconds, then, call, task)

    def _disarm(self, call: _Call) -> None:
        if call.timer is not None:
            call.timer.cancel()

    def _note_lost(self, call: _Call, lease: Lease) -> None:
        """Stop working once nothing that is worked on is ours any more."""
        call.lost += 1
        if call.lost == len(call.jobs):
            self._cancel(call)

    def _time_out(self, call: _Call, task: _Task) -> None:
        """A call takes longer than it may."""
        if task.done():
            return
        reason = f"the handler took longer than {call.timeout_s * 1000:.0f} ms"
        stack = stack_of(task)
        log.warning("%s for %s, and is cancelled. It waited here:\n%s", reason, named(call.jobs), stack)
        call.late = Again(error=reason, traceback=stack)
        self._cancel(call)

    def _cancel(self, call: _Call) -> None:
        """Have a call end, and let it go when it does not."""
        if call.task is not None and call in self._calls:
            call.task.cancel()
            within_s = min(CANCEL_WITHIN_S, self._options.lease_ms / 2000)
            self._arm(call, call.task, within_s, self._let_go)

    def _let_go(self, call: _Call, task: _Task) -> None:
        """A handler that ignores its cancellation keeps neither its jobs nor its place."""
        log.error(
            "the handler of %s does not end although it was cancelled; its place is free", named(call.jobs)
        )
        task.cancel()  # perhaps what hangs is its clean-up
        jobs = call.jobs
        self._end(call, {})
        for job in jobs:
            job.lease.lose()

    def _note_result(self, place: _Place, task: _Task) -> None:
        error = None if task.cancelled() else task.exception()
        if error is not None:
            log.error("a worker's own fault; the jobs' leases will lapse", exc_info=error)
        call = place.call
        if call is not None and call in self._calls:
            self._end(call, {} if task.cancelled() or error is not None else task.result())

    def _end(self, call: _Call, outcomes: Outcomes, place: _Place | None = None) -> None:
        """Pass on what a call came to, however it ended."""
        self._disarm(call)
        self._calls.discard(call)
        if call.late is not None:
            outcomes = dict.fromkeys([job.id for job in call.jobs], call.late)
        # A slow call is believed at once, a quick one bit by bit.
        took_s = time.monotonic() - call.begun_at
        self._took_s = took_s if self._took_s == math.inf else max(took_s, 0.8 * self._took_s + 0.2 * took_s)
        try:
            self._settle(call.jobs, outcomes)
            call.jobs = []  # a lease knows its call: without this, each job would wait for the garbage collector
            self._start(place)
        finally:
            self.changed.set()

    def _settle(self, jobs: Sequence[HeldJob], outcomes: Outcomes) -> None:
        held_all = held_of([job.lease for job in jobs])
        if all(held_all) and list(outcomes.values()).count(DONE) == len(jobs):
            self._completer.complete(jobs)
            return
        endings: list[Ending] = []
        left: list[Lease] = []
        for job, held in zip(jobs, held_all, strict=True):
            if held and job.id in outcomes:
                endings.append(self._ending(job, outcomes[job.id]))
            else:
                self.cancelled += job.lease.cancelled
                self.lost += not held and not job.lease.cancelled
                left.append(job.lease)
        if endings:
            self._completer.settle(endings)
        if left:
            self._keeper.untrack(*left)

    def _ending(self, job: HeldJob, outcome: Outcome) -> Ending:
        delay_ms = 0
        if isinstance(outcome, Again):
            delay_ms = self._policies.delay_of(job) if outcome.delay_ms is None else outcome.delay_ms
        # Its lease is kept until the server has said what became of it: settling may take longer than a lease.
        return Ending(job.id, job.token, outcome, delay_ms, job.max_attempts, job.lease)


def _alike(one: Context, other: Context) -> bool:
    """Whether both hold the same objects; whether those are equal is their own business."""
    return len(one) == len(other) and all(other.get(var) is value for var, value in one.items())


def _held_job(claim: Claim, max_attempts: int, lease: Lease, records: JobRecords) -> HeldJob:
    id, payload, token, group, uncounted = claim
    # A named tuple's own constructor takes twice as long, and there is one for each job.
    return tuple.__new__(
        HeldJob, (id, payload, token, token - uncounted, group, lease, max_attempts, records)
    )
