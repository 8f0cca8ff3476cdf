"""Runs a worker's handler on claimed jobs, within the concurrency limit, and passes the outcomes to the completer."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import math
import random
import time
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from contextvars import Context, copy_context
from functools import partial
from itertools import compress
from typing import cast

from ..results import Again, Claim, Dead, Later, Outcome
from .call import Call as Call
from .call import CallBuilder
from .completer import Completer, Ending, Postponed, Release
from .handlers import Outcomes, describe_jobs, format_task_stack
from .job import HeldJob, JobRecords
from .lease import held_flags
from .lease_keeper import LeaseKeeper
from .options import WorkerOptions
from .policy import JobPolicy, Policies
from .prefetch import CLAIM_BATCH_SIZE, Prefetch
from .settler import Overdue, Settler
from .slots import Slot, SlotPool
from .starter import Starter
from .triage import LEASE_EXPIRED_REASON, Admitted, must_run_alone, triage

CANCEL_TIMEOUT_S = 1.0
"""How long a cancelled handler has to clean up."""

YIELD_AFTER_S = 0.001
"""How long one task may call handlers back to back before it yields to the event loop."""

MAX_WAIT_S = 0.2
"""A claimed job that has not started within this time is released."""

SLOW_CLAIM_S = 0.8
"""If a claim takes longer than this, the excess is deducted from the time that its jobs may wait to start
(`MAX_WAIT_S`), because they may have been cancelled while the reply was delayed."""

SUSPECT_DELAY_S = (0.25, 5.0)
"""The range for how long a suspect waits while another is on trial. The wait grows with that trial's duration."""

log: logging.Logger = logging.getLogger("emq.worker")

Work = Callable[[Sequence[HeldJob]], Awaitable[Outcomes]]


class Dispatcher:
    """Runs a bounded number of handler calls concurrently, each with at most ``jobs_per_call`` jobs.

    While handlers are fast it prefetches jobs, so that they do not wait for claims. A job that does not start promptly
    is released, because another worker may be idle.

    A job with a single attempt runs at most once. The dispatcher marks it as started before it calls the handler, and
    dead-letters it if a lease expired after that mark.

    Args:
        work: runs the handler and returns an outcome for each job.
        jobs_per_call: the most jobs in one call.
        keeper: extends the leases of held jobs.
        starter: marks jobs as started.
        completer: settles jobs.
        options: the worker's options.
        records: stores what handlers record about their jobs.
        policies: resolves the options of each job.

    Attributes:
        suspect: a call that waits for its trial; see `emq.worker.isolation`. The worker claims nothing meanwhile.
        suspect_runs_alone: whether no other job may run during that trial.
        trial: the latest call that was given a trial.
        claim_bytes: the payload limit for a claim.
        finished: the number of jobs whose handler call has ended.
        changed: set when a call ends or a slot becomes free.
        dispatched: set when claimed jobs arrive.
    """

    def __init__(
        self,
        work: Work,
        jobs_per_call: int,
        keeper: LeaseKeeper,
        starter: Starter,
        completer: Completer,
        options: WorkerOptions,
        records: JobRecords,
        policies: Policies,
    ) -> None:
        self._work = work
        self._jobs_per_call = jobs_per_call
        self._starter = starter
        self._completer = completer
        self._options = options
        self._policies = policies
        self._calls = CallBuilder(jobs_per_call, keeper, records, self._cancel)
        self._prefetch = Prefetch(options, jobs_per_call)
        self._settler = Settler(keeper, completer, policies)
        # The loop guard's thread also takes calls from these two. The thread that removes a call owns it.
        self._waiting_calls: deque[Call] = deque()
        self._marking_calls: set[Call] = set()
        self._running_calls: dict[Slot, Call] = {}
        self._starting_slots: set[Slot] = set()
        self._context = copy_context()
        self._allowed_wait_s = MAX_WAIT_S
        self._overdue_timer: asyncio.TimerHandle | None = None
        self._released_at = -math.inf
        self.slots: SlotPool = SlotPool(options.concurrency or 1, self._on_slot_free)
        self.suspect: Call | None = None
        self.suspect_runs_alone: bool = False
        self.trial: Call | None = None
        self.claim_bytes: int = self._prefetch.claim_bytes
        self.changed: asyncio.Event = asyncio.Event()
        self.dispatched: asyncio.Event = asyncio.Event()
        self.claimed: int = 0
        self.finished: int = 0
        self.lease_ms: int = options.lease_ms

    @property
    def lost(self) -> int:
        """The number of jobs that were dropped because their leases were lost."""
        return self._settler.lost

    @property
    def cancelled(self) -> int:
        """The number of jobs that were dropped because they were cancelled."""
        return self._settler.cancelled

    @property
    def overdue(self) -> list[Overdue]:
        """The handlers that still run although their calls have ended, oldest first. Thread-safe."""
        return self._settler.overdue

    @property
    def capacity(self) -> int:
        """How many jobs the worker may claim now."""
        prefetch = self._prefetch.calls(self.slots.size)
        free_calls = self.slots.free + len(self._starting_slots) - len(self._waiting_calls) + prefetch
        # A worker with a single slot confirms its outcomes before it claims, so the next job sees them counted.
        is_serial = self.slots.size == self._jobs_per_call == 1
        max_unsettled = 1 if is_serial else 2 * (self.slots.size + prefetch) * self._jobs_per_call
        if (
            free_calls
            <= prefetch // 2  # claim in bulk: a claim per free slot takes longer than a fast handler
            or len(self._completer) >= max_unsettled
            or self._completer.releasing  # a claim now would overtake the jobs being released
        ):
            return 0
        limit = max(self._options.batch, min(prefetch * self._jobs_per_call, CLAIM_BATCH_SIZE))
        return min(free_calls * self._jobs_per_call, limit)

    @property
    def held(self) -> int:
        """The number of jobs that are running or waiting to start."""
        calls = (*self.running, *self._waiting_calls, self.suspect)
        return sum(len(call.jobs) for call in calls if call) + len(self._settler.withheld)

    @property
    def busy(self) -> bool:
        """Whether any job other than the suspect is waiting, running or unsettled."""
        return bool(
            self._waiting_calls or self._running_calls or self._settler.withheld or len(self._completer)
        )

    @property
    def is_idle(self) -> bool:
        """Whether the worker has no job and no running handler. Only :meth:`dispatch` ends this state."""
        return not (self.busy or self.suspect or self.overdue)

    @property
    def has_trial(self) -> bool:
        """Whether a suspect's trial has begun and is not over. Thread-safe."""
        return (trial := self.trial) is not None and bool(trial.jobs)

    @property
    def is_postponing(self) -> bool:
        """Whether a postponed suspect is not yet back in the queue."""
        return self._completer.postponing

    @property
    def running(self) -> list[Call]:
        """The calls that have started. Thread-safe."""
        return list(self._running_calls.values())

    def dispatch(self, claims: Sequence[Claim], leased_at: float, *, start: bool = True) -> None:
        """Track the leases of claimed jobs, and queue the jobs for the handler.

        Args:
            leased_at: ``time.monotonic()`` from before the claim.
            start: if false, release the jobs instead.
        """
        self.claimed += len(claims)
        if claims:
            self.dispatched.set()
        # If older jobs were released while this claim was in flight, release these too, to preserve the job order.
        if not start or leased_at < self._released_at:
            self._completer.release([Ending.of(claim, Release.UNSTARTED) for claim in claims])
            return
        jobs, suspects = triage(claims, self._policies, self._completer)
        if suspects.claims:
            self._take_suspect(suspects, leased_at)
            if self.suspect_runs_alone:
                self._completer.release([Ending.of(claim, Release.UNSTARTED) for claim in jobs.claims])
                return
        if jobs.claims:
            self._prefetch.record_claim(jobs.claims)
            start_by = min(time.monotonic(), leased_at + SLOW_CLAIM_S) + self._allowed_wait_s
            self._enqueue(self._calls.build(jobs, leased_at, start_by))

    def start_suspect(self) -> None:
        """Start the suspect in the next free slot."""
        call, self.suspect = self.suspect, None
        if call is not None:
            call.start_by = time.monotonic() + self._allowed_wait_s
            self._enqueue([call])

    def postpone_suspect(self, delay_ms: int | None = None) -> None:
        """Schedule the suspect for later, without running it."""
        call, self.suspect = self.suspect, None
        if call is not None:
            jobs, call.jobs = call.jobs, ()
            self._settler.settle(jobs, {jobs[0].id: self._postponement(delay_ms)})

    def return_suspect(self, reason: Release) -> None:
        """Release the suspect without running it."""
        call, self.suspect = self.suspect, None
        if call is not None:
            jobs, call.jobs = call.jobs, ()
            self._settler.release(jobs, reason)

    def _take_suspect(self, suspects: Admitted, leased_at: float) -> None:
        """Keep the first suspect for a trial, and postpone the others."""
        claims, limits, timeouts = suspects
        if self.suspect is None:
            (self.suspect,) = self._calls.build(
                Admitted(claims[:1], limits[:1], timeouts[:1]), leased_at, math.inf
            )
            self.suspect_runs_alone = must_run_alone(claims[0], limits[0])
            claims = claims[1:]
        self._completer.settle([Ending.of(claim, self._postponement()) for claim in claims])

    def _postponement(self, delay_ms: int | None = None) -> Postponed:
        if delay_ms is None:
            trial = self.trial
            trial_s = time.monotonic() - trial.started_at if trial is not None and trial.slot else 0.0
            shortest_s, longest_s = SUSPECT_DELAY_S
            # A random delay spreads the suspects out, so that one is due soon after each trial ends.
            delay_ms = int(min(max(shortest_s, trial_s / 4), longest_s) * random.uniform(500, 1_500))
        return Postponed(delay_ms)

    def _enqueue(self, calls: Sequence[Call]) -> None:
        self._context = copy_context()
        self._waiting_calls += calls
        if self.slots.free:
            # Double the allowed wait until a call starts, which resets it. Otherwise a loop that lags by more than
            # MAX_WAIT_S would never start a job.
            self._allowed_wait_s *= 2
        self._fill_slots()
        if self._overdue_timer is None:
            self._watch_waiting()

    def release_waiting(self) -> None:
        """Release every job that has not started. Thread-safe."""
        jobs: list[HeldJob] = []
        for take in (self._marking_calls.pop, self._waiting_calls.popleft):
            with contextlib.suppress(LookupError):
                while True:
                    call = take()
                    jobs += call.jobs
                    call.jobs = ()
        if jobs:
            self._released_at = time.monotonic()
            self._prefetch.record_wait(MAX_WAIT_S)
            self._settler.release(jobs, Release.UNSTARTED)

    def release_overdue(self, *, is_blocked: bool = False) -> None:
        """If the first waiting job is overdue, release all waiting jobs, to preserve their order. Thread-safe.

        Args:
            is_blocked: the event loop is blocked, so a job that waits for its start mark can be overdue too.
        """
        with contextlib.suppress(IndexError):
            marking_calls = list(self._marking_calls) if is_blocked else ()
            if time.monotonic() >= (marking_calls or self._waiting_calls)[0].start_by:
                self.release_waiting()

    async def idle(self) -> None:
        """Wait until no job is running or waiting to start."""
        while self._running_calls or self._waiting_calls or self._settler.withheld:
            self.changed.clear()
            await self.changed.wait()

    async def interrupt(self) -> None:
        """Cancel the running handlers, wait briefly for their cleanup, and give up every held job.

        A job whose handler had already timed out is charged for that. The others are released.
        """
        self.return_suspect(Release.UNSTARTED)
        self.release_waiting()
        if self._overdue_timer is not None:
            self._overdue_timer.cancel()
        for call in self.running:
            self._cancel_timer(call)
            call.override = call.override or Release.INTERRUPTED
        tasks = [slot.task for slot in (*self._running_calls, *self._starting_slots)]
        for task in tasks:
            task.cancel()
        try:
            if tasks:
                await asyncio.wait(tasks, timeout=CANCEL_TIMEOUT_S)
        finally:
            for slot in [slot for slot in self._running_calls if not slot.task.done()]:
                self._abandon(slot)
            self._settler.settle_overdue(even_if_running=True)

    def ending(self, job: HeldJob, outcome: Outcome) -> Ending:
        """Return the `Ending` that settles a job with ``outcome``. The lease is kept until the server confirms it."""
        return self._settler.ending(job, outcome)

    def stopping_jobs(self) -> list[tuple[str, int, str]]:
        """Return the id, token and group of each lane job whose handler still runs without a lease."""
        jobs = [job for call in self.running for job in call.jobs if not job.lease.held]
        withheld = [end.job for end in self._settler.withheld if end.lease is None or not end.lease.held]
        return [(job.id, job.token, job.group) for job in (*jobs, *withheld) if job.group]

    def _watch_waiting(self) -> None:
        self._overdue_timer = None
        self.release_overdue()
        with contextlib.suppress(IndexError):
            wait_s = min(self._waiting_calls[0].start_by - time.monotonic(), MAX_WAIT_S)
            self._overdue_timer = asyncio.get_running_loop().call_later(wait_s, self._watch_waiting)

    def _fill_slots(self) -> None:
        for _ in range(min(self.slots.free, len(self._waiting_calls) - len(self._starting_slots))):
            slot = self.slots.take()
            slot.on_policy = self._apply_policy
            self._starting_slots.add(slot)
            slot.task = asyncio.create_task(self._run(slot), context=self._context.copy())
            slot.task.add_done_callback(partial(self._on_task_done, slot))

    async def _run(self, slot: Slot) -> None:
        """Run handler calls in one slot.

        Creating a task per call is expensive, so this task runs further calls as long as they are fast and leave no
        threads or context variables behind.
        """
        self._starting_slots.discard(slot)
        slot.enter()
        context, yield_at = copy_context(), time.monotonic() + YIELD_AFTER_S
        while (call := self._start_next(slot)) is not None:
            must_wait = call.has_single_attempt or self._policies.turn
            self._end_call(slot, await (self._wait_and_call if must_wait else self._call)(slot, call))
            if (
                slot.task.cancelling()
                or slot.threads
                or not slot.open
                or time.monotonic() > yield_at
                or not _same_context(copy_context(), context)
            ):
                return

    async def _call(self, slot: Slot, call: Call) -> Outcomes:
        """Call the handler with the jobs whose leases are still held."""
        jobs, self._allowed_wait_s = call.jobs, MAX_WAIT_S
        if len(jobs) != 1 or not jobs[0].lease.held:
            jobs = list(compress(jobs, held_flags([job.lease for job in jobs])))
        if call.timeout_s < math.inf:
            self._set_timer(slot, call.timeout_s, self._time_out)
        return await self._work(jobs) if jobs else {}

    async def _wait_and_call(self, slot: Slot, call: Call) -> Outcomes:
        """Call the handler once it is this call's turn, and the server knows of its start."""
        self._hold_back(call)
        async with self._policies.turn or contextlib.nullcontext():
            return await self._call(slot, call) if await self._mark_started(call) else {}

    def _hold_back(self, call: Call) -> None:
        """Treat a call that has a slot as unstarted, until `_mark_started` succeeds."""
        call.override = Release.UNSTARTED
        self._marking_calls.add(call)

    async def _mark_started(self, call: Call) -> bool:
        """Return whether a call may proceed. If not, its jobs have been released."""
        if call.jobs and not await self._starter.mark(call.jobs):
            self.release_waiting()
        try:
            self._marking_calls.remove(call)
        except KeyError:
            return False
        call.override, call.blocked_s = None, time.monotonic() - call.started_at
        return True

    def _start_next(self, slot: Slot) -> Call | None:
        """Start the next waiting call and return it, or return ``None`` if there is none to start.

        If the call has waited too long, as when an earlier handler blocked the loop, release all waiting jobs instead.
        """
        try:
            call = self._waiting_calls.popleft()
        except IndexError:
            return None
        call.started_at = time.monotonic()
        if call.started_at > call.start_by:
            self._waiting_calls.appendleft(call)
            self.release_waiting()
            return None
        call.slot, self._running_calls[slot] = slot, call
        slot.task.set_name(f"emq-{call.jobs[0].id}")
        return call

    async def _apply_policy(self, slot: Slot, job: HeldJob, policy: JobPolicy) -> HeldJob:
        """See `emq.worker.slots.apply_policy`."""
        call, policies = self._running_calls.get(slot), self._policies
        if call is None or self._jobs_per_call > 1 or call.jobs[0].lease is not job.lease:
            return job
        if call.override is not None or policies.has_policy(call.jobs[0], job.payload):
            return job
        policies.late[job.lease] = policy
        # The next claim is judged by the worker's limit, so a higher one could not take effect.
        limit = min(policy.max_attempts or job.max_attempts, job.max_attempts)
        # Change the list in place, because the handler's wrapper reads it to report a failure.
        cast("list[HeldJob]", call.jobs)[0] = call.jobs[0]._replace(max_attempts=limit)
        if call.may_have_run and policies.is_at_most_once(limit):
            raise Dead(LEASE_EXPIRED_REASON)
        if job.attempt > limit:
            raise Dead(f"no attempts left ({limit} of {limit} used)")
        if limit == 1 and not call.has_single_attempt:
            self._hold_back(call)
            if not await self._mark_started(call):
                del policies.late[job.lease]
                raise Later(0)
        if policy.timeout_ms is not None:
            call.timeout_s = policy.timeout_ms / 1000
            self._set_timer(slot, call.time_left_s, self._time_out)
        return job._replace(max_attempts=limit)

    def _set_timer(self, slot: Slot, seconds: float, callback: Callable[[Slot], None]) -> None:
        call = self._running_calls[slot]
        self._cancel_timer(call)
        call.timer = asyncio.get_running_loop().call_later(seconds, callback, slot)

    def _cancel_timer(self, call: Call) -> None:
        if call.timer is not None:
            call.timer.cancel()

    def _time_out(self, slot: Slot) -> None:
        call = self._running_calls[slot]
        if slot.task.done():
            return
        if (remaining_s := call.time_left_s) > 0:
            self._set_timer(slot, remaining_s, self._time_out)
            return
        reason = f"the handler took longer than {call.timeout_s * 1000:.0f} ms"
        stack = format_task_stack(slot.task) + slot.format_thread_stacks()
        log.warning(
            "%s for %s, and is cancelled. It waited here:\n%s",
            reason,
            describe_jobs(call.jobs),
            stack,
            extra={"event_key": "emq.worker.timeout"},
        )
        call.override = Again(error=reason, traceback=stack)
        self._cancel(slot)

    def _cancel(self, slot: Slot) -> None:
        slot.task.cancel()
        self._set_timer(slot, min(CANCEL_TIMEOUT_S, self._options.lease_ms / 2000), self._abandon)

    def _abandon(self, slot: Slot) -> None:
        """Stop waiting for a handler that ignores its cancellation: end its call and close its slot."""
        jobs = self._running_calls[slot].jobs
        log.error(
            "the handler of %s ignored its cancellation and was abandoned",
            describe_jobs(jobs),
            extra={"event_key": "emq.worker.handler_abandoned"},
        )
        slot.task.cancel()  # cancel again, in case the handler is stuck in its cleanup code
        self._end_call(slot, {}, abandoned=True)
        self.slots.close(slot)

    def _on_task_done(self, slot: Slot, task: asyncio.Task[None]) -> None:
        if not task.cancelled() and (error := task.exception()) is not None:
            log.error(
                "internal error in the worker; the leases of its jobs will expire",
                exc_info=error,
                extra={"event_key": "emq.worker.internal_error"},
            )
        self._starting_slots.discard(slot)
        try:
            self._end_call(slot, {})
        finally:
            self.slots.close(slot)
        if self._settler.overdue:  # an abandoned handler has no slot left to free
            self._on_slot_free()

    def _on_slot_free(self) -> None:
        self._settler.settle_overdue()
        self._fill_slots()
        self.changed.set()

    def _end_call(self, slot: Slot, outcomes: Outcomes, abandoned: bool = False) -> None:
        """Settle the jobs of the slot's call, if it still has one."""
        if (call := self._running_calls.pop(slot, None)) is None:
            return
        if call.timer is not None:
            call.timer.cancel()
        self._prefetch.record_call(time.monotonic() - call.started_at)
        # Each lease refers to its call. Breaking the cycle frees the jobs without the garbage collector.
        jobs, call.jobs, call.slot = call.jobs, (), None
        self.finished += len(jobs)
        override = call.override
        try:
            if override is not None:
                if isinstance(override, Release):
                    self._settler.release(jobs, override)
                    return
                outcomes = dict.fromkeys([job.id for job in jobs], override)
            if abandoned or slot.threads:
                self._settler.settle_running(
                    Overdue(jobs, time.monotonic(), override is not None, slot), outcomes
                )
            else:
                self._settler.settle(jobs, outcomes)
        finally:
            if self._policies.late and jobs:
                self._policies.late.pop(jobs[0].lease, None)
            self.changed.set()  # wake the claim loop last, so that the settlement is sent before a claim


def _same_context(first: Context, second: Context) -> bool:
    """Return whether two contexts hold the same objects. Compare by identity, because ``==`` could run user code."""
    if (size := len(first)) != len(second):
        return False
    # A context of size 1 holds only the worker's own slot variable, so there is nothing to compare.
    return size == 1 or all(second.get(var) is value for var, value in first.items())
