"""How a person reads what a queue says: in a terminal, and on the pages of the console."""

from __future__ import annotations

from datetime import UTC, datetime

from .escaping import printable as printable
from .ids import group_number, is_valid
from .queue.views import Ages, Rate
from .results import Counts


def number_of(count: int, what: str) -> str:
    """``1 job``, ``2 jobs``."""
    return f"{count:,} {what}{'' if count == 1 else 's'}"


def lane_name(group: object) -> str:
    """How a person reads it: ``CUS:7``; of a text, the id, since it tells no more."""
    if not isinstance(group, str) or not is_valid(group) or abs(group_number(group)) >= _SMALL:
        return str(group or "-")
    return f"{group[:3]}:{group_number(group)}"


_SMALL = 2**53
"""Numbers that people count with are smaller; digests of texts and ids that were minted are not."""


def text(value: bytes | str | None, most: int = 200) -> str:
    """Return the first ``most`` characters of a value, followed by an ellipsis if there are more."""
    shown = value.decode(errors="backslashreplace") if isinstance(value, bytes) else value or ""
    return shown if len(shown) <= most else shown[:most] + "…"


def age(ms: int | None) -> str:
    """A duration a person reads at a glance."""
    if ms is None:
        return "-"
    seconds = ms / 1_000
    for size, unit in ((86_400, "d"), (3_600, "h"), (60, "min")):
        if seconds >= 2 * size:
            return f"{seconds / size:.0f} {unit}"
    if 0 < ms < 1_000:
        return f"{ms} ms"
    return f"{seconds:.0f} s" if seconds >= 10 else f"{seconds:.2g} s"


def moment(ms: int) -> str:
    """A moment, unix milliseconds, as a person reads it; UTC."""
    try:
        return datetime.fromtimestamp(ms / 1_000, UTC).strftime("%Y-%m-%d %H:%M:%S")
    except (ValueError, OverflowError, OSError):  # years that no calendar has
        return str(ms)


def rate_words(rate: Rate | None) -> str:
    """A rate as a person reads it."""
    if rate is None:
        return "-"
    seconds = rate.per_ms / 1_000
    return f"{rate.jobs:,} jobs in {f'{seconds:g} s' if seconds < 120 else age(rate.per_ms)}"


_IDLE_MS = 5_000
"""What a running worker does within a second or two has waited for one longer than this."""


def notes(queue: str, counts: Counts, ages: Ages, *, paused: bool, rated: bool) -> list[str]:
    """What an operator asks first: does it move, and if not, why."""
    waited = max(ages.pending or 0, ages.in_lanes or 0)
    notes = []
    if paused:
        notes.append(f"It is paused: `emq resume {queue}` lets it go on.")
    elif counts.waiting and not counts.active and waited > _IDLE_MS and not rated:
        held = "" if counts.pending else f", or are its lanes held back (`emq lanes {queue}`)"
        notes.append(f"Jobs wait, and nobody works on any: is a worker running{held}?")
    if (ages.overdue or 0) > _IDLE_MS:
        notes.append(f"A scheduled job was due {age(ages.overdue)} ago: is a worker running?")
    if (ages.lapsed or 0) > _IDLE_MS:
        notes.append(
            f"A lease lapsed {age(ages.lapsed)} ago, and nobody took the job back: is a worker running?"
        )
    if counts.dead:
        notes.append(f"Some jobs are dead: `emq dead {queue}` says why.")
    return notes
