"""Detects a handler that blocks the worker's event loop, and protects the worker's other jobs from it.

Python 3.11 cannot tell which job created an asyncio task. If such a task blocks the loop while several jobs are
running, none of them is failed, and all their leases expire.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import math
import sys
import threading
import time
import traceback
from collections.abc import Sequence

from ...app.job import HeldJob
from ...app.lease import Lease
from ...errors import EmqError
from ...queue.queue import Queue
from ...results import Again
from ...support.background import call_on, wait_at_most
from ..claiming.call import Call
from ..helper import Connect, Helper
from ..leasing.lease_thread import shared_thread
from ..settling.completer import Completer
from ..settling.endings import Ending, send_endings
from ..slots import slot_for_task
from .dispatcher import Dispatcher
from .health import STUCK_AFTER_LEASES

SAMPLE_INTERVAL_S = 0.1
"""How often the guard checks the event loop while a worker holds jobs. If a sixth of the lease duration is shorter,
the guard uses that interval instead. While all workers are idle, the guard checks six times per lease duration.
"""

BLOCKED_THRESHOLD_S = 0.2
"""Once the loop has been blocked for this long, the guard settles and releases jobs on the loop's behalf."""

MIN_SETTLE_TIMEOUT_S = 1.0

log: logging.Logger = logging.getLogger("emq.worker")

_guards: dict[asyncio.AbstractEventLoop, LoopGuard] = {}
"""The guard of each event loop on which workers run. An entry is changed only on its own loop."""


class LoopGuard:
    """Watches an event loop from the lease thread, for all the workers on that loop.

    While the loop is blocked, the guard pauses the timeouts of the calls that are not blocking it, and has each
    worker's `Deputy` act in the loop's place.

    Attributes:
        busy: the deputies whose workers may hold jobs. Only the watched loop changes this set. Jobs are dispatched on
            that loop too, so a worker cannot be taken for idle at the moment when a job arrives.
        pinged_at: when the guard sent the callback that the loop has yet to run, if there is one.
        blocker: the task that the loop is running, and the call that it belongs to, as far as they are known.
    """

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop
        self._deputies: set[Deputy] = set()
        self._shortest_lease_s = math.inf
        self._woken = asyncio.Event()
        self.busy: set[Deputy] = set()
        self.pinged_at: float | None = None
        self.sampled_at: float = time.monotonic()
        self.blocker: tuple[object, Call | None] = (None, None)
        self.blocker_since: float = self.sampled_at
        self.has_logged: bool = False

    @property
    def blocked_s(self) -> float:
        """How long the loop had been blocked at the latest check, or 0 if it has run since."""
        return 0.0 if (pinged_at := self.pinged_at) is None else self.sampled_at - pinged_at

    def add(self, deputy: Deputy) -> None:
        """Begin to watch for a worker. Call this on the watched loop."""
        self._shortest_lease_s = min(self._shortest_lease_s, deputy.lease_s)
        if not self._deputies:
            self._loop_thread_id, self.sampled_at = threading.get_ident(), time.monotonic()
            _guards[self._loop], self._errand = self, shared_thread().start(self._watch)
        self._deputies.add(deputy)
        self.wake(deputy)

    def remove(self, deputy: Deputy) -> None:
        """Undo `add`. The guard ends with its last worker."""
        self._deputies.remove(deputy)
        self.busy.discard(deputy)
        if not self._deputies:
            del _guards[self._loop]
            self._errand.cancel()

    def wake(self, deputy: Deputy) -> None:
        """Resume frequent checks, because a worker has claimed jobs. Call this on the watched loop."""
        was_idle = not self.busy
        self.busy.add(deputy)
        if was_idle:
            call_on(self._errand.loop, self._woken.set)

    def format_stack(self) -> str:
        """Return the current stack of the loop's thread."""
        return "".join(traceback.format_stack(sys._current_frames().get(self._loop_thread_id)))

    async def _watch(self) -> None:
        while True:
            self._woken.clear()
            if not self.busy:
                await wait_at_most(self._shortest_lease_s / 6, self._woken)
            if self.busy:
                await asyncio.sleep(min(SAMPLE_INTERVAL_S, self._shortest_lease_s / 6))
            self._sample()
            if self.blocked_s >= BLOCKED_THRESHOLD_S:
                for deputy in tuple(self._deputies):
                    deputy.on_blocked()

    def _sample(self) -> None:
        """Find out what blocks the loop, and extend the timeouts of the calls that are not blocking it."""
        previous_sample_at, self.sampled_at = self.sampled_at, time.monotonic()
        if self.pinged_at is None:
            self.pinged_at = self.blocker_since = self.sampled_at
            call_on(self._loop, self._pong)
            return
        task = asyncio.current_task(self._loop)
        calls = [call for deputy in tuple(self.busy) for call in deputy.dispatcher.running]
        if task is not None and (slot := slot_for_task(task)) is not None:
            culprit = next((call for call in calls if call.slot is slot), None)
        else:
            # The blocking code does not run in the task of any known slot, but it may be a task or callback that a
            # handler created. The guard cannot tell which handler that was, so it blames a call only if that is the
            # only call running on this loop.
            culprit = calls[0] if len(calls) == 1 else None
        if (task, culprit) != self.blocker:
            self.blocker, self.blocker_since = (task, culprit), self.sampled_at
        for call in calls:
            if call is not culprit:
                call.blocked_s += max(0.0, self.sampled_at - max(previous_sample_at, call.started_at))

    def _pong(self) -> None:
        self.pinged_at, self.has_logged = None, False
        self.busy = {deputy for deputy in self.busy if not deputy.dispatcher.is_idle}


class Deputy(Helper):
    """Acts for one worker, from the lease thread, while its event loop is blocked.

    The deputy settles finished jobs, and releases those that have not started. The blocking handler cannot be
    cancelled, so the deputy fails that handler's job in two cases:

    - The job has timed out. This does not apply to a job in a lane, because failing it would let the lane's next job
      start while the handler is still running.
    - The handler has blocked the loop for three lease durations. The deputy then *gives up*: the worker counts as
      stuck, and the leases of its other jobs are left to expire.
    """

    def __init__(self, queue: Queue, lease_ms: int, dispatcher: Dispatcher, completer: Completer) -> None:
        self._queue = queue
        self.lease_s: float = lease_ms / 1000
        self._limit_s = STUCK_AFTER_LEASES * self.lease_s
        self.dispatcher: Dispatcher = dispatcher
        self._completer = completer
        self._must_act = asyncio.Event()
        self._is_running = False
        self._given_up_ping: float | None = None
        self.guard: LoopGuard = LoopGuard(queue.conn.link.loop)

    @property
    def is_stuck(self) -> bool:
        """Whether the loop has been blocked for too long, and the blocking job has been failed. Thread-safe."""
        if self.guard.pinged_at is None or not self._is_running:
            return False
        if time.monotonic() - self.guard.sampled_at > 2 * self._limit_s:
            # The guard has stopped sampling, so the lease thread is blocked too. That happens, for example, if a
            # handler hangs while it holds the logging lock.
            return True
        # The blocking job may belong to another worker on the same loop. Wait until that worker's deputy has failed
        # the job, because the process may exit as soon as this worker reports that it is stuck. Do not wait for a
        # deputy with longer leases, which gives up later.
        return self.has_given_up and all(
            other.has_given_up or other.lease_s > self.lease_s for other in self.guard.busy.copy()
        )

    @property
    def has_given_up(self) -> bool:
        """Whether the deputy has given up since the loop last ran."""
        return self._given_up_ping is not None and self._given_up_ping == self.guard.pinged_at

    def on_blocked(self) -> None:
        """Have `watch` act, unless the worker is idle and the loop has not been blocked for long."""
        if self in self.guard.busy or len(self._completer) or self.guard.blocked_s >= self.lease_s:
            self._must_act.set()

    def on_claim(self) -> None:
        """Have the guard check the loop often, because the worker has claimed jobs."""
        self.guard.wake(self)

    async def run(self) -> None:
        """Have the loop watched until this task is cancelled. The first worker on a loop provides its guard."""
        self.guard, self._is_running = _guards.get(asyncio.get_running_loop(), self.guard), True
        self.guard.add(self)
        try:
            await asyncio.Future()
        finally:
            self._is_running = False
            self.guard.remove(self)

    async def watch(self, connect: Connect) -> None:
        """Act whenever the guard finds the loop blocked, until this task is cancelled.

        Each worker has its own task, so that a queue that stalls does not delay the others.
        """
        while True:
            await self._must_act.wait()
            self._must_act.clear()
            if (blocked_s := self.guard.blocked_s) >= BLOCKED_THRESHOLD_S:
                await self._act_for_loop(connect, blocked_s)

    async def __call__(self, jobs: Queue, leases: Sequence[Lease]) -> Sequence[Lease]:
        """Return the leases that the keeper must not extend: all of them, once the worker is stuck."""
        return leases if self.has_given_up else ()

    async def _act_for_loop(self, connect: Connect, blocked_s: float) -> None:
        ping, must_give_up = (
            self.guard.pinged_at,
            time.monotonic() - self.guard.blocker_since >= self._limit_s,
        )
        self.dispatcher.release_late()
        failed_jobs = self._blocking_jobs(must_give_up) if blocked_s >= self.lease_s / 4 else []
        failures = self._report(failed_jobs, blocked_s)
        if len(self._completer) or failures:
            # An error can be ignored, because these outcomes are sent again, after the guard's next check or by the
            # worker's own loop once that is no longer blocked.
            with contextlib.suppress(EmqError, OSError):
                async with asyncio.timeout(max(self.lease_s / 4, MIN_SETTLE_TIMEOUT_S)):
                    queue = Queue(
                        (await connect()).conn, self._queue.name, remember_ms=self._queue.remember_ms
                    )
                    await self._completer.flush_from_thread(queue)
                    await send_endings(queue, failures)
        for job in failed_jobs:
            job.lease.lose()
        if must_give_up:
            self._given_up_ping = ping

    def _blocking_jobs(self, must_give_up: bool) -> list[HeldJob]:
        """Return the jobs of the call that blocks the loop, if it is time to fail them."""
        _, call = self.guard.blocker
        if call is None or call not in self.dispatcher.running:
            return []
        if must_give_up or (call.time_left_s < 0 and not any(job.group for job in call.jobs)):
            return [job for job in call.jobs if job.lease.held]
        return []

    def _report(self, failed_jobs: Sequence[HeldJob], blocked_s: float) -> list[Ending]:
        """Log the blocked loop's stack, and return the requests that fail ``failed_jobs``.

        The stack is logged whenever jobs are failed. If no job is failed, it is logged only once, after the loop has
        been blocked for a whole lease duration.
        """
        if not failed_jobs and (blocked_s < self.lease_s or self.guard.has_logged):
            return []
        self.guard.has_logged = True
        stack = self.guard.format_stack()
        log.error(
            "the event loop of the worker of %s has been blocked for at least %d ms; %d jobs were failed. "
            "Run blocking code with `await asyncio.to_thread(...)`. The loop is here:\n%s",
            self._queue.name,
            blocked_s * 1000,
            len(failed_jobs),
            stack,
            extra={"event_key": "emq.worker.loop_blocked"},
        )
        reason = f"the event loop of its worker was blocked for at least {blocked_s * 1000:.0f} ms"
        return [
            self.dispatcher.settler.ending(job, Again(error=reason, traceback=stack)) for job in failed_jobs
        ]
