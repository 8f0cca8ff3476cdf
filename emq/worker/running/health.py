"""The conditions under which a worker is stuck.

Python cannot stop the code that causes them, so the only remedy is to replace the process.
"""

from __future__ import annotations

import time
from collections.abc import Iterable
from enum import StrEnum
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from ..settling.settler import Overdue

STUCK_AFTER_LEASES = 3
"""A worker counts as stuck once one of the conditions in `Stuck` has lasted for this many lease durations. A lower
limit would fail healthy jobs that are CPU-bound, or that run on a machine that is swapping. With a higher limit, the
jobs held by a worker that never recovers would wait longer for another worker.
"""


class Stuck(StrEnum):
    """Why a worker is stuck."""

    LOOP = "its event loop is blocked"
    HANDLER = "a handler that timed out or was cancelled is still running"


def has_stuck_handler(overdue: Iterable[Overdue], slots: int, lease_ms: int) -> bool:
    """Return whether the worker is stuck because of a handler that it could not stop. Thread-safe.

    This considers the handlers that are still running `STUCK_AFTER_LEASES` lease durations after the worker ended their
    calls. If such a handler had timed out, the worker is always stuck. Any other handler may be doing long, legitimate
    work, so it makes the worker stuck only if it keeps other jobs from running. That is the case if its job was
    cancelled and still occupies a lane, or if there are as many of these handlers as the worker has slots.
    """
    cutoff = time.monotonic() - STUCK_AFTER_LEASES * lease_ms / 1000
    handlers = [handler for handler in overdue if handler.since <= cutoff]
    return len(handlers) >= slots or any(
        handler.timed_out or any(job.group and job.lease.cancelled for job in handler.jobs)
        for handler in handlers
    )
