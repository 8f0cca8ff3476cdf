"""Stops running jobs that have been cancelled or removed.

The worker polls while it holds jobs, because an event can be lost and not every client publishes one. It also keeps
the lane places of such jobs until their handlers end.
"""

from __future__ import annotations

import asyncio
import contextlib
import time

from ..errors import EmqError
from ..keys import Keyspace
from ..queue.jobs import Queue
from .dispatcher import Dispatcher

POLL_INTERVAL_S = 0.25
"""The interval between checks for cancelled jobs. A handler call is checked only once it has run for this long, so fast
jobs cause no requests."""

BATCH_SIZE = 1_000


async def watch_cancellations(queue: Queue, dispatcher: Dispatcher) -> None:
    """Poll until this task is cancelled. Mark the lease of each cancelled job as lost, which cancels its handler."""
    while True:
        if dispatcher.is_idle:
            dispatcher.dispatched.clear()
            await dispatcher.dispatched.wait()
        await asyncio.sleep(POLL_INTERVAL_S)
        with contextlib.suppress(EmqError, OSError):  # the lease keeper reports outages
            await _check_running_jobs(queue, dispatcher)
            await queue.vacate(dispatcher.stopping_jobs(), after_ms=dispatcher.lease_ms)


async def _check_running_jobs(queue: Queue, dispatcher: Dispatcher) -> None:
    start_cutoff, active_key = time.monotonic() - POLL_INTERVAL_S, Keyspace(queue.name).active
    calls = [
        call for call in (*dispatcher.running, dispatcher.suspect) if call and call.started_at <= start_cutoff
    ]
    jobs = [(call, job) for call in calls for job in call.jobs if job.lease.held]
    for start in range(0, len(jobs), BATCH_SIZE):
        batch = jobs[start : start + BATCH_SIZE]
        deadlines = await queue.conn.command("ZMSCORE", active_key, *(job.id for _, job in batch))
        if missing_jobs := [
            entry for entry, deadline in zip(batch, deadlines, strict=True) if deadline is None
        ]:
            states = await queue.admin.states([job.id for _, job in missing_jobs])
            for (call, job), state in zip(missing_jobs, states, strict=True):
                if call.jobs and state in ("cancelled", "absent"):  # no jobs means that the call has ended
                    job.lease.cancelled = state == "cancelled"
                    job.lease.lose()
