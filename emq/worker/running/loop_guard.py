"""Detects a handler that blocks the worker's event loop, and protects the worker's other jobs from it."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import sys
import threading
import time
import traceback
from collections.abc import Awaitable, Callable, Sequence
from functools import partial

from ...app.job import HeldJob
from ...app.lease import Lease
from ...errors import EmqError
from ...queue.jobs import Queue
from ...results import Again
from ...support.background import call_on, wait_at_most
from ..claiming.call import Call
from ..settling.completer import Completer
from ..settling.endings import Ending, send_endings
from ..slots import slot_for_task
from .dispatcher import Dispatcher
from .health import STUCK_AFTER_LEASES

SAMPLE_INTERVAL_S = 0.1
"""How often the guard checks the event loop while the worker holds jobs. If a sixth of the lease duration is shorter,
the guard uses that interval instead. While the worker is idle, the guard always checks six times per lease duration.
"""

BLOCKED_THRESHOLD_S = 0.2
"""Once the loop has been blocked for this long, the guard settles and releases jobs on the loop's behalf."""

MIN_SETTLE_TIMEOUT_S = 1.0

log: logging.Logger = logging.getLogger("emq.worker")

_guards: set[LoopGuard] = set()
"""All the running guards in this process. Several workers may share one event loop, and each has its own guard."""


class LoopGuard:
    """Watches a worker's event loop from the lease keeper's thread. Create it on the loop that it is to watch.

    While the loop is blocked, the guard settles finished jobs, releases those that have not started, and pauses the
    timeouts of the other running jobs.

    The blocking handler cannot be cancelled, so the guard fails that handler's job in two cases:

    - The job has timed out. This does not apply to a job in a lane, because failing it would let the lane's next job
      start while the handler is still running.
    - The handler has blocked the loop for three lease durations. The guard then *gives up*: the worker counts as stuck,
      and the leases of its other jobs are left to expire.
    """

    def __init__(self, queue: Queue, lease_ms: int, dispatcher: Dispatcher, completer: Completer) -> None:
        self._queue = queue
        self._lease_s = lease_ms / 1000
        self._limit_s = STUCK_AFTER_LEASES * self._lease_s
        self.dispatcher = dispatcher
        self._completer = completer
        self.loop: asyncio.AbstractEventLoop = asyncio.get_running_loop()
        self._loop_thread_id = threading.get_ident()
        self._pinged_at: float | None = None
        self._sampled_at = self._blocker_since = time.monotonic()
        self._blocker: tuple[object, Call | None] = (None, None)
        self._has_logged = False
        self._given_up_ping: float | None = None
        # Only the watched loop changes this flag. Jobs are dispatched on that loop too, so the guard cannot be marked
        # as idle at the moment when a job arrives.
        self._is_idle = False
        self._wake_thread: Callable[[], object] = lambda: None

    @property
    def is_stuck(self) -> bool:
        """Whether the loop has been blocked for too long, and the blocking job has been failed. Thread-safe."""
        if self._pinged_at is None:
            return False
        if time.monotonic() - self._sampled_at > 2 * self._limit_s:
            # The guard has stopped sampling, so its own thread is blocked too. That happens, for example, if a
            # handler hangs while it holds the logging lock.
            return True
        # The blocking job may belong to another worker on the same loop. Wait until that worker's guard has failed
        # the job, because the process may exit as soon as this worker reports that it is stuck.
        return self._has_given_up and not any(guard.has_to_act(self._limit_s) for guard in self._neighbours())

    def has_to_act(self, within_s: float) -> bool:
        """Return whether another worker on the same loop should wait for this guard to give up.

        It should wait if this guard's worker is not idle, and the guard has not given up yet. It should not wait for a
        guard that gives up only after the loop has been blocked for longer than ``within_s`` seconds.
        """
        return self._limit_s <= within_s and not (self._has_given_up or self._is_idle)

    @property
    def _has_given_up(self) -> bool:
        return self._given_up_ping is not None and self._given_up_ping == self._pinged_at

    def _neighbours(self) -> list[LoopGuard]:
        return [guard for guard in list(_guards) if guard.loop is self.loop and guard is not self]

    async def watch(self, connect: Callable[[], Awaitable[Queue]]) -> None:
        """Check at intervals whether the worker's loop is blocked, until this task is cancelled.

        ``connect`` returns a queue object that uses the lease keeper's connection.
        """
        woken = asyncio.Event()
        self._wake_thread = partial(call_on, asyncio.get_running_loop(), woken.set)
        _guards.add(self)
        try:
            while True:
                woken.clear()
                if self._is_idle:
                    await wait_at_most(self._lease_s / 6, woken)
                if not self._is_idle:
                    await asyncio.sleep(min(SAMPLE_INTERVAL_S, self._lease_s / 6))
                if (blocked_s := self._sample()) >= BLOCKED_THRESHOLD_S:
                    await self._act_for_loop(connect, blocked_s)
        finally:
            _guards.discard(self)

    def wake(self) -> None:
        """Resume frequent checks, because the worker has claimed jobs. Call this on the watched loop."""
        if self._is_idle:
            self._is_idle = False
            self._wake_thread()

    async def __call__(self, jobs: Queue, leases: Sequence[Lease]) -> Sequence[Lease]:
        """Return the leases that the keeper must not extend: all of them, once the worker is stuck."""
        return leases if self._has_given_up else ()

    async def _act_for_loop(self, connect: Callable[[], Awaitable[Queue]], blocked_s: float) -> None:
        ping, must_give_up = self._pinged_at, time.monotonic() - self._blocker_since >= self._limit_s
        self.dispatcher.release_late()
        failed_jobs = self._blocking_jobs(must_give_up) if blocked_s >= self._lease_s / 4 else []
        failures = self._report(failed_jobs, blocked_s)
        if len(self._completer) or failures:
            # An error can be ignored, because these outcomes are sent again, either by the guard's next check or by the
            # worker's own loop once that is no longer blocked.
            with contextlib.suppress(EmqError, OSError):
                async with asyncio.timeout(max(self._lease_s / 4, MIN_SETTLE_TIMEOUT_S)):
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
        _, call = self._blocker
        if call and (must_give_up or (call.time_left_s < 0 and not any(job.group for job in call.jobs))):
            return [job for job in call.jobs if job.lease.held]
        return []

    def _report(self, failed_jobs: Sequence[HeldJob], blocked_s: float) -> list[Ending]:
        """Log the blocked loop's stack, and return the requests that fail ``failed_jobs``.

        The stack is logged whenever jobs are failed. If no job is failed, it is logged only once, after the loop has
        been blocked for a whole lease duration.
        """
        if not failed_jobs and (blocked_s < self._lease_s or self._has_logged):
            return []
        self._has_logged = True
        stack = "".join(traceback.format_stack(sys._current_frames().get(self._loop_thread_id)))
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

    def _sample(self) -> float:
        """Return how long the loop has been blocked, and extend the timeouts of the calls that are not blocking it."""
        previous_sample_at, self._sampled_at = self._sampled_at, time.monotonic()
        if (pinged_at := self._pinged_at) is None:
            self._pinged_at = self._blocker_since = self._sampled_at
            call_on(self.loop, self._pong)
            return 0.0
        task, calls = asyncio.current_task(self.loop), self.dispatcher.running
        if task is not None and (slot := slot_for_task(task)) is not None:
            culprit = next((call for call in calls if call.slot is slot), None)
        else:
            # The blocking code does not run in the task of any known slot, but it may be a task or callback that a
            # handler created. The guard cannot tell which handler that was, so it blames a call only if that is the
            # only call running on this loop.
            is_alone = len(calls) == 1 and not any(guard.dispatcher.running for guard in self._neighbours())
            culprit = calls[0] if is_alone else None
        if (task, culprit) != self._blocker:
            self._blocker, self._blocker_since = (task, culprit), self._sampled_at
        for call in calls:
            if call is not culprit:
                call.blocked_s += max(0.0, self._sampled_at - max(previous_sample_at, call.started_at))
        return self._sampled_at - pinged_at

    def _pong(self) -> None:
        self._pinged_at = None
        self._has_logged = False
        self._is_idle = self.dispatcher.is_idle
