"""Formatting of queue data for the command line and the console."""

from __future__ import annotations

import time
from datetime import UTC, datetime

from ..ids import group_number, is_valid
from ..queue.calls import split_call
from ..queue.labels import NO_TASK
from ..queue.lane_names import TASK_LANES, read_name, resolve, spell_lane
from ..queue.priorities import APP_RANKS, DJANGO_RANKS, MAX_PRIORITY
from ..queue.repeats import Repeat
from ..queue.selection import Selection
from ..queue.views import Rate
from ..support.escaping import printable as printable
from .journal import Run, WorkerRow
from .thresholds import OVERDUE_MS
from .work_names import work_name


def format_count(count: int, noun: str) -> str:
    """Format a count with its noun: ``1 job``, ``2 jobs``."""
    return f"{count:,} {noun}{'' if count == 1 else 's'}"


def describe_lane(group: str | None, task: str | None = None, name: str | None = None) -> str:
    """Format a lane by its name, with the priority that it stands for, or with ``task`` if it is that task's own."""
    if not group:
        return "-"
    label = spell_lane(group, name or "")
    if task and group.startswith(TASK_LANES):
        return f"{label} (task {text(task)})"
    if is_valid(group) and group[:3] in (APP_RANKS, DJANGO_RANKS):
        priority = group_number(group)
        return f"{label} (priority {priority})" if abs(priority) <= MAX_PRIORITY else label
    return label


def lane_of_job(group: str | None, payload: bytes) -> str:
    """Format the lane of a job or a repeat, with the name in its payload."""
    return describe_lane(group, name=read_name(group, payload))


def lane_name(lane: str) -> str:
    """Format a lane that an operator has chosen, given its name or its group ID."""
    return spell_lane(*resolve(lane))


def describe_scope(queue: str, selection: Selection | None) -> str:
    """Return the words that follow a number of jobs, such as `` of send in lane acme``."""
    if selection is None:
        return ""
    task = f" of {text(work_name(queue, selection.task))}" if selection.task else ""
    return f"{task} in lane {lane_name(selection.lane)}" if selection.lane else task


def format_call(payload: bytes) -> str:
    """Format the beginning of a payload, or a task's name and the beginning of its arguments."""
    name, arguments = split_call(payload)
    return f"{text(name)} {text(arguments)}" if name else text(arguments)


def text(value: bytes | str | None, limit: int = 200) -> str:
    """Return the first ``limit`` characters of a value, followed by an ellipsis if there are more."""
    string = value.decode(errors="backslashreplace") if isinstance(value, bytes) else value or ""
    return string if len(string) <= limit else string[:limit] + "…"


def format_age(ms: int | None) -> str:
    """Format a duration in the most readable unit."""
    if ms is None:
        return "-"
    seconds = ms / 1_000
    for size, unit in ((86_400, "d"), (3_600, "h"), (60, "min")):
        if seconds >= 2 * size:
            return f"{seconds / size:.0f} {unit}"
    if 0 < ms < 1_000:
        return f"{ms} ms"
    return f"{seconds:.0f} s" if seconds >= 10 else f"{seconds:.2g} s"


def format_ago(ms: int | None) -> str:
    """Format Unix milliseconds relative to now: ``5 min ago``, ``in 3 h``."""
    if ms is None:
        return "-"
    elapsed_ms = round(time.time() * 1_000) - ms
    return f"{format_age(elapsed_ms)} ago" if elapsed_ms >= 0 else f"in {format_age(-elapsed_ms)}"


def is_overdue(due_ms: int) -> bool:
    """Return whether any worker should have fired a repeat by now."""
    return time.time() * 1_000 - due_ms > OVERDUE_MS


def format_due(due_ms: int) -> str:
    """Format a repeat's next time: ``in 3 h``, ``9 h overdue``."""
    return (
        f"{format_age(round(time.time() * 1_000) - due_ms)} overdue"
        if is_overdue(due_ms)
        else format_ago(due_ms)
    )


def format_timestamp(ms: int) -> str:
    """Format Unix milliseconds as a UTC date and time."""
    try:
        return datetime.fromtimestamp(ms / 1_000, UTC).strftime("%Y-%m-%d %H:%M:%S")
    except (ValueError, OverflowError, OSError):  # outside the supported years
        return str(ms)


def format_rate(rate: Rate | None) -> str:
    """Format a rate limit, like ``100 jobs in 1 s``."""
    if rate is None:
        return "-"
    seconds = rate.per_ms / 1_000
    return f"{rate.jobs:,} jobs in {f'{seconds:g} s' if seconds < 120 else format_age(rate.per_ms)}"


def format_duration(ms: float) -> str:
    """Format the duration of a run."""
    return "<1 ms" if ms < 1 else format_age(round(ms))


def format_run(run: Run) -> str:
    """Format a run's outcome, time and duration."""
    outcome = "died" if run.outcome == "dead" else run.outcome
    return f"{outcome} {format_ago(run.ended_ms)}, took {format_duration(run.duration_ms)}"


def format_schedule(repeat: Repeat) -> str:
    """Format a repeat's cron expression or interval."""
    schedule = text(repeat.cron) or f"every {format_age(repeat.every_ms)}"
    return schedule if repeat.overlap else f"{schedule}, no overlap"


def task_label(name: str) -> str:
    """Return the name by which operators see and select a task of the journal."""
    return name or NO_TASK


def worker_name(worker: WorkerRow) -> str:
    """Return a worker's ``host:pid``."""
    return f"{text(worker.host)}:{worker.pid}"


def worker_state(worker: WorkerRow) -> str:
    """Return ``alive``, ``stuck`` or ``lost``."""
    if not worker.alive:
        return "lost"
    return "stuck" if worker.stuck else "alive"


SILENT_WORKER_ADVICE = "If a worker is running, read its log: its account may be unable to write heartbeats."
NO_WORKERS = f"No worker is reporting. {SILENT_WORKER_ADVICE} EchoMQ's workers do not appear here."
UNUSED_LANE_NOTE = "has no waiting or active job, and no setting. Check its spelling, including capitals"
NO_RUNS = "No runs were recorded in the last day."
DECLARED_REPEAT_ADVICE = "To stop it, remove the task's cron or every option, and restart the workers."
