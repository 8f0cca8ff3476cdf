"""Validates cron expressions, and computes their due times."""

from __future__ import annotations

import functools
import re
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import NamedTuple
from zoneinfo import ZoneInfo

from ..errors import EmqError, MalformedArgument
from ..ids import unix_ms
from ..limits import REPEAT_CHARS, require_length
from ..support.digits import read_number

_NICKNAMES = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
}
_MONTHS = "JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER"
_WEEKDAYS = "SUNDAY MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY"
_RANGE = re.compile(r"(\w+)-(\w+)(?:/([0-9]{1,9}))?")


class _Field(NamedTuple):
    """A field of a cron expression.

    Attributes:
        words: the full names of its values, separated by spaces.
        last: the highest number that it accepts. For weekdays that is 7, which is another number for Sunday.
    """

    name: str
    values: range
    last: int
    words: str = ""

    def rewrite(self, text: str) -> str:
        """Abbreviate full names, and list the values of each range that wraps around."""
        for word in self.words.split():
            text = re.sub(rf"(?i)\b{word}\b", word[:3], text) if len(word) > 3 else text
        return ",".join(map(self._unwrap, text.split(",")))

    def _unwrap(self, term: str) -> str:
        if not (match := _RANGE.fullmatch(term)):
            return term
        start, end, step = self._number(match[1]), self._number(match[2]), int(match[3] or 1)
        if start is None or end is None or not (self.values.start <= end < start <= self.last and step):
            return term  # cronsim reads it, or reports the error
        size = len(self.values)
        numbers = range(start, end + size + 1, step)
        return ",".join(str(self.values[(number - self.values.start) % size]) for number in numbers)

    def _number(self, text: str) -> int | None:
        numbers = {word[:3]: number for word, number in zip(self.words.split(), self.values, strict=False)}
        return numbers.get(text.upper(), read_number(text))


_FIELDS_FROM_LAST = (
    _Field("weekday", range(7), 7, _WEEKDAYS),
    _Field("month", range(1, 13), 12, _MONTHS),
    _Field("day", range(1, 32), 31),
    _Field("hour", range(24), 23),
    _Field("minute", range(60), 59),
    _Field("second", range(60), 59),  # optional
)


def stored_form(expression: str, tz: str) -> str:
    """Return a schedule as the server stores it: an expression that cronsim reads, followed by the time zone.

    Nicknames, full names and ranges that wrap around are rewritten here, rather than when a schedule fires, so that
    workers of earlier releases can fire it too.
    """
    texts = _NICKNAMES.get(expression.strip().lower(), expression).split()
    if len(texts) in (5, 6):
        texts = list(map(_Field.rewrite, _FIELDS_FROM_LAST, reversed(texts)))[::-1]
    return " ".join([*texts, tz])


def require_cron(expression: object, tz: str) -> None:
    """Check a cron schedule without contacting a server. If it is invalid, raise the same error as `Repeats.cron`."""
    if not isinstance(expression, str):
        raise MalformedArgument(f"cron must be an expression such as '0 3 * * *', not {expression!r:.60}")
    require_length(expression, REPEAT_CHARS, "a cron expression")
    next_cron_time(stored_form(expression, tz), unix_ms())
    refuse_long_step(expression)


def refuse_long_step(expression: str) -> None:
    """Refuse a valid cron expression with a step that exceeds its field, as ``*/90`` does for minutes.

    Only registration checks this, so that a schedule which is already stored keeps firing.
    """
    for text, field in zip(reversed(expression.split()), _FIELDS_FROM_LAST, strict=False):
        name, size = field.name, len(field.values)
        if any(int(step) > size for step in re.findall("/([0-9]+)", text)):
            raise MalformedArgument(
                f"the {name} step of the cron expression {expression!r:.60} must be at most {size}, because a longer "
                "one matches only its first value: list the times instead, or give an interval to "
                "@app.task(every=...) or repeats.every"
            )


def _first_occurrence(wall_time: datetime, zone: ZoneInfo) -> datetime:
    """Return when the clocks of ``zone`` first show ``wall_time``. If they skip it, return the time of that change."""
    time = wall_time.replace(tzinfo=zone, fold=0)
    while time.astimezone(UTC).astimezone(zone) != time:
        time = time.replace(second=0) + timedelta(minutes=1)
    return time


def next_cron_time(cron: str, now_ms: int) -> int:
    """Return the first time after ``now_ms`` that matches ``cron``, a cron expression followed by a time zone."""
    try:
        from cronsim import CronSim, CronSimError
    except ModuleNotFoundError as error:
        raise EmqError(
            "a cron expression needs cronsim, which is not installed: pip install cronsim"
        ) from error
    *fields, tz = cron.split(" ")
    try:
        now = datetime.fromtimestamp(now_ms / 1_000, ZoneInfo(tz))
    except (LookupError, OSError, ValueError) as error:
        raise MalformedArgument(
            f"{tz!r:.60} is not a known time zone: use a name such as Europe/Berlin"
        ) from error
    try:
        expression = " ".join(fields)
        times: Iterator[datetime]
        # cronsim runs a fixed time once on the day of a clock change, but only if the expression has no seconds.
        if len(parts := expression.split()) == 6 and not any(part.startswith("*") for part in parts[1:3]):
            wall_times = CronSim(expression, now.replace(tzinfo=None))
            times = (_first_occurrence(time, ZoneInfo(tz)) for time in wall_times)
        else:
            times = CronSim(expression, now)
        # During the hour that repeats when clocks go back, some of these times are already past.
        times_ms = (int(time.timestamp() * 1_000) for time in times)
        return next(ms for ms in times_ms if ms > now_ms)
    # cronsim passes each field to int(), which raises ValueError for a number of more than 4,300 digits.
    except (CronSimError, ValueError) as error:
        raise MalformedArgument(
            f"{' '.join(fields)!r:.60} is not a valid cron expression ({error!s:.60}): "
            "use five fields such as '0 9 * * 1-5', in which * means any value, or a nickname such as '@daily'"
        ) from error
    except StopIteration as error:
        raise MalformedArgument(f"{' '.join(fields)!r:.60} never matches any future time") from error


@functools.lru_cache(maxsize=256)  # after an outage, many repeats ask the same question at once
def latest_cron_time(cron: str, due_ms: int, now_ms: int) -> int:
    """Return the last time up to ``now_ms`` that matches ``cron``, or ``due_ms`` if none is later than that.

    This is a binary search with `next_cron_time`, so both treat a change of the clocks alike.
    """
    latest_ms, end_ms = due_ms, now_ms
    while (following_ms := next_cron_time(cron, latest_ms)) <= now_ms:
        middle_ms = (following_ms + end_ms) // 2
        if (later_ms := next_cron_time(cron, middle_ms)) <= now_ms:
            latest_ms = later_ms
        else:
            latest_ms, end_ms = following_ms, middle_ms
    return latest_ms
