"""Reads and describes the history of completed jobs, for the command line and the console."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterable

from ..errors import ServerRefused
from ..keys import Keyspace
from ..queue.completed import CompletedJobs
from ..queue.completed_job import CompletedJob
from ..queue.queue import Queue
from .display import format_timestamp, text

_NAMED_TASKS = 20


async def find_completed(queues: Iterable[Queue], id: str) -> tuple[str, CompletedJob] | None:
    """Return the name of the first queue whose history has a job, and the job's record."""
    for queue in queues:
        with contextlib.suppress(ServerRefused):  # the other queues are still worth searching
            for job in await queue.admin.completed(id=id, limit=1):
                return queue.name, job
    return None


async def describe_coverage(queues: Iterable[Queue]) -> str:
    """Say which jobs a search of the history can find, so that "not found" is not taken for "did not run"."""
    tasks = []
    for queue in queues:
        with contextlib.suppress(ServerRefused):
            coverage = await CompletedJobs(queue.conn, Keyspace(queue.name)).coverage()
            tasks += [f"{text(task)} since {format_timestamp(ms)} UTC" for task, ms in coverage.items()]
    if not tasks:
        return "No completed job is on record. A job leaves a record only if its task has the history option."
    more = f", and {len(tasks) - _NAMED_TASKS:,} more tasks" if len(tasks) > _NAMED_TASKS else ""
    named = ", ".join(tasks[:_NAMED_TASKS])
    others = "Other jobs may have completed without a record, or may be waiting, running or dead."
    return f"The history has only {named}{more}. {others}"


def format_value(value: object, indent: int | None = None) -> str:
    """Format a record's arguments or result as JSON."""
    return json.dumps(value, ensure_ascii=False, indent=indent)
