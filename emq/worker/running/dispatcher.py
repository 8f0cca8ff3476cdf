"""Runs a worker's handler on claimed jobs, within the concurrency limit, and passes the outcomes to the settler.

docs/contributing/emq/workers.md describes the states that a job passes through here.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import math
import time
from collections import deque
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from contextvars import Context, copy_context
from functools import partial
from operator import is_
from typing import Any, cast

from ...app.job import HeldJob, JobRecords
from ...results import Again, Claim
from ...support.background import in_context, start_task
from ..carrying import about_job
from ..claiming import isolation
from ..claiming.call import Call, CallBuilder
from ..claiming.prefetch import CLAIM_BATCH_SIZE, Prefetch
from ..claiming.starter import Starter
from ..claiming.triage import must_run_alone, triage
from ..handlers import BatchFailed, Outcomes, Work, describe_jobs, format_task_stack
from ..interruptions import Interrupted
from ..leasing.lease_keeper import LeaseKeeper
from ..options import WorkerOptions
from ..policy import Admitted, Policies
from ..settling.completer import Completer
from ..settling.endings import Ending, Release
from ..settling.settler import Overdue, Settler
from ..slots import Slot, SlotPool, on_loop
from ..workload import Workload
from .driver import Driver
from .health import has_stuck_handler
from .held_back import HeldBack
from .splitting import Split
from .tally import Tally
from .timeouts import Timeouts

CANCEL_TIMEOUT_S = 1.0
"""How long a cancelled handler has to clean up."""

YIELD_AFTER_S = 0.001
"""How long one task may call handlers back to back before it yields to the event loop."""

MAX_WAIT_S = 0.2
"""A claimed job that has not started within this time is released."""

SLOW_CLAIM_S = 0.8
"""A claimed job may normally wait `MAX_WAIT_S` to start. If the claim request took longer than `SLOW_CLAIM_S`, the
excess is deducted from that time, because the job may have been cancelled while the reply was delayed.
"""

log: logging.Logger = logging.getLogger("emq.worker")


class Dispatcher:
    """Runs a bounded number of handler calls concurrently, each with at most ``jobs_per_call`` jobs.

    Each call needs a *slot*, which is one unit of the worker's concurrency, and is *waiting* until a slot is free.
    While handlers are fast, the worker claims jobs in advance, so that a free slot does not have to wait for a claim.
    A job that does not start promptly is released back to the queue, because another worker may be idle.

    A call is *running* as soon as it has a slot, unless it is `HeldBack`.

    A `Driver` runs blocking calls in their slot's thread, which also ends them and takes the next. The event loop
    must recall that driver before it cancels a call.

    Args:
        work: runs the handler and returns an outcome for each job, or raises `BatchFailed`.
        jobs_per_call: the most jobs in one call.
        keeper: extends the leases of held jobs.
        starter: marks jobs as started.
        isolator: prepares the trials of suspects.
        completer: settles jobs.
        options: the worker's options.
        records: stores what handlers report about their jobs, such as progress and checkpoints.
        policies: resolves the options of each job.
        may_drive: whether ``work`` needs the event loop only where the workload does.

    Attributes:
        claimed: the number of jobs that were dispatched.
        changed: set when a call ends or a slot becomes free.
    """

    def __init__(
        self,
        work: Work,
        jobs_per_call: int,
        keeper: LeaseKeeper,
        starter: Starter,
        isolator: isolation.Isolator,
        completer: Completer,
        options: WorkerOptions,
        records: JobRecords,
        policies: Policies,
        may_drive: bool = False,
    ) -> None:
        self._work = work
        self._jobs_per_call = jobs_per_call
        self._completer = completer
        self._options = options
        self._policies = policies
        batching = policies.workload.batching(records.queue)
        fits_batch = batching.fits if batching else None
        are_blocking = (policies.workload if may_drive else Workload()).are_blocking
        self._calls = CallBuilder(jobs_per_call, keeper, records, self._cancel, are_blocking, fits_batch)
        # Other threads also remove waiting and held-back calls. Whichever thread removes a call is responsible for
        # it, so no call is both started and released.
        self._waiting_calls: deque[Call] = deque()
        self._held_back = HeldBack(policies.workload, starter, isolator, self.release_waiting)
        self._call_by_slot: dict[Slot, Call] = {}
        self._starting_slots: set[Slot] = set()
        self._drivers: dict[Slot, Driver] = {}
        self._timeouts = Timeouts(lambda: self.running, lambda: self.is_idle, self._time_out)
        self._context = copy_context()
        self._allowed_wait_s = MAX_WAIT_S
        self._waiting_timer: asyncio.TimerHandle | None = None
        self._released_at = -math.inf
        # Last attempts take one call each, so a slow batch handler cannot start a whole batch of them in time. Once
        # some were released, the worker claims one job for each free call, until it gets a job that can share a call.
        self._claims_singly = False
        self.prefetch: Prefetch = Prefetch(options, jobs_per_call)
        self.settler: Settler = Settler(keeper, completer, policies)
        self.slots: SlotPool = SlotPool(records.queue, cast(int, options.concurrency), self._on_slot_free)
        self.tally: Tally = Tally(has_names=jobs_per_call == 1 or batching is not None)
        self.claimed: int = 0
        self.changed: asyncio.Event = asyncio.Event()

    @property
    def capacity(self) -> int:
        """How many jobs the worker may claim now."""
        prefetch = self.prefetch.calls(self.slots.size)
        free_calls = self.slots.free + len(self._starting_slots) - len(self._waiting_calls) + prefetch
        # A worker with a single slot claims its next job only after the server has confirmed the previous outcome.
        # The next job therefore sees that outcome in the queue's counts.
        is_serial = self.slots.size == self._jobs_per_call == 1
        max_unsettled = 1 if is_serial else 2 * (self.slots.size + prefetch) * self._jobs_per_call
        if (
            # Wait until many jobs can be claimed at once, because one claim for each free slot would take longer than
            # a fast handler does.
            free_calls <= prefetch // 2
            or len(self._completer) >= max_unsettled
            # Released jobs return to their old places in the queue. A claim that is made before they are back would
            # take the jobs behind them, which would then run out of order.
            or self._completer.releasing
        ):
            return 0
        limit = max(
            self._options.batch, min(prefetch, CLAIM_BATCH_SIZE // self._jobs_per_call) * self._jobs_per_call
        )
        return min(free_calls * (1 if self._claims_singly else self._jobs_per_call), limit)

    @property
    def running(self) -> list[Call]:
        """The calls that have a slot. Thread-safe."""
        return list(self._call_by_slot.values())

    @property
    def held(self) -> int:
        """The number of jobs that are waiting, held back or running.

        It includes the jobs that cannot be settled yet, because their handler is still running after a timeout or
        cancellation.
        """
        calls = (*self._waiting_calls.copy(), *self.running)
        return sum(len(call.jobs) for call in calls) + len(self.settler.withheld)

    @property
    def is_idle(self) -> bool:
        """Whether the worker has no job and no running handler. Only :meth:`dispatch` ends this state."""
        return not (self.count_unfinished() or self.settler.overdue)

    @property
    def has_stuck_handler(self) -> bool:
        """Whether the worker is stuck because of a handler that it could not stop. Thread-safe."""
        return has_stuck_handler(self.settler.overdue, self.slots.size, self._options.lease_ms)

    def count_finishing(self) -> int:
        """Return the number of running jobs that a shutdown waits for. Thread-safe."""
        return sum(self._policies.must_finish(job) for call in self.running for job in call.jobs)

    def count_unfinished(self) -> int:
        """Return the number of jobs that are held or unsettled. It may be too high while threads drive calls."""
        # A thread may be moving a call, which is then in no collection. Its driver is counted in its place.
        return len(self._drivers) + self.held + len(self._completer)

    def dispatch(self, claims: Sequence[Claim], leased_at: float, *, start: bool = True) -> None:
        """Track the leases of claimed jobs, and queue the jobs for the handler.

        Args:
            leased_at: ``time.monotonic()`` from before the claim.
            start: if false, release the jobs instead.
        """
        self.claimed += len(claims)
        # If older jobs were released while this claim was in flight, release these too, to preserve the job order.
        if not start or leased_at < self._released_at or isolation.in_progress():
            self._release_claims(claims)
            return
        start_by = min(time.monotonic(), leased_at + SLOW_CLAIM_S) + self._allowed_wait_s
        jobs, suspects = triage(claims, self._policies, self._completer)
        for suspect in suspects:
            self._try_suspect(suspect, leased_at, start_by)
        if isolation.in_progress():
            self._release_claims([claim for claim, _, _ in jobs])
        elif jobs:
            if self._claims_singly:
                self._claims_singly = all(
                    self._calls.needs_own_call(claim, limit) for claim, limit, _ in jobs
                )
            self.prefetch.record_claim(claims)
            self._enqueue(self._calls.build(jobs, leased_at, start_by))

    def release_waiting(self) -> None:
        """Release every job that is waiting or held back. Thread-safe."""
        # Threads may be starting the first waiting calls, so take them from the end. No job then overtakes another.
        calls = [*_take_all(self._held_back.calls.pop), *reversed(_take_all(self._waiting_calls.pop))]
        jobs = [job for call in calls for job in call.jobs]
        for call in calls:
            call.jobs = ()
        if jobs:
            self._released_at = time.monotonic()
            self._claims_singly = self._calls.needs_own_call(jobs[0], jobs[0].max_attempts)
            self.prefetch.record_wait(MAX_WAIT_S)
            self.settler.release(jobs, Release.UNSTARTED)

    def stop_starting(self) -> None:
        """Start no further call, and release the jobs that have not started."""
        for driver in self._drivers.values():
            driver.recall()
        self.release_waiting()
        self.changed.set()

    def release_late(self) -> None:
        """Call :meth:`release_waiting` if a job should have started by now. Thread-safe.

        The loop guard calls this from its own thread while the event loop is blocked.
        """
        calls = (*self._held_back.calls.copy(), *self._waiting_calls.copy())
        if any(time.monotonic() >= call.start_by for call in calls):
            self.release_waiting()

    async def idle(self) -> None:
        """Wait until the worker holds no job."""
        while self._call_by_slot or self._drivers or self.held:
            self.changed.clear()
            await self.changed.wait()

    async def interrupt(self) -> None:
        """Cancel the running handlers, wait briefly for their cleanup, and give up every held job.

        A job whose handler had already timed out is settled as a failed attempt. The other jobs are released.
        """
        self.stop_starting()
        self._timeouts.stop()
        for call in self.running:
            if call.timer is not None:
                call.timer.cancel()
            call.override = call.override or Release.INTERRUPTED
        tasks = {slot.task for slot in (*self._call_by_slot, *self._drivers, *self._starting_slots)}
        for task in tasks:
            task.cancel()
        try:
            if tasks:
                await asyncio.wait(tasks, timeout=CANCEL_TIMEOUT_S)
        finally:
            for slot in list(self._call_by_slot):
                self._abandon(slot)
            self.settler.settle_overdue(even_if_running=True)

    # From a claim to a slot

    def _release_claims(self, claims: Sequence[Claim]) -> None:
        self._completer.release([Ending.of(claim, Release.UNSTARTED) for claim in claims])

    def _try_suspect(self, suspect: Admitted, leased_at: float, start_by: float) -> None:
        """Queue a suspect for its trial, or postpone it if another trial is in progress in this process."""
        (call,), (claim, limit, _) = self._calls.build([suspect], leased_at, start_by), suspect
        is_alone = must_run_alone(claim, limit)
        if isolation.begin_trial(call, is_alone=is_alone, outlives_timeout=self._outlives_timeout):
            self._enqueue([call])
        else:
            self.settler.settle(call.jobs, {claim.id: isolation.postponement()})

    def _outlives_timeout(self, id: str) -> bool:
        """Return whether a job that timed out still waits for its thread, and may yet be settled. Thread-safe."""
        waiting = [ending.id for each in self.settler.overdue if each.timed_out for ending in each.endings]
        return id in waiting and not self.has_stuck_handler

    def _enqueue(self, calls: Sequence[Call]) -> None:
        self._context = copy_context()
        self._waiting_calls += calls
        self._timeouts.expect(min([call.timeout_s for call in calls]))
        if self.slots.free:
            # A slot is free, so only a lagging event loop can keep these calls from starting. If the loop always lagged
            # by more than MAX_WAIT_S, every claimed job would be released before it started. So let the jobs of the
            # next claim wait twice as long. The allowed wait is reset when a call starts.
            self._allowed_wait_s *= 2
        self._fill_slots()
        if self._waiting_timer is None:
            self._watch_waiting()

    def _watch_waiting(self) -> None:
        """Release all waiting jobs if the first one has missed its deadline to start. Otherwise check again later.

        They are all released so that the later jobs do not run before the first one.
        """
        self._waiting_timer = None
        with contextlib.suppress(IndexError):
            if (wait_s := min(self._waiting_calls[0].start_by - time.monotonic(), MAX_WAIT_S)) <= 0:
                self.release_waiting()
            else:
                self._waiting_timer = asyncio.get_running_loop().call_later(wait_s, self._watch_waiting)

    def _fill_slots(self) -> None:
        for _ in range(min(self.slots.free, len(self._waiting_calls) - len(self._starting_slots))):
            slot = self.slots.take()
            slot.on_start = self._start_with
            self._starting_slots.add(slot)
            slot.task = start_task(self._run(slot), context=self._context.copy())
            slot.task.add_done_callback(partial(self._on_task_done, slot))

    # In a slot

    async def _run(self, slot: Slot) -> None:
        """Run handler calls in one slot.

        Creating a task per call is expensive, so this task runs further calls as long as they are fast and leave no
        threads or context variables behind.
        """
        self._starting_slots.discard(slot)
        slot.enter()
        while (call := self._start_next(slot)) is not None:
            slot.task.set_name(f"emq-{call.claim.id}")
            self.slots.renew_decimal_context()
            context = copy_context()
            # A thread gains nothing by driving one call if it must give the slot back for the next.
            is_driven = call.is_blocking and self._is_next_blocking()
            self._end_call(slot, await (self._drive(slot, call) if is_driven else self._begin(slot, call)))
            if (
                slot.task.cancelling()
                or slot.threads
                or not slot.open
                or time.monotonic() > slot.resumed_at + YIELD_AFTER_S
                or not _same_context(copy_context(), context)
            ):
                return

    def _is_next_blocking(self) -> bool:
        """Return false if the first waiting call needs the event loop. Thread-safe."""
        try:
            return self._waiting_calls[0].is_blocking
        except IndexError:
            return True

    def _start_next(self, slot: Slot) -> Call | None:
        """Give the slot to the next waiting call and return it, or ``None`` if there is none to start. Thread-safe.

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
        call.slot, slot.call, self._call_by_slot[slot] = slot, call, call
        return call

    async def _drive(self, slot: Slot, call: Call) -> Outcomes:
        driver = self._drivers[slot] = Driver(slot, self._begin, self._advance)
        try:
            return await driver.run(call)
        finally:
            driver.recall()  # someone else may have cancelled this task, as `asyncio.run` does when it ends
            del self._drivers[slot]

    def _advance(self, slot: Slot, outcomes: Outcomes) -> Call | None:
        """In a slot's thread, end the slot's call. Start and return the next one, if this thread should run it."""
        self._settle(self._call_by_slot.pop(slot), outcomes)
        if self.slots.has_waiting_work:  # those calls are earlier in the queue
            return None
        return self._start_next(slot) if self._is_next_blocking() else None

    def _begin(self, slot: Slot, call: Call) -> Coroutine[Any, Any, Outcomes]:
        """Return the coroutine of a call, for the slot's task or its thread to step."""
        if call.is_blocking:
            return self._call(call)
        if slot.is_driven:  # another thread has taken the blocking call that this one saw
            return self._begin_on_loop(slot, call)
        workload = self._policies.workload
        if call.is_trial or workload.turn or (call.needs_mark and not workload.marks_start):
            return self._held_back.run(call, self._call)
        return self._call(call)

    async def _begin_on_loop(self, slot: Slot, call: Call) -> Outcomes:
        await on_loop()
        return await self._begin(slot, call)

    async def _call(self, call: Call) -> Outcomes:
        """Call the handler with the jobs whose leases are still held."""
        jobs, self._allowed_wait_s = call.jobs, MAX_WAIT_S
        if len(jobs) != 1 or not jobs[0].lease.held:
            jobs = [job for job in jobs if job.lease.held]
            call.may_split = len(jobs) > 1 and not any(
                map(self._policies.is_at_most_once, {job.max_attempts for job in jobs})
            )
        try:
            try:
                return await self._work(jobs) if jobs else {}
            except BatchFailed as error:
                failure = error  # inside this block, the exception of each part would be chained to it
            if not call.may_split or call.is_cancelled:
                return failure.outcomes(jobs)
            split = Split(call, partial(self._run_part, cast(Slot, call.slot)), partial(self._end_part, call))
            return await split.finish(failure)
        except Interrupted:
            call.override = call.override or Release.INTERRUPTED
            return {}

    def _run_part(self, slot: Slot, jobs: Sequence[HeldJob]) -> Awaitable[Outcomes]:
        """Call the handler with a part of a batch, without the context variables that an earlier call has set."""
        context = self._context.copy()
        context.run(slot.enter)
        context.run(self.slots.renew_decimal_context)
        return in_context(context, self._work_on_part(jobs))

    async def _work_on_part(self, jobs: Sequence[HeldJob]) -> Outcomes:
        await asyncio.sleep(0)  # a handler that never suspends would block the loop until the last part
        return await self._work(jobs)

    def _start_with(self, slot: Slot, first_checkpoint: Awaitable[bool]) -> Awaitable[None]:
        return self._held_back.start_with(self._call_by_slot.get(slot), first_checkpoint)

    # The end of a call

    def _end_part(self, call: Call, jobs: Sequence[HeldJob], outcomes: Outcomes) -> None:
        ended_at = time.monotonic()
        call.jobs = [job for job in call.jobs if job.id not in outcomes]
        self.tally.add(jobs, outcomes, ended_at, max(0.0, ended_at - call.started_at - call.blocked_s))
        self.settler.settle(jobs, outcomes)

    def _recall(self, call: Call) -> Slot | None:
        """Keep any thread from ending a call, and return its slot. Return ``None`` if the call has already ended."""
        if (slot := call.slot) is not None and (driver := self._drivers.get(slot)) is not None:
            driver.recall()
        return call.slot

    def _time_out(self, call: Call) -> None:
        if (slot := self._recall(call)) is None or slot.task.done():
            return
        reason = f"the handler took longer than {call.timeout_s * 1000:.0f} ms"
        stack = format_task_stack(slot.task) + slot.format_thread_stacks()
        with about_job(call.claim.payload):
            log.warning(
                "%s for %s, and is cancelled. It waited here:\n%s",
                reason,
                describe_jobs(call.jobs),
                stack,
                extra={"event_key": "emq.worker.timeout"},
            )
        call.override = Again(error=reason, traceback=stack)
        self._cancel(call)

    def _cancel(self, call: Call) -> None:
        if (slot := self._recall(call)) is not None:
            slot.task.cancel()
            cleanup_s = min(CANCEL_TIMEOUT_S, self._options.lease_ms / 2000)
            call.timer = asyncio.get_running_loop().call_later(cleanup_s, self._abandon, slot)

    def _abandon(self, slot: Slot) -> None:
        """Stop waiting for a handler that ignores its cancellation: end its call and close its slot."""
        # If the task has finished after all, there is nothing to abandon: `_on_task_done` is about to end the call.
        if slot.task.done():
            return
        with about_job((call := self._call_by_slot[slot]).claim.payload):
            log.error(
                "the handler of %s ignored its cancellation and was abandoned",
                describe_jobs(call.jobs),
                extra={"event_key": "emq.worker.handler_abandoned"},
            )
        # Cancel the task again, in case the handler is stuck in its cleanup code.
        slot.task.cancel()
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
        # If this task ran an abandoned handler, its slot was freed earlier, so closing the slot again has not called
        # `_on_slot_free`. Call it here, to settle the jobs that were waiting for that handler to end.
        if self.settler.overdue:
            self._on_slot_free()

    def _on_slot_free(self) -> None:
        self.settler.settle_overdue()
        self._fill_slots()
        self.changed.set()

    def _end_call(self, slot: Slot, outcomes: Outcomes, abandoned: bool = False) -> None:
        """Settle the jobs of the slot's call, if it still has one."""
        if (call := self._call_by_slot.pop(slot, None)) is None:
            return
        if call.timer is not None:
            call.timer.cancel()
        try:
            self._settle(call, outcomes, slot if abandoned or slot.threads else None)
        finally:
            # This event wakes the worker's claim loop. It is set last, so that the outcomes of these jobs are sent to
            # the server before the next claim.
            self.changed.set()

    def _settle(self, call: Call, outcomes: Outcomes, running_in: Slot | None = None) -> None:
        """Count a call that has ended, and settle its jobs. This is thread-safe unless its handler is still running."""
        ended_at = time.monotonic()
        self.prefetch.record_call(duration_s := ended_at - call.started_at)
        # Each lease refers to its call, which refers to its jobs and their leases. Breaking this cycle lets Python
        # free the jobs at once, without waiting for the garbage collector.
        jobs, call.jobs, call.part, call.slot, override = call.jobs, (), (), None, call.override
        if override is not None:
            if isinstance(override, Release):
                self.settler.release(jobs, override)
                return
            outcomes = dict.fromkeys([job.id for job in jobs], override)
        if call.blocked_s:
            duration_s = max(0.0, duration_s - call.blocked_s)
        if jobs:
            self.tally.add(jobs, outcomes, ended_at, duration_s)
        if running_in is None:
            self.settler.settle(jobs, outcomes)
        else:
            self.settler.settle_running(Overdue(jobs, ended_at, override is not None, running_in), outcomes)


def _take_all(take: Callable[[], Call]) -> list[Call]:
    calls: list[Call] = []
    with contextlib.suppress(LookupError):
        while True:
            calls.append(take())
    return calls


def _same_context(first: Context, second: Context) -> bool:
    """Return whether two contexts hold the same objects. Compare by identity, because ``==`` could run user code."""
    return len(first) == len(second) and all(map(is_, first.values(), second.values()))
