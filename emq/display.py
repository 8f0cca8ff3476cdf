"""Formatting of queue data for the command line and the console."""

from __future__ import annotations

from datetime import UTC, datetime

from .ids import group_number, is_valid
from .queue.views import Ages, Rate
from .results import Counts
from .support.escaping import printable as printable


def format_count(count: int, noun: str) -> str:
    """Format a count with its noun: ``1 job``, ``2 jobs``."""
    return f"{count:,} {noun}{'' if count == 1 else 's'}"


def lane_name(group: object) -> str:
    """Format a numeric group as ``CUS:7``. A group made from text is a hash, so its ID is shown instead."""
    if not isinstance(group, str) or not is_valid(group) or abs(group_number(group)) >= _NUMERIC_GROUP_LIMIT:
        return str(group or "-")
    return f"{group[:3]}:{group_number(group)}"


_NUMERIC_GROUP_LIMIT = 2**53
"""Groups made from a number are below this limit; groups made from hashed text or generated IDs are not."""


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


NO_WORKER_HINT = "Is a worker running?"

_STUCK_PARENT_MS = 3_600_000
_NO_WORKER_AFTER_MS = 5_000
"""A running worker reacts within two seconds, so a longer delay suggests that there is none."""


def notes(queue: str, counts: Counts, ages: Ages, *, paused: bool, rated: bool) -> list[str]:
    """Return hints about why a queue is stalled or needs attention."""
    longest_wait_ms = max(ages.pending or 0, ages.in_lanes or 0)
    notes = []
    if paused:
        notes.append(f"The queue is paused. To resume it, use `emq resume {queue}`.")
    elif counts.waiting and not counts.active and longest_wait_ms > _NO_WORKER_AFTER_MS and not rated:
        lane_hint = "" if counts.pending else f" Are the lanes paused or limited (`emq lanes {queue}`)?"
        notes.append(f"Jobs are waiting, but none is active. {NO_WORKER_HINT}{lane_hint}")
    if (ages.overdue or 0) > _NO_WORKER_AFTER_MS:
        notes.append(f"A scheduled job was due {format_age(ages.overdue)} ago. {NO_WORKER_HINT}")
    if (ages.lapsed or 0) > _NO_WORKER_AFTER_MS:
        notes.append(
            f"A lease expired {format_age(ages.lapsed)} ago and its job was not reclaimed. {NO_WORKER_HINT}"
        )
    if (ages.parents or 0) > _STUCK_PARENT_MS and not (counts.waiting or counts.active or counts.scheduled):
        notes.append(
            f"A parent has waited {format_age(ages.parents)} for children that are dead, in other queues or were never "
            f"enqueued. See `emq browse {queue} parents`."
        )
    if counts.dead:
        notes.append(f"The queue has dead letters. See `emq dead {queue}`.")
    return notes
