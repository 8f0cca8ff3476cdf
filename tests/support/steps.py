"""Make a worker's background parts take the step that their timers would start, and wait until they have.

With these, a test can use leases and timeouts that no pause or busy machine outlasts.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from unittest.mock import patch

import emq
from emq import Lease
from emq.keys import Keyspace
from emq.support.background import call_on
from emq.support.clock import now
from emq.worker.leasing.lease_keeper import LeaseKeeper
from emq.worker.running import loop_guard
from emq.worker.worker import Worker
from tests.support.waiting import eventually, until


async def extend_now(holder: Worker | LeaseKeeper) -> None:
    """Have the lease keeper try to extend its leases, without waiting until they are due."""

    def make_due(lease: Lease) -> None:
        lease.renew_at = now()

    await until(_wake_keeper(holder, make_due), "the lease keeper has taken its step")


async def age_leases(holder: Worker | LeaseKeeper, seconds: float) -> None:
    """Make the tracked leases older by the local clock. The keeper then extends or loses those that are due."""
    await until(_wake_keeper(holder, _older_by(seconds)), "the lease keeper has taken its step")


async def age_on_server(jobs: emq.Queue, seconds: float) -> None:
    """Make the leases of a queue's active jobs older by the server's clock."""
    active = Keyspace(jobs.name).active
    if ids := await jobs.conn.command("ZRANGE", active, 0, -1):
        await jobs.conn.pipeline([("ZADD", active, "XX", "INCR", -round(seconds * 1_000), id) for id in ids])


def block_for(worker: Worker, seconds: float) -> None:
    """Block the worker's event loop until its keeper and its guard have acted as if that had lasted so long."""
    deputy, steps = worker._deputy, math.ceil(seconds / (worker._options.lease_ms / 3_000))
    guard, act = deputy.guard, deputy._act_for_loop

    async def watched_act(*args: object) -> None:
        await act(*args)
        acted_on.append(args[-1])

    def wait_for_guard() -> None:
        for _ in range(2):
            eventually(lambda since=time.monotonic(): guard.sampled_at > since)  # noqa: B008

    def age_guard() -> None:
        guard.pinged_at -= seconds
        guard.sampled_at -= seconds
        guard.blocker_since -= seconds
        for call in worker._dispatcher.running:
            call.started_at -= seconds
        was_aged.append(True)

    was_aged: list[bool] = []
    acted_on: list[float] = []
    with (
        patch.object(loop_guard, "SAMPLE_INTERVAL_S", 0.001),
        patch.object(deputy, "_act_for_loop", watched_act),
    ):
        wait_for_guard()
        for _ in range(steps):
            eventually(_wake_keeper(worker, _older_by(seconds / steps)))
        blocked_s = guard.blocked_s + seconds
        call_on(worker._keeper._renewer.errand.loop, age_guard)
        eventually(lambda: was_aged)
        wait_for_guard()
        if blocked_s >= loop_guard.BLOCKED_THRESHOLD_S:
            eventually(lambda: acted_on and acted_on[-1] >= blocked_s)


def backdate_calls(worker: Worker, seconds: float) -> None:
    """Make the running handler calls older. This also works on a worker of the previous release."""
    for call in worker._dispatcher.running:
        call.started_at -= seconds


def age_calls(worker: Worker, seconds: float) -> None:
    """Make the running handler calls older, and time out those that have then run for too long."""
    backdate_calls(worker, seconds)
    worker._dispatcher._context.copy().run(worker._dispatcher._timeouts.check)  # as its timer would


def make_late(worker: Worker) -> None:
    """Make the claimed jobs that have not started overdue."""
    for call in (*worker._dispatcher._waiting_calls, *worker._dispatcher._held_back.calls):
        call.start_by = -math.inf


def release_late(worker: Worker) -> None:
    """Have the worker release the claimed jobs that have not started, as it does when they are overdue."""
    make_late(worker)
    worker._dispatcher.release_late()


def _older_by(seconds: float) -> Callable[[Lease], None]:
    def age(lease: Lease) -> None:
        lease._until, lease.renew_at = lease._until - seconds, lease.renew_at - seconds

    return age


def _wake_keeper(holder: Worker | LeaseKeeper, change: Callable[[Lease], None]) -> Callable[[], bool]:
    """Change each lease on the keeper's thread, and wake the keeper. Return a test for the end of its step."""
    keeper = holder._keeper if isinstance(holder, Worker) else holder
    table, renewer, failed_before = keeper._lease_table, keeper._renewer, []

    def wake() -> None:
        for lease in table.collect_held_leases():
            change(lease)
        renewer._not_before = -math.inf  # skip the backoff after a failure
        renewer._wakeup.set()
        failed_before.append(keeper.failed)

    call_on(renewer.errand.loop, wake)
    return lambda: bool(failed_before) and (table._wake_at > now() or keeper.failed > failed_before[0])
