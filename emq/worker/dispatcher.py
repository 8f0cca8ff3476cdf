"""Runs a worker's handler on claimed jobs, within the concurrency limit, and passes the outcomes to the completer."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import math
import time
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from contextvars import Context, copy_context
from dataclasses import dataclass
from functools import partial
from itertools import compress, repeat

from ..queue.batches import CLAIM_SLICE
from ..results import DONE, Again, Claim, Dead, Later, Outcome, Suspect
from .completer import Completer, Ending, Release
from .handlers import Outcomes, describe_jobs, format_task_stack
from .job import HeldJob, JobRecords
from .lease import Lease, held_flags
from .lease_keeper import LeaseKeeper
from .options import WorkerOptions
from .policy import Policies
from .slots import Slot, SlotPool

CANCEL_TIMEOUT_S = 1.0
"""How long a cancelled handler has to clean up."""

YIELD_AFTER_S = 0.001
"""How long one task may call handlers back to back before it yields to the event loop."""

PREFETCH_WINDOW_S = 0.02
"""The worker prefetches as many jobs as it expects to start within this time."""

MAX_WAIT_S = 0.2
"""A claimed job that has not started within this time is released."""

SLOW_CLAIM_S = 0.8
"""If a claim takes longer than this, the excess is deducted from the time that its jobs may wait to start
(`MAX_WAIT_S`), because they may have been cancelled while the reply was delayed."""

CLAIM_BATCH_SIZE = CLAIM_SLICE["lanes+pending"]
MAX_PREFETCHED = 2 * CLAIM_BATCH_SIZE
"""The default prefetch limit: two full claims of jobs, so that the worker can run one batch while it claims the
next."""

ISOLATE_AFTER_EXPIRIES = 2
"""A job runs alone after this many expired leases. A single expiry usually means a killed worker, not a bad job."""

LEASE_EXPIRED_REASON = (
    "its lease expired, so its handler may have run; a job with a single attempt is not run again"
)
INTERRUPTED_REASON = "its handler was interrupted by a shutdown; a job with a single attempt is not run again"
"""The reasons for dead-lettering a job that runs at most once."""

log: logging.Logger = logging.getLogger("emq.worker")

Work = Callable[[Sequence[HeldJob]], Awaitable[Outcomes]]


@dataclass(eq=False, slots=True)
class Call:
    """One call of the handler, waiting or running. Times are in seconds of ``time.monotonic()``."""

    start_by: float
    cancel: Callable[[Slot], None]
    jobs: Sequence[HeldJob] = ()
    slot: Slot | None = None
    started_at: float = 0.0
    timeout_s: float = math.inf
    blocked_s: float = 0.0  # how long other code has blocked the event loop during this call
    lost: int = 0
    timer: asyncio.TimerHandle | None = None
    override: Again | Release | None = None  # set on timeout or shutdown; replaces the handler's outcome

    @property
    def time_left_s(self) -> float:
        """The time until the call times out."""
        return self.started_at + self.timeout_s + self.blocked_s - time.monotonic()

    def on_lease_lost(self, lease: Lease) -> None:
        """Count a lost lease, and cancel the call once the leases of all its jobs are lost."""
        self.lost += 1
        if self.lost == len(self.jobs) and self.slot is not None and self.override is None:
            self.cancel(self.slot)


class Dispatcher:
    """Runs a bounded number of handler calls concurrently, each with at most ``jobs_per_call`` jobs.

    While handlers are fast it prefetches jobs, so that they do not wait for claims. A job that does not start promptly
    is released, because another worker may be idle.

    A job with a single attempt runs at most once. The server does not know whether a claimed job has started, so the
    dispatcher dead-letters such a job after any expired lease, and always releases one that it knows has not started.

    Args:
        work: runs the handler and returns an outcome for each job.
        jobs_per_call: the most jobs in one call.
        keeper: extends the leases of held jobs.
        completer: settles jobs.
        options: the worker's options.
        records: stores what handlers record about their jobs.
        policies: resolves the options of each job.

    Attributes:
        suspect: a call that waits to run alone. The worker claims nothing while there is one.
        changed: set when a call ends or a slot becomes free.
    """

    def __init__(
        self,
        work: Work,
        jobs_per_call: int,
        keeper: LeaseKeeper,
        completer: Completer,
        options: WorkerOptions,
        records: JobRecords,
        policies: Policies,
    ) -> None:
        self._work = work
        self._jobs_per_call = jobs_per_call
        self._keeper = keeper
        self._completer = completer
        self._options = options
        self._records = records
        self._policies = policies
        self._max_prefetched = (
            max(1, MAX_PREFETCHED // jobs_per_call)
            if options.prefetch is None
            else options.prefetch // jobs_per_call
        )
        # A job with this attempt limit runs at most once. No job has a limit of 0, so 0 turns that rule off.
        self._at_most_once_limit = 0 if options.rerun_interrupted else 1
        self._may_prefetch = True
        # The loop guard's thread also takes calls from this deque. The thread that pops a call owns it.
        self._waiting_calls: deque[Call] = deque()
        self._running_calls: dict[Slot, Call] = {}
        self._starting_slots: set[Slot] = set()
        self._context = copy_context()
        self._call_duration_s = math.inf
        self._allowed_wait_s = MAX_WAIT_S
        self._overdue_timer: asyncio.TimerHandle | None = None
        self._released_at = -math.inf
        self.slots: SlotPool = SlotPool(options.concurrency or 1, self._on_slot_free)
        self.suspect: Call | None = None
        self.changed: asyncio.Event = asyncio.Event()
        self.claimed: int = 0
        self.lost: int = 0
        self.cancelled: int = 0

    @property
    def capacity(self) -> int:
        """How many jobs the worker may claim now."""
        prefetch = self._prefetch_calls
        free_calls = self.slots.free + len(self._starting_slots) - len(self._waiting_calls) + prefetch
        if (
            free_calls
            <= prefetch // 2  # claim in bulk: a claim per free slot takes longer than a fast handler
            or len(self._completer) >= 2 * (self.slots.size + prefetch) * self._jobs_per_call
            or self._completer.releasing  # a claim now would overtake the jobs being released
        ):
            return 0
        limit = max(self._options.batch, min(prefetch * self._jobs_per_call, CLAIM_BATCH_SIZE))
        return min(free_calls * self._jobs_per_call, limit)

    @property
    def held(self) -> int:
        """The number of jobs that are running or waiting to start."""
        return sum(len(call.jobs) for call in (*self.running, *self._waiting_calls, self.suspect) if call)

    @property
    def busy(self) -> bool:
        """Whether any job other than the suspect is waiting, running or unsettled."""
        return bool(self._waiting_calls or self._running_calls or len(self._completer))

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
        # If older jobs were released while this claim was in flight, release these too, to preserve the job order.
        if not start or leased_at < self._released_at:
            self._completer.release([Ending(claim.id, claim.token, Release.UNSTARTED) for claim in claims])
            return
        claims, limits, timeouts = self._dead_letter_exhausted(claims)
        if not claims:
            return
        self._context = copy_context()
        # Unless `prefetch` is set, do not prefetch jobs that run at most once: a crash would dead-letter them although
        # they never started.
        self._may_prefetch = self._options.prefetch is not None or self._at_most_once_limit not in limits
        if (index := self._first_suspect(claims, limits)) is not None:
            (self.suspect,) = self._build_calls(
                [claims[index]], [limits[index]], [timeouts[index]], leased_at
            )
            self.suspect.start_by = math.inf
            other_claims = [*claims[:index], *claims[index + 1 :]]
            self._completer.release(
                [Ending(claim.id, claim.token, Release.UNSTARTED) for claim in other_claims]
            )
            return
        self._waiting_calls += self._build_calls(claims, limits, timeouts, leased_at)
        if self.slots.free:
            # Double the allowed wait until a call starts, which resets it. Otherwise a loop that lags by more than
            # MAX_WAIT_S would never start a job.
            self._allowed_wait_s *= 2
        self._fill_slots()
        if self._overdue_timer is None:
            self._watch_waiting()

    def start_suspect(self) -> None:
        """Start the call that was waiting to run alone."""
        call, self.suspect = self.suspect, None
        if call is not None:
            self._waiting_calls.append(call)
            self._fill_slots()

    def return_suspect(self, outcome: Later | Release) -> None:
        """Return the suspect to the queue without running it."""
        call, self.suspect = self.suspect, None
        if call is not None and isinstance(outcome, Release):
            self._release(call.jobs, outcome)
        elif call is not None and isinstance(outcome, Later):
            self._settle(call.jobs, {job.id: outcome for job in call.jobs})

    def release_waiting(self) -> None:
        """Release every job that has not started. Thread-safe."""
        jobs: list[HeldJob] = []
        with contextlib.suppress(IndexError):
            while True:
                jobs += self._waiting_calls.popleft().jobs
        if jobs:
            self._released_at = time.monotonic()
            # Stop prefetching until handlers are fast again.
            self._call_duration_s = max(self._call_duration_s, MAX_WAIT_S)
            self._release(jobs, Release.UNSTARTED)

    def release_overdue(self) -> None:
        """If the first waiting job is overdue, release all waiting jobs, to preserve their order. Thread-safe."""
        with contextlib.suppress(IndexError):
            if time.monotonic() >= self._waiting_calls[0].start_by:
                self.release_waiting()

    async def idle(self) -> None:
        """Wait until no job is running or waiting to start."""
        while self._running_calls or self._waiting_calls:
            self.changed.clear()
            await self.changed.wait()

    async def interrupt(self) -> None:
        """Cancel the running handlers, wait briefly for their cleanup, and give up every held job."""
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

    def ending(self, job: HeldJob, outcome: Outcome) -> Ending:
        """Return the `Ending` that settles a job with ``outcome``. The lease is kept until the server confirms it."""
        delay_ms = 0
        if isinstance(outcome, Again):
            delay_ms = self._policies.delay_of(job) if outcome.delay_ms is None else outcome.delay_ms
        return Ending(job.id, job.token, outcome, delay_ms, job.max_attempts, job.lease)

    @property
    def _prefetch_calls(self) -> int:
        """How many calls may wait for a slot: as many as recent calls would finish in ``PREFETCH_WINDOW_S``."""
        if self._call_duration_s > PREFETCH_WINDOW_S or not self._may_prefetch:
            return 0
        return min(
            int(self.slots.size * PREFETCH_WINDOW_S / max(self._call_duration_s, 1e-6)), self._max_prefetched
        )

    def _dead_letter_exhausted(
        self, claims: Sequence[Claim]
    ) -> tuple[Sequence[Claim], list[int], list[float]]:
        """Dead-letter the claims that have no attempt left. Return the others, with their limits and timeouts."""
        limits, timeouts = self._policies.limits(claims)
        is_runnable = [
            claim.token - claim.uncounted <= limit for claim, limit in zip(claims, limits, strict=True)
        ]
        if all(is_runnable) and Suspect not in map(type, claims):
            return claims, limits, timeouts
        for index, (claim, limit) in enumerate(zip(claims, limits, strict=True)):
            if limit == self._at_most_once_limit and isinstance(claim, Suspect) and claim.excused:
                is_runnable[index] = False
                self._dead_letter(claim, LEASE_EXPIRED_REASON)
            elif not is_runnable[index]:
                self._dead_letter(
                    claim,
                    f"no attempts left ({claim.attempt - 1} of {limit} used): "
                    "its lease expired, so it may be crashing its workers",
                )
        return (
            list(compress(claims, is_runnable)),
            list(compress(limits, is_runnable)),
            list(compress(timeouts, is_runnable)),
        )

    def _dead_letter(self, job: Claim | HeldJob, reason: str) -> None:
        log.warning("dead-lettering %s: %s", job.id, reason, extra={"event_key": "emq.worker.dead_lettered"})
        self._completer.settle([Ending(job.id, job.token, Dead(reason))])

    def _first_suspect(self, claims: Sequence[Claim], limits: Sequence[int]) -> int | None:
        """Return the index of the first job that must run in isolation, or ``None``. At-most-once jobs are exempt."""
        if Suspect in map(type, claims):
            for index, (claim, limit) in enumerate(zip(claims, limits, strict=True)):
                if (
                    isinstance(claim, Suspect)
                    and limit != self._at_most_once_limit
                    and claim.strikes >= min(ISOLATE_AFTER_EXPIRIES, limit)
                ):
                    return index
        return None

    def _build_calls(
        self, claims: Sequence[Claim], limits: Sequence[int], timeouts: Sequence[float], leased_at: float
    ) -> list[Call]:
        size, start_by = (
            self._jobs_per_call,
            min(time.monotonic(), leased_at + SLOW_CLAIM_S) + self._allowed_wait_s,
        )
        starts = range(0, len(claims), size)
        calls = list(map(Call, repeat(start_by, len(starts)), repeat(self._cancel)))
        on_lost = [calls[index // size].on_lease_lost for index in range(len(claims))]
        ids, tokens = [claim.id for claim in claims], [claim.token for claim in claims]
        leases = self._keeper.track_many(zip(ids, tokens, on_lost, strict=True), leased_at)
        jobs = _held_jobs(claims, limits, leases, self._records)
        has_timeout = min(timeouts) < math.inf
        for index, call in zip(starts, calls, strict=True):
            call.jobs = jobs[index : index + size]
            if has_timeout:
                call.timeout_s = max(timeouts[index : index + size])
        return calls

    def _watch_waiting(self) -> None:
        self._overdue_timer = None
        self.release_overdue()
        with contextlib.suppress(IndexError):
            wait_s = min(self._waiting_calls[0].start_by - time.monotonic(), MAX_WAIT_S)
            self._overdue_timer = asyncio.get_running_loop().call_later(wait_s, self._watch_waiting)

    def _fill_slots(self) -> None:
        for _ in range(min(self.slots.free, len(self._waiting_calls) - len(self._starting_slots))):
            slot = self.slots.take()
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
            held_jobs = (
                call.jobs
                if len(call.jobs) == 1 and call.jobs[0].lease.held
                else self._startable_jobs(call.jobs)
            )
            outcomes = await self._work(held_jobs) if held_jobs else {}
            self._end_call(slot, outcomes)
            if (
                slot.task.cancelling()
                or slot.threads
                or not slot.open
                or time.monotonic() > yield_at
                or not _same_context(copy_context(), context)
            ):
                return

    def _startable_jobs(self, jobs: Sequence[HeldJob]) -> list[HeldJob]:
        """Return the jobs whose leases are still held. The other jobs are not started."""
        lease_flags = held_flags([job.lease for job in jobs])
        if not all(lease_flags):
            self._release_lost([job for job, is_held in zip(jobs, lease_flags, strict=True) if not is_held])
        return list(compress(jobs, lease_flags))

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
        call.slot, self._running_calls[slot], self._allowed_wait_s = slot, call, MAX_WAIT_S
        slot.task.set_name(f"emq-{call.jobs[0].id}")
        if call.timeout_s < math.inf:
            self._set_timer(slot, call.timeout_s, self._time_out)
        return call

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
        stack = format_task_stack(slot.task)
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
        self._end_call(slot, {})
        self.slots.close(slot)
        for job in jobs:
            job.lease.lose()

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

    def _on_slot_free(self) -> None:
        self._fill_slots()
        self.changed.set()

    def _end_call(self, slot: Slot, outcomes: Outcomes) -> None:
        """Settle the jobs of the slot's call, if it still has one."""
        if (call := self._running_calls.pop(slot, None)) is None:
            return
        if call.timer is not None:
            call.timer.cancel()
        # Update the duration estimate that controls prefetching. It rises immediately after one slow call, but falls
        # only gradually after fast calls.
        duration_s = time.monotonic() - call.started_at
        self._call_duration_s = (
            0.8 * self._call_duration_s + 0.2 * duration_s
            if duration_s < self._call_duration_s < math.inf
            else duration_s
        )
        # Each lease refers to its call. Breaking the cycle frees the jobs without the garbage collector.
        jobs, call.jobs, call.slot = call.jobs, (), None
        if slot.threads and slot.task.cancelling():
            log.warning(
                "the handler of %s was cancelled, but its thread keeps a slot until it returns",
                describe_jobs(jobs),
                extra={"event_key": "emq.worker.thread_still_running"},
            )
        try:
            if call.override is None:
                self._settle(jobs, outcomes)
            else:
                self._settle_cancelled(jobs, call.override, bool(slot.threads))
        finally:
            self.changed.set()  # wake the claim loop last, so that the settlement is sent before a claim

    def _settle_cancelled(self, jobs: Sequence[HeldJob], outcome: Again | Release, has_threads: bool) -> None:
        if isinstance(outcome, Release):
            self._release(jobs, outcome)
        else:
            self._settle(jobs, dict.fromkeys([job.id for job in jobs], outcome))
        if has_threads or isinstance(outcome, Release):
            self._keeper.untrack(*(job.lease for job in jobs))
            for job in jobs:
                job.lease.lose()  # a thread cannot be cancelled, but it can check its lease

    def _settle(self, jobs: Sequence[HeldJob], outcomes: Outcomes) -> None:
        if len(jobs) == 1 and outcomes.get(jobs[0].id) is DONE and jobs[0].lease.held:
            self._completer.complete(jobs)
            return
        lease_flags = held_flags([job.lease for job in jobs])
        if all(lease_flags) and list(outcomes.values()).count(DONE) == len(jobs):
            self._completer.complete(jobs)
            return
        endings: list[Ending] = []
        for job, is_held in zip(jobs, lease_flags, strict=True):
            if is_held and job.id in outcomes:
                endings.append(self.ending(job, outcomes[job.id]))
            else:
                self._drop(job, is_held)
        if endings:
            self._completer.settle(endings)

    def _release(self, jobs: Sequence[HeldJob], reason: Release) -> None:
        endings: list[Ending] = []
        for job, is_held in zip(jobs, held_flags([job.lease for job in jobs]), strict=True):
            self._drop(job, is_held)
            if is_held and reason is Release.INTERRUPTED and job.max_attempts == self._at_most_once_limit:
                self._dead_letter(job, INTERRUPTED_REASON)
            elif is_held:
                endings.append(Ending(job.id, job.token, reason))
            elif reason is Release.UNSTARTED:
                self._release_lost([job])
        self._completer.release(endings)

    def _release_lost(self, unstarted_jobs: Sequence[HeldJob]) -> None:
        """Release unstarted at-most-once jobs whose leases were lost, so that they are not dead-lettered.

        This works after a lease has expired, because a fencing token stays valid until the job's next claim.
        """
        self._completer.release(
            [
                Ending(job.id, job.token, Release.UNSTARTED)
                for job in unstarted_jobs
                if job.max_attempts == self._at_most_once_limit and not job.lease.cancelled
            ]
        )

    def _drop(self, job: HeldJob, is_held: bool) -> None:
        self.cancelled += job.lease.cancelled
        self.lost += not is_held and not job.lease.cancelled
        self._keeper.untrack(job.lease)


def _same_context(first: Context, second: Context) -> bool:
    """Return whether two contexts hold the same objects. Compare by identity, because ``==`` could run user code."""
    if (size := len(first)) != len(second):
        return False
    # A context of size 1 holds only the worker's own slot variable, so there is nothing to compare.
    return size == 1 or all(second.get(var) is value for var, value in first.items())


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
