"""Validates durations, given as a number or a `timedelta`, and converts them to numbers."""

from __future__ import annotations

import logging
import math
from contextvars import ContextVar
from datetime import timedelta
from typing import TypeAlias, overload

from .errors import MalformedArgument
from .support.digits import short_repr

Duration: TypeAlias = float | timedelta
"""A number of seconds, or a `timedelta`."""

Milliseconds: TypeAlias = int | timedelta
"""A whole number of milliseconds, or a `timedelta`."""

MAX_DURATION_S = 10**11

last_backoff_ms: ContextVar[int | None] = ContextVar("last_backoff_ms", default=None)
"""The latest result of one of emq's backoff functions. A program that passes it on has not mistaken the unit."""

log: logging.Logger = logging.getLogger("emq.worker")

_DAY_S = 86_400
_warned_subjects: set[str] = set()


def to_ms(duration: Duration, name: str, *, allow_zero: bool = True) -> int:
    """Return ``duration`` in milliseconds, rounded up.

    Raises:
        MalformedArgument: the value is not a duration, or is out of range. The error message refers to the value as
            ``name``.
    """
    seconds: object = duration.total_seconds() if isinstance(duration, timedelta) else duration
    if isinstance(seconds, bool) or not isinstance(seconds, int | float):
        raise MalformedArgument(
            f"{name} must be a number of seconds or a timedelta, not {short_repr(duration)}"
        )
    if not 0 <= seconds <= MAX_DURATION_S or not (seconds or allow_zero):
        lower_bound = "at least 0" if allow_zero else "more than 0"
        raise MalformedArgument(
            f"{name} must be {lower_bound} and at most {MAX_DURATION_S:,} seconds, not {short_repr(duration)}"
        )
    return max(math.ceil(round(seconds * 1_000, 6)), int(seconds > 0))


def may_mean_seconds(duration: object) -> bool:
    """Return whether a plain number of milliseconds looks like seconds, as 60, 1,800 and 86,400 do, but not 5,000."""
    is_doubtful = isinstance(duration, int | float) and 0 < duration <= _DAY_S and duration % 1_000 != 0
    return is_doubtful and duration != last_backoff_ms.get()


def warn_of_unit(subject: str, number: object) -> None:
    """Warn, once for each subject, of a number that `may_mean_seconds`. Do nothing for ``None``."""
    if number is not None and subject not in _warned_subjects:
        _warned_subjects.add(subject)
        log.warning(
            "%s gives %s as a duration, which means milliseconds; if you meant seconds, pass timedelta(seconds=%s), "
            "and otherwise timedelta(milliseconds=...)",
            subject,
            number,
            number,
            extra={"event_key": "emq.tasks.delay_in_ms"},
        )


def as_ms(duration: Milliseconds, name: str) -> int:
    """Convert a `timedelta` to milliseconds. A number is already in milliseconds, and is returned unchecked."""
    return to_ms(duration, name) if isinstance(duration, timedelta) else duration


@overload
def as_seconds(duration: Duration) -> float: ...
@overload
def as_seconds(duration: None) -> None: ...
def as_seconds(duration: Duration | None) -> float | None:
    """Convert a `timedelta` to seconds. A number or ``None`` is returned unchecked."""
    return duration.total_seconds() if isinstance(duration, timedelta) else duration


def optional_ms(duration: Duration | None, name: str, *, allow_zero: bool = True) -> int | None:
    """Like `to_ms`, for a duration that may be omitted."""
    return None if duration is None else to_ms(duration, name, allow_zero=allow_zero)
