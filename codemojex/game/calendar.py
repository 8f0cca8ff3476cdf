"""Calendar days and times of day in a time zone. With daylight saving time a day has 23, 24 or 25 hours."""

from __future__ import annotations

import re
from datetime import UTC, date, datetime, time, timedelta
from zoneinfo import ZoneInfo

_A_DAY = timedelta(days=1)


def local_day(at: datetime, tz: str) -> str:
    """The date of an aware time in the zone ``tz`` of the tz database, YYYY-MM-DD."""
    return local_date(at, tz).isoformat()


def local_date(at: datetime, tz: str) -> date:
    """The same as a date."""
    return at.astimezone(ZoneInfo(tz)).date()


def day_end(day: str, tz: str) -> datetime:
    """When ``day`` is over in the zone ``tz``: the first moment of what follows, aware UTC.

    Where the clocks skip midnight, that is the moment in which they do.
    """
    midnight = datetime.combine(date.fromisoformat(day) + _A_DAY, time(), ZoneInfo(tz))
    return midnight.astimezone(UTC)


def day_before(day: str) -> str:
    """The date before ``day``."""
    return (date.fromisoformat(day) - _A_DAY).isoformat()


def minute_of(at: datetime, tz: str) -> int:
    """How many minutes past midnight the clocks of a zone show at an aware time."""
    local = at.astimezone(ZoneInfo(tz))
    return local.hour * 60 + local.minute


def at_minute(day: str, minute: int, tz: str) -> datetime:
    """When the clocks of a zone show a minute of a day, aware UTC; where they skip it, as long after midnight."""
    clock = datetime.combine(date.fromisoformat(day), time(*divmod(minute, 60)), ZoneInfo(tz))
    return clock.astimezone(UTC)


def next_at(minute: int, now: datetime, tz: str) -> datetime:
    """The next time that the clocks of a zone show a minute of a day, ``now`` included."""
    today = local_day(now, tz)
    at = at_minute(today, minute, tz)
    return at if at >= now else at_minute(local_day(day_end(today, tz), tz), minute, tz)


_CLOCK = re.compile(r"([01]?[0-9]|2[0-3])(?:[:.]([0-5][0-9]))?")


def read_clock(word: str) -> int | None:
    """The minute of the day that `20:30`, `20.30` or `20` names; None: it is no time."""
    time = _CLOCK.fullmatch(word)
    return None if time is None else int(time[1]) * 60 + int(time[2] or 0)


def clock(minute: int) -> str:
    """A minute of a day as clocks show it, 20:30; one beyond midnight is of the next day."""
    return "{:02}:{:02}".format(*divmod(minute % (24 * 60), 60))
