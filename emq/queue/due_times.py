"""The ``scheduled`` member of a task's payload, which says when its job was first due."""

from __future__ import annotations

import contextlib
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

from ..ids import created_ms
from ..support.facts import fact_member, read_fact

_EPOCH = datetime.fromtimestamp(0, UTC)


def scheduled_member(due_ms: int, zone: str = "") -> str:
    """Return the member for a time in Unix milliseconds, and for the name of its schedule's time zone, if any."""
    return fact_member("scheduled", {"ms": due_ms, "zone": zone} if zone else {"ms": due_ms})


def with_due_time(payload: str, due_ms: int, zone: str = "") -> str:
    """Add that member to a task's payload that has no stamp and no trace context yet."""
    return f"{payload[:-1]}{scheduled_member(due_ms, zone)}}}"


def read_due_time(id: str, payload: bytes, default_zone: str = "") -> datetime:
    """Return when a job was first due: the time in its payload, or else the time in its id."""
    match fields := read_fact(payload, "scheduled"):
        case {"ms": int(due_ms)}:
            with contextlib.suppress(OverflowError):  # `at=datetime.min` may have no date in another zone
                return to_datetime(due_ms, str(fields.get("zone") or default_zone))
    return to_datetime(created_ms(id), default_zone)


def to_datetime(unix_ms: int, zone: str = "") -> datetime:
    """Return a time in the named zone, or in UTC."""
    return (_EPOCH + timedelta(milliseconds=unix_ms)).astimezone(ZoneInfo(zone) if zone else UTC)
