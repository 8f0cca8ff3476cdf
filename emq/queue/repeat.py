"""`Repeat`, and the occurrence that each of its jobs stands for, which becomes the job's ``scheduled_at``."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, date, datetime, time
from zoneinfo import ZoneInfo

from ..errors import MalformedArgument
from ..support.trace_context import TASK_PREFIX
from .cron import latest_cron_time, next_cron_time
from .dead_letter_log import task_name
from .due_times import to_datetime
from .validation import to_unix_ms


@dataclass(frozen=True, slots=True)
class Repeat:
    """A payload that is enqueued periodically.

    Attributes:
        name: unique within its queue.
        payload: the payload of each of its jobs.
        next_ms: its next due time, in Unix milliseconds by the server's clock. The time is in the past if the repeat is
            due but has not fired yet.
        every_ms: its interval, or 0 for a cron repeat.
        cron: its cron expression followed by its time zone, or an empty string if it runs at an interval.
        group: the lane of its jobs, or an empty string if the repeat has no lane of its own.
        overlap: whether an occurrence is enqueued while the previous job is unfinished.
    """

    name: str
    payload: bytes
    next_ms: int
    every_ms: int = 0
    cron: str = ""
    group: str = ""
    overlap: bool = True

    def after(self, now_ms: int) -> int:
        """Return the repeat's first due time after ``now_ms``, skipping any missed occurrences.

        Raises:
            MalformedArgument: its schedule is invalid or has no later time.
            EmqError: it is a cron repeat and ``cronsim`` is not installed.
        """
        if self.every_ms:
            return self.next_ms + self.every_ms * max(0, (now_ms - self.next_ms) // self.every_ms + 1)
        return next_cron_time(self.cron, now_ms)

    def times(self, count: int) -> list[datetime]:
        """Return the repeat's next ``count`` due times, in UTC.

        Raises:
            MalformedArgument, EmqError: as for :meth:`after`.
        """
        times_ms = [self.next_ms]
        while len(times_ms) < count:
            times_ms.append(self.after(times_ms[-1]))
        return [datetime.fromtimestamp(ms / 1_000, UTC) for ms in times_ms[:count]]


def zone_of(repeat: Repeat) -> str:
    """Return the name of a cron repeat's time zone, or an empty string."""
    return "" if repeat.every_ms else repeat.cron.rpartition(" ")[2]


def latest_occurrence(repeat: Repeat, now_ms: int) -> int:
    """Return the last of the occurrences that a due repeat has had since it last fired."""
    if repeat.every_ms:
        return repeat.after(now_ms) - repeat.every_ms
    return latest_cron_time(repeat.cron, repeat.next_ms, now_ms) if repeat.cron else repeat.next_ms


def past_occurrence(repeat: Repeat, at: date, now_ms: int) -> int:
    """Return the ``at`` of `Repeats.run` in Unix milliseconds. Raise ``MalformedArgument`` if it is invalid."""
    if not isinstance(at, date):
        raise MalformedArgument(f"at must be a datetime or a date, not {at!r:.60}")
    if not (repeat.payload.startswith(TASK_PREFIX) and task_name(repeat.payload, strict=True)):
        raise MalformedArgument(
            "at applies only to a repeat that calls a task, because a raw job has no time"
        )
    if not isinstance(at, datetime):
        at = _only_occurrence(repeat, at, now_ms)
    at_ms = _past_ms(repeat, at, now_ms)
    # Refuse any other time, because a mistake in its zone would make the job cover another day.
    if (zone := zone_of(repeat)) and (next_ms := next_cron_time(repeat.cron, at_ms - 1)) != at_ms:
        previous_ms = latest_cron_time(repeat.cron, 0, at_ms)
        is_next_nearer = next_ms <= now_ms and next_ms - at_ms < at_ms - previous_ms
        nearest = to_datetime(next_ms if is_next_nearer else previous_ms, zone)
        raise MalformedArgument(
            f"the time must be an occurrence of the schedule {repeat.cron}, such as {nearest.isoformat()}, "
            f"not {at.isoformat()}"
        )
    return at_ms


def _only_occurrence(repeat: Repeat, day: date, now_ms: int) -> datetime:
    midnight_ms = _past_ms(repeat, datetime.combine(day, time()), now_ms)
    if zone := zone_of(repeat):
        first = to_datetime(first_ms := next_cron_time(repeat.cron, midnight_ms - 1), zone)
        if first.date() == day != to_datetime(next_cron_time(repeat.cron, first_ms), zone).date():
            return first
    raise MalformedArgument(f"the schedule does not have exactly one occurrence on {day}, so give a time too")


def _past_ms(repeat: Repeat, at: datetime, now_ms: int) -> int:
    zone = zone_of(repeat)
    at = at if at.tzinfo else at.replace(tzinfo=ZoneInfo(zone) if zone else UTC)
    if not 0 < (at_ms := to_unix_ms(at)) <= now_ms:
        raise MalformedArgument(f"the occurrence must be a past time since 1970, not {at.isoformat()}")
    return at_ms
