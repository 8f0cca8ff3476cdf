"""`emq browse QUEUE completed`: the history of completed jobs."""

from __future__ import annotations

from dataclasses import asdict

from ...monitoring.display import format_timestamp, lane_name, text
from ...monitoring.history import describe_coverage, format_value
from ...queue.completed_job import CompletedJob
from ...queue.connector import Connector
from ...queue.lane_names import resolve
from ...queue.selection import Selection
from ..shell import echo, print_json, read_from, show


def browse_completed(
    queue: str, url: str, selection: Selection, words: str, number: int, before: str, as_json: bool
) -> None:
    """Print one page of the matching records. If there is none, say what the history covers."""

    async def read(conn: Connector) -> tuple[list[CompletedJob], str]:
        jobs = await conn.queue(queue).admin.completed(
            task=selection.task, lane=selection.lane or None, text=words, limit=number, before=before
        )
        return jobs, "" if jobs else await describe_coverage([conn.queue(queue)])

    jobs, coverage = read_from(url, read, queue)
    if as_json:
        for job in jobs:
            print_json(asdict(job))
    else:
        rows = [(job.id, format_timestamp(job.finished_ms), job.attempts, _describe(job)) for job in jobs]
        show(f"{queue}: completed", ("id", "finished, UTC", "attempts", "job"), rows)
    if len(jobs) == number:
        echo(f"emq: there may be more: --before {jobs[-1].cursor}", err=True)
    elif not jobs:
        echo(f"emq: no record matches. {coverage}", err=True)


def record_fields(job: CompletedJob) -> dict[str, object]:
    """Return the fields that a record adds to `emq job`. As for any job, ``attempts`` and ``result`` are text."""
    group, name = resolve(job.lane) if job.lane else ("", "")
    optional = {
        "group": group,
        "lane_name": name,
        "result": "" if job.result is None else format_value(job.result),
    }
    return {
        "task": job.task,
        "arguments": job.arguments,
        **{field: value for field, value in optional.items() if value},
        "attempts": str(job.attempts),
        "finished_ms": job.finished_ms,
        "run_ms": job.run_ms,
        "log": job.log,
    }


def _describe(job: CompletedJob) -> str:
    lines = (
        f"{text(job.task)} {text(format_value(job.arguments))}",
        job.lane and f"lane {lane_name(job.lane)}",
        None if job.result is None else f"result {text(format_value(job.result))}",
    )
    return "\n".join(filter(None, lines))
