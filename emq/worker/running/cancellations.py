"""Stops running jobs that have been cancelled or removed.

The worker polls the server while it holds jobs, because a cancellation event can be lost, and not every client
publishes one.

A cancelled job's handler may take a while to stop, and the next job of the same lane must not overlap with it. The
server therefore keeps the cancelled job's place in its lane for a limited time. Each poll extends that time, until the
handler has stopped.
"""

from __future__ import annotations

import asyncio
import contextlib
import time

from ...errors import EmqError
from ...keys import Keyspace
from ...queue.queue import Queue
from ..helper import Helper
from .dispatcher import Dispatcher

POLL_INTERVAL_S = 0.25
"""The interval between checks for cancelled jobs. A handler call is checked only once it has run for this long, so fast
jobs cause no requests."""


class CancellationWatcher(Helper):
    """Marks the lease of each cancelled job as lost, which cancels its handler."""

    def __init__(self, queue: Queue, dispatcher: Dispatcher, lease_ms: int) -> None:
        self._queue = queue
        self._dispatcher = dispatcher
        self._lease_ms = lease_ms
        self._has_claimed = asyncio.Event()

    def on_claim(self) -> None:
        """Resume polling, because the worker has claimed jobs."""
        self._has_claimed.set()

    async def run(self) -> None:
        """Poll while the worker holds jobs, until this task is cancelled."""
        while True:
            if self._dispatcher.is_idle:
                self._has_claimed.clear()
                await self._has_claimed.wait()
            await asyncio.sleep(POLL_INTERVAL_S)
            # A failed poll is not logged, because the lease keeper already reports outages.
            with contextlib.suppress(EmqError, OSError):
                await _check_running_jobs(self._queue, self._dispatcher)
                await self._queue.vacate(_stopping_jobs(self._dispatcher), after_ms=self._lease_ms)


async def _check_running_jobs(queue: Queue, dispatcher: Dispatcher) -> None:
    start_cutoff, active_key = time.monotonic() - POLL_INTERVAL_S, Keyspace(queue.name).active
    jobs = [
        (call, job) for call in dispatcher.running if call.started_at <= start_cutoff for job in call.jobs
    ]
    if not jobs:
        return
    deadlines = await queue.conn.command("ZMSCORE", active_key, *(job.id for _, job in jobs))
    missing_jobs = [entry for entry, deadline in zip(jobs, deadlines, strict=True) if deadline is None]
    states = await queue.admin.states(job.id for _, job in missing_jobs)
    for (call, job), state in zip(missing_jobs, states, strict=True):
        # The call may have ended during the requests above. In that case `call.jobs` is empty, and there is no handler
        # left to stop.
        if call.jobs and job.lease.held and state in ("cancelled", "absent"):
            job.lease.cancelled = state == "cancelled"
            job.lease.lose()


def _stopping_jobs(dispatcher: Dispatcher) -> list[tuple[str, int, str]]:
    """Return the jobs that must keep their places in their lanes until their handlers stop, as (id, token, group).

    These jobs have lost their leases, for example by being cancelled, but their handlers are still running. A job
    without a lane is left out, because it has no place to keep.
    """
    jobs = [(job, job.lease) for call in dispatcher.running for job in call.jobs]
    withheld = [(ending.job, ending.lease) for ending in dispatcher.settler.withheld]
    stopping = [job for job, lease in (*jobs, *withheld) if lease is None or not lease.held]
    return [(job.id, job.token, job.group) for job in stopping if job.group]
