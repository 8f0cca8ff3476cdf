"""`emq workers|tasks`: what the heartbeats of workers report."""

from __future__ import annotations

from dataclasses import asdict
from typing import Annotated

import typer

from ...monitoring.display import (
    NO_RUNS,
    NO_WORKERS,
    format_ago,
    format_duration,
    task_label,
    text,
    worker_name,
    worker_state,
)
from ...monitoring.fleet import longest_running, ranked_tasks, ranked_workers
from ...monitoring.journal import TaskRow, WorkerRow, watched_queues
from ...monitoring.work_names import work_name
from ...queue.connector import Connector
from ..shell import DEFAULT_URL, Json, Url, echo, print_json, read_from, show

_LONGEST_JOBS = 10

Queues = Annotated[
    list[str] | None, typer.Argument(metavar="[QUEUE]...", help="Show only these queues.", show_default="all")
]


def workers(queues: Queues = None, url: Url = DEFAULT_URL, as_json: Json = False) -> None:
    """List the worker processes, and the jobs that they have been running longest.

    A worker is lost if it has sent no heartbeat for 45 seconds, and stuck if it has a hung task.
    One that shuts down leaves the list. EchoMQ's workers send no heartbeats, so they are not listed.
    """

    async def read(conn: Connector) -> list[WorkerRow]:
        return await ranked_workers(map(conn.queue, sorted(set(queues or await watched_queues(conn)))))

    found = read_from(url, read, *queues or ())
    if as_json:
        for worker in found:
            print_json(asdict(worker))
        return
    if not found:
        echo(NO_WORKERS)
        return
    rows = [
        (
            worker_name(worker),
            worker_state(worker),
            text(worker.version),
            ", ".join(worker.queues),
            f"{worker.busy} of {worker.slots}",
            format_ago(worker.seen_ms),
        )
        for worker in found
    ]
    show("", ("host:pid", "state", "version", "queues", "busy", "last seen"), rows)
    alive = [worker for worker in found if worker.alive]
    if not alive:
        echo(NO_WORKERS)
    for worker in alive:
        if worker.outbox_problem:
            echo(f"The outbox of worker {worker_name(worker)} is stalled: {worker.outbox_problem}")
        for failure in worker.failing:
            echo(f"In worker {worker_name(worker)}, {failure.step} fails: {failure.error}")
    if running := longest_running(found)[:_LONGEST_JOBS]:
        jobs = [
            (
                job.id,
                text(work_name(job.queue, job.task)),
                job.queue,
                worker_name(worker),
                format_ago(job.started_ms),
            )
            for job, worker in running
        ]
        show("\nRunning longest", ("job", "task", "queue", "worker", "started"), jobs)


def tasks(queues: Queues = None, url: Url = DEFAULT_URL, as_json: Json = False) -> None:
    """Show each task's runs, failures and durations in the last day, failing and slow tasks first."""

    async def read(conn: Connector) -> list[TaskRow]:
        names = queues or [name async for name in conn.queues()]
        return await ranked_tasks(map(conn.queue, sorted(set(names))))

    found = read_from(url, read, *queues or ())
    if as_json:
        for task in found:
            names = {"queue": task.queue, "task": task_label(task.name)}
            print_json({**names, **asdict(task.total), "last_run": asdict(task.last_run)})
        return
    if not found:
        echo(NO_RUNS)
        return
    rows = [
        (
            text(work_name(task.queue, task.name)),
            task.queue,
            task.total.runs,
            task.total.failures,
            format_duration(task.total.median_ms),
            format_duration(task.total.p95_ms),
            format_ago(task.last_run.ended_ms),
        )
        for task in found
    ]
    show("The last day", ("task", "queue", "runs", "failed", "median", "p95", "last run"), rows)
