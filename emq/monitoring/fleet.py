"""Reads a queue's workers, tasks and running jobs, and sorts them for the command line and the web console."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable
from typing import NamedTuple

from ..errors import EmqError, ServerRefused
from ..keys import Keyspace
from ..queue.queue import Queue
from ..queue.task_jobs import TaskJobs
from .display import text, worker_name, worker_state
from .journal import RunningJob, TaskRow, WorkerRow, read_tasks, read_workers

CANCELLED_RUN_NOTE = (
    "If it is running, an async task or a process is interrupted. A def task in a thread runs on until it returns "
    "or checks its lease."
)

_PARENT_CHECKS = 200
"""`removal_caveats` checks a sample of about this many jobs, to find out whether any of them has a parent."""


async def ranked_workers(queues: Iterable[Queue]) -> list[WorkerRow]:
    """Return the workers of these queues. Those that are stuck or have stopped reporting come first."""
    return sorted(await read_workers(*queues), key=lambda worker: worker_state(worker) == "alive")


async def ranked_tasks(queues: Iterable[Queue]) -> list[TaskRow]:
    """Return the tasks of these queues: those with the most failures first, and then the slowest."""
    tasks = [task for queue in queues for task in await read_tasks(queue)]
    return sorted(tasks, key=lambda task: (-task.total.failures, -task.total.p95_ms))


def longest_running(workers: Iterable[WorkerRow]) -> list[tuple[RunningJob, WorkerRow]]:
    """Return each job that a live worker is running, paired with that worker. The longest-running job comes first."""
    runs = [(job, worker) for worker in workers if worker.alive for job in worker.running]
    return sorted(runs, key=lambda run: run[0].started_ms)


class Start(NamedTuple):
    """Where and when a job started."""

    worker: str
    started_ms: int
    worker_alive: bool

    @property
    def place(self) -> str:
        """The name of the worker, followed by "(lost)" if it has stopped reporting."""
        return self.worker if self.worker_alive else f"{self.worker} (lost)"


async def read_starts(queue: Queue) -> dict[str, Start]:
    """Return where and when each job last started, by job id, for the jobs that workers have reported as running.

    The result is empty if the server refuses to let this account read the workers' reports.
    """
    try:
        runs = [(job, worker) for worker in await read_workers(queue) for job in worker.running]
    except ServerRefused:
        return {}
    runs.sort(key=lambda run: run[0].started_ms)
    return {job.id: Start(worker_name(worker), job.started_ms, worker.alive) for job, worker in runs}


async def removal_caveats(queue: Queue, jobs: TaskJobs) -> list[str]:
    """Return the warnings to show an operator before these jobs of a task are removed. Usually there are none."""
    caveats = ["Running jobs are kept."] if jobs.running else []
    if ids := jobs.removable(delayed=True):
        row = Keyspace(queue.name).row
        reads = [("HEXISTS", row + id, "parent") for id in ids[:: 1 + len(ids) // _PARENT_CHECKS]]
        if 1 in await queue.conn.pipeline(reads):
            caveats.append("A parent that requires a removed job fails.")
    with contextlib.suppress(ServerRefused):
        if any(worker.has_outbox for worker in await read_workers(queue)):
            caveats.append(
                "The outbox keeps its unsent rows, and restores the removed jobs if the server loses its data "
                "before the outbox's next check."
            )
    return caveats


async def describe_extra_run(queue: Queue, repeat: str, id: str) -> str:
    """Return the message that tells an operator that the extra run of a repeat that they requested was enqueued.

    Operators often request such a run because a scheduled run was missed, and a run is usually missed because no worker
    is running. If the queue has no worker, the message therefore says so.
    """
    message = f"Enqueued {text(repeat)} as {id}."
    # The job is already enqueued, so an error in this check is ignored. Reporting it would lead the operator to
    # enqueue the job a second time.
    with contextlib.suppress(EmqError):
        if not any(worker.alive for worker in await read_workers(queue)):
            message += (
                f" It needs a worker for {queue.name}, and none is reporting. An overdue run will happen too."
            )
    return message
