"""Calendar days and times of day in a time zone. With daylight saving time a day has 23, 24 or 25 hours."""

from __future__ import annotations

import re
from datetime import UTC, date, datetime, time, timedelta

from codemojex.game import zones

MIN_MINUTES, MAX_MINUTES = 1, 24 * 60  # the range of a timed game's duration
GRACE_PERIOD = timedelta(minutes=10)
"""A daily stays open this long after midnight, for messages that arrive late and for players who have begun it."""
_ONE_DAY = timedelta(days=1)


def local_day(at: datetime, tz: str) -> str:
    """Return the date of an aware time in the zone ``tz``, as YYYY-MM-DD."""
    return local_date(at, tz).isoformat()


def local_date(at: datetime, tz: str) -> date:
    """Return the date of an aware time in the zone ``tz``."""
    return at.astimezone(zones.load(tz)).date()


def day_end(day: str, tz: str) -> datetime:
    """Return the first instant after ``day`` in the zone ``tz``, aware UTC.

    If daylight saving time skips midnight, this is the instant at which the clocks change.
    """
    midnight = datetime.combine(date.fromisoformat(day) + _ONE_DAY, time(), zones.load(tz))
    return midnight.astimezone(UTC)


def daily_closes_at(day: str, tz: str) -> datetime:
    """Return when the daily for ``day`` stops taking guesses, aware UTC."""
    return day_end(day, tz) + GRACE_PERIOD


def day_in_play(begun_day: str | None, at: datetime, tz: str) -> str:
    """Return the day of the daily that a move at ``at`` belongs to: ``begun_day`` until it closes, else the date."""
    today = local_day(at, tz)
    return begun_day if begun_day and begun_day < today and at < daily_closes_at(begun_day, tz) else today


def day_before(day: str) -> str:
    """Return the date before ``day``."""
    return (date.fromisoformat(day) - _ONE_DAY).isoformat()


def minute_of_day(at: datetime, tz: str) -> int:
    """Return the time of day of ``at`` in the zone ``tz``, in minutes past midnight."""
    local_time = at.astimezone(zones.load(tz))
    return local_time.hour * 60 + local_time.minute


def at_minute(day: str, minute: int, tz: str) -> datetime:
    """Convert a local date and minute of the day to an aware UTC datetime.

    A time that daylight saving time skips is interpreted with the offset from before the change.
    """
    local_time = datetime.combine(date.fromisoformat(day), time(*divmod(minute, 60)), zones.load(tz))
    return local_time.astimezone(UTC)


def next_at(minute: int, now: datetime, tz: str) -> datetime:
    """Return the next instant, at or after ``now``, at which the local time of day is ``minute``."""
    today = local_day(now, tz)
    at = at_minute(today, minute, tz)
    return at if at >= now else at_minute(local_day(day_end(today, tz), tz), minute, tz)


_CLOCK_PATTERN = re.compile(
    r"""(?P<hour>[0-9]{1,2}) (?: [ ]?[-:.,hч]?[ ]? (?P<minute>[0-5][0-9]) (?::00)? | [hч] )?
    (?: [ ]? (?P<half>[ap]) (?:\.?[ ]?m)? )? \.?""",
    re.VERBOSE | re.IGNORECASE,
)


def read_clock(text: str) -> int | None:
    """Return the minute of the day for a time such as ``20``, ``20:30``, ``20h30``, ``2030`` or ``8:30 pm``.

    Returns None for any other text.
    """
    match = _CLOCK_PATTERN.fullmatch(text)
    if match is None:
        return None
    hour, meridiem = int(match["hour"]), (match["half"] or "").lower()
    if hour > (12 if meridiem == "a" else 23):
        return None
    if meridiem:
        hour = hour % 12 + (12 if meridiem == "p" else 0)
    return hour * 60 + int(match["minute"] or 0)


def format_clock(minute: int) -> str:
    """Format minutes past midnight as HH:MM, wrapping around at midnight."""
    return "{:02}:{:02}".format(*divmod(minute % (24 * 60), 60))
