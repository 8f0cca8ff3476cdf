"""The counters of a worker and of its lease keeper."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class LeaseStats:
    """The counters of a lease keeper.

    Attributes:
        tracked: leases that the keeper is currently extending.
        native, scripts: successful extension calls, by executor.
        failed: failed extension calls.
        extended: individual lease extensions, summed over all calls.
        lost: leases that were lost while tracked.
    """

    tracked: int = 0
    native: int = 0
    scripts: int = 0
    failed: int = 0
    extended: int = 0
    lost: int = 0


@dataclass(frozen=True, slots=True)
class WorkerStats:
    """The counters of a worker.

    Attributes:
        held: jobs that are running or prefetched now.
        claimed_at: when the server last replied to a claim, even with no jobs, as a ``time.monotonic()`` value. It is
            ``None`` until the first reply. While the worker waits, a poll that finds no job counts as a claim.
        delayed: jobs postponed with :class:`emq.Later`.
        released: unstarted or interrupted jobs that were returned to the queue without using up an attempt.
        lost: jobs whose lease was lost. The worker recorded no outcome for them.
        cancelled: jobs that were cancelled while the worker held them.
        gone: jobs that no longer existed when the worker tried to settle them.
        stale: jobs whose fencing token was out of date when the worker tried to settle them.
        refused: jobs that the server refused to settle. Their leases are left to expire.
        executor: how leases were last extended: ``native`` or ``scripts``.
        running: handler calls that are running now, and have not timed out or been cancelled.
        overdue: handlers that are still running after a timeout or cancellation, usually in a thread.
        stuck: whether the worker is stuck; see :attr:`emq.Worker.stuck`.
        task_failures: the failed attempts of tasks, by the task's name.
        task_runs, task_seconds: the number of attempts of each task, and their total duration in seconds.
    """

    claimed: int = 0
    completed: int = 0
    retried: int = 0
    delayed: int = 0
    dead: int = 0
    lost: int = 0
    cancelled: int = 0
    gone: int = 0
    stale: int = 0
    refused: int = 0
    reaped: int = 0
    promoted: int = 0
    executor: str = "scripts"
    held: int = 0
    claimed_at: float | None = None
    leases: LeaseStats = field(default_factory=LeaseStats)
    released: int = 0
    running: int = 0
    overdue: int = 0
    stuck: bool = False
    task_failures: Mapping[str, int] = field(default_factory=dict, compare=False, repr=False)
    task_runs: Mapping[str, int] = field(default_factory=dict, compare=False, repr=False)
    task_seconds: Mapping[str, float] = field(default_factory=dict, compare=False, repr=False)
