"""The worker processes, and the jobs that they are running."""

from __future__ import annotations

from collections.abc import Sequence

from ...monitoring.display import NO_WORKERS, text, worker_name, worker_state
from ...monitoring.fleet import longest_running
from ...monitoring.journal import WorkerRow
from ..markup import Content, Html, ago, join, table, tag
from ..paging import Pager
from .parts import JOBS_PER_PAGE, job_link, queue_link, task_link


def workers(processes: Sequence[WorkerRow], pager: Pager) -> Html:
    """Render one page of workers, and the jobs that have been running longest."""
    alive_count = sum(worker.alive for worker in processes)
    lost = f", {len(processes) - alive_count:,} lost" if alive_count < len(processes) else ""
    columns = ("Host and PID", "State", "Queues", "Busy slots", "Last seen", "Started", "Version")
    jobs = [
        (
            task_link(job.queue, job.task),
            ago(job.started_ms),
            worker_name(worker),
            queue_link(job.queue),
            tag("p", job_link(job.queue, job.id)),
        )
        for job, worker in longest_running(processes)[:JOBS_PER_PAGE]
    ]
    job_table = table(("Task", "Started", "Worker", "Queue", "Job"), jobs)
    return join(
        tag("h1", "Workers ", tag("small", f"{alive_count:,} alive{lost}")),
        table(columns, [_row(worker) for worker in pager.rows(processes)], NO_WORKERS),
        pager.links(len(processes)),
        tag("section", tag("h2", "Running longest"), job_table) if jobs else None,
    )


def _row(worker: WorkerRow) -> Sequence[Content]:
    state = worker_state(worker)
    failures = (f"{each.step.capitalize()} fails: {each.error}" for each in worker.failing)
    problems = (worker.stuck, worker.outbox_problem and f"Outbox: {worker.outbox_problem}", *failures)
    return (
        [worker_name(worker), [tag("p", text(problem), class_="bad") for problem in problems if problem]],
        tag("em", state, class_="good" if state == "alive" else "bad"),
        [[", " if index else None, queue_link(name)] for index, name in enumerate(worker.queues)],
        f"{worker.busy:,} of {worker.slots:,}",
        ago(worker.seen_ms),
        ago(worker.started_ms),
        text(worker.version),
    )
