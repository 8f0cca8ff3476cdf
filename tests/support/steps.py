"""Make a worker's background parts take the step that their timers would start, and wait until they have.

With these, a test can use a lease that no pause or busy machine can outlast.
"""

from __future__ import annotations

import math
from collections.abc import Callable

from emq.support.background import call_on
from emq.worker.leasing.lease import Lease, now
from emq.worker.leasing.lease_keeper import LeaseKeeper
from emq.worker.worker import Worker
from tests.support.waiting import until


async def extend_now(holder: Worker | LeaseKeeper) -> None:
    """Have the lease keeper try to extend its leases, without waiting until they are due."""

    def make_due(lease: Lease) -> None:
        lease.renew_at = now()

    await _step_keeper(holder, make_due)


async def age_leases(holder: Worker | LeaseKeeper, seconds: float) -> None:
    """Make the tracked leases older by the local clock. The keeper then extends or loses those that are due."""

    def age(lease: Lease) -> None:
        lease._until, lease.renew_at = lease._until - seconds, lease.renew_at - seconds

    await _step_keeper(holder, age)


async def _step_keeper(holder: Worker | LeaseKeeper, change: Callable[[Lease], None]) -> None:
    """Change each lease on the keeper's thread, wake the keeper, and wait until it sleeps again."""
    keeper = holder._keeper if isinstance(holder, Worker) else holder
    table, renewer, was_woken = keeper._lease_table, keeper._renewer, []

    def wake() -> None:
        for lease in table.collect_held_leases():
            change(lease)
        renewer._not_before = -math.inf  # skip the backoff after a failure
        renewer._wakeup.set()
        was_woken.append(True)

    call_on(renewer._loop, wake)
    await until(lambda: was_woken and table._wake_at > now(), "the lease keeper has taken its step")


def release_late(worker: Worker) -> None:
    """Make the claimed jobs that have not started overdue, so that the worker releases them."""
    dispatcher = worker._dispatcher
    for call in (*dispatcher._waiting_calls, *dispatcher._held_back_calls):
        call.start_by = -math.inf
    dispatcher.release_late()
