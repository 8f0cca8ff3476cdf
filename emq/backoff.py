"""Backoff functions that compute retry delays, and helpers that retry operations during a server outage."""

from __future__ import annotations

import asyncio
import logging
import random
import time
from collections.abc import Awaitable, Callable
from typing import TypeAlias, TypeVar

from .durations import Milliseconds, as_ms, last_backoff_ms, may_mean_seconds, warn_of_unit
from .errors import EmqError, HandshakeRefused, ServerRefused, Uncertain, Unreachable, reason_of
from .results import Refused

T = TypeVar("T")

Backoff: TypeAlias = Callable[[int], int]
"""Maps the number of attempts so far (at least 1) to the delay before the next attempt, in milliseconds."""

_MAX_DOUBLINGS = 40


class _NamedBackoff:
    """A backoff function with a readable repr, so that the options that contain it print legibly."""

    def __init__(self, name: str, delay_ms: Backoff, *durations: object) -> None:
        self._doubtful_ms = next(filter(may_mean_seconds, durations), None)
        self._name = name
        self._delay_ms = delay_ms

    def __call__(self, attempts: int) -> int:
        last_backoff_ms.set(delay_ms := self._delay_ms(attempts))
        return delay_ms

    def __repr__(self) -> str:
        return self._name

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _NamedBackoff) and self._name == other._name

    def __hash__(self) -> int:
        return hash(self._name)


def fixed(ms: Milliseconds) -> Backoff:
    """Return a backoff that always waits ``ms`` milliseconds.

    Raises:
        ValueError: ``ms`` is negative.
    """
    delay_ms = as_ms(ms, "a backoff")
    if delay_ms < 0:
        raise ValueError(f"a backoff must be at least 0 ms, not {ms}")
    return _NamedBackoff(f"fixed({delay_ms})", lambda _attempts: delay_ms, ms)


def full_jitter(
    inner: Callable[[int], Milliseconds], *, dice: Callable[[], float] = random.random
) -> Backoff:
    """Return a backoff that waits a random time between 0 and the delay of ``inner``.

    Args:
        inner: the backoff that sets the maximum delay after each attempt.
        dice: a function that returns a random number from 0 to 1.
    """

    def delay_ms(attempts: int) -> int:
        if may_mean_seconds(max_delay := inner(attempts)):
            backoff._doubtful_ms = max_delay
        return round(as_ms(max_delay, "a backoff") * dice())

    backoff = _NamedBackoff(f"full_jitter({inner!r})", delay_ms, _doubtful_ms(inner))
    return backoff


def doubling(first_ms: Milliseconds, cap_ms: Milliseconds) -> Backoff:
    """Return a backoff that doubles from ``first_ms`` up to ``cap_ms``, without jitter.

    Raises:
        ValueError: ``first_ms`` is negative or greater than ``cap_ms``.
    """
    name = f"doubling({as_ms(first_ms, 'first_ms')}, {as_ms(cap_ms, 'cap_ms')})"
    return _NamedBackoff(name, exponential(first_ms, cap_ms, dice=lambda: 1.0), first_ms, cap_ms)


def exponential(
    first_ms: Milliseconds, cap_ms: Milliseconds, *, dice: Callable[[], float] = random.random
) -> Backoff:
    """Return a backoff that doubles from ``first_ms`` up to ``cap_ms``, with jitter.

    Each delay is chosen at random between 50% and 100% of the doubled value, so jobs that failed together do not retry
    together.

    Args:
        first_ms: the maximum delay after the first attempt, at least 0.
        cap_ms: the maximum delay of any attempt, at least ``first_ms``.
        dice: a function that returns a random number from 0 to 1.

    Raises:
        ValueError: ``first_ms`` is negative or greater than ``cap_ms``.
    """
    given = (first_ms, cap_ms)
    first_ms, cap_ms = as_ms(first_ms, "first_ms"), as_ms(cap_ms, "cap_ms")
    if not 0 <= first_ms <= cap_ms:
        raise ValueError(f"a backoff must have 0 <= first_ms <= cap_ms, not {first_ms} and {cap_ms}")

    def delay_ms(attempts: int) -> int:
        max_delay_ms = min(cap_ms, first_ms << min(max(attempts, 1) - 1, _MAX_DOUBLINGS))
        return round(max_delay_ms * (0.5 + dice() / 2))

    return _NamedBackoff(f"exponential({first_ms}, {cap_ms})", delay_ms, *given)


def _doubtful_ms(backoff: object) -> object:
    """Return the number that one of emq's backoff functions was given, if that may mean seconds."""
    return backoff._doubtful_ms if isinstance(backoff, _NamedBackoff) else None


def _with_unit_check(backoff: Backoff, subject: str) -> Backoff:
    """Return a backoff that warns if ``backoff`` was given, or returns, a number that may mean seconds."""

    def checked(attempts: int) -> int:
        delay = backoff(attempts)
        warn_of_unit(subject, _doubtful_ms(backoff) or (delay if may_mean_seconds(delay) else None))
        return delay

    return checked


OUTAGE_FIRST_DELAY_MS = 100
OUTAGE_MAX_DELAY_MS = 2_000


class Outage:
    """Tracks the failures of one worker's operations.

    If the server is unavailable, every operation fails, and that is reported as one outage. If the server refuses just
    one operation, for example because it is full, that is reported separately, so that it hides no outage.

    Args:
        who: the worker's name in log messages.
        log: receives one message when an outage or a refusal begins, and one when it ends.
    """

    def __init__(self, who: str, log: logging.Logger) -> None:
        self._name = who
        self._log = log
        self._failures: dict[str, int] = {}
        self._refused: set[str] = set()
        self._backoff = exponential(OUTAGE_FIRST_DELAY_MS, OUTAGE_MAX_DELAY_MS)

    @property
    def lasts(self) -> bool:
        """Whether any operation has found the server unavailable, and has not reached it since."""
        return len(self._failures) > len(self._refused)

    def is_failing(self, verb: str) -> bool:
        """Return whether the operation ``verb`` has failed and not succeeded since."""
        return verb in self._failures

    def failed(self, verb: str, error: Exception) -> float:
        """Record that the operation ``verb`` failed, and return the seconds to wait before retrying."""
        is_refusal, had_outage = refuses_one_operation(error), self.lasts
        is_new = verb not in self._refused if is_refusal else not had_outage
        self._failures[verb] = self._failures.get(verb, 0) + 1
        (self._refused.add if is_refusal else self._refused.discard)(verb)
        if had_outage and not self.lasts:
            self._log_recovery("the server is available")
        if is_new:
            # An unexpected error is a bug, so log its traceback.
            is_unexpected = not isinstance(error, EmqError | OSError)
            self._log.warning(
                "%s: %s failed; retrying: %s",
                self._name,
                verb,
                reason_of(error),
                exc_info=is_unexpected,
                extra={"event_key": "emq.server.unavailable"},
            )
        return self._backoff(self._failures[verb]) / 1000

    def succeeded(self, verb: str) -> None:
        """Record that the operation ``verb`` succeeded."""
        if not self._failures.pop(verb, 0):
            return
        if verb in self._refused:
            self._refused.remove(verb)
            self._log_recovery(f"{verb} works")
        elif not self.lasts:
            self._log_recovery("the server is available")

    def _log_recovery(self, what: str) -> None:
        self._log.info("%s: %s again", self._name, what, extra={"event_key": "emq.server.recovered"})


def refuses_one_operation(error: Exception) -> bool:
    """Return whether an error comes from a server that may well be serving other operations."""
    if not isinstance(error, ServerRefused) or isinstance(error, Unreachable):
        return False
    return error.code == "OOM" or not Refused(error.code).transient


async def until_reached(
    connect: Callable[[], Awaitable[T]], who: str, log: logging.Logger, within_s: float | None
) -> T:
    """Call ``connect`` until a server is reachable. Permanent errors, like a wrong password, are not retried.

    Args:
        within_s: seconds after which the last error is raised. Pass 0 to try only once, or ``None`` to retry forever.
    """
    deadline = None if within_s is None else time.monotonic() + within_s
    outage = Outage(who, log)
    while True:
        try:
            connection = await connect()
        except (Unreachable, Uncertain) as error:
            is_permanent = isinstance(error, HandshakeRefused) and not Refused(error.code).transient
            remaining_s = 3600.0 if deadline is None else deadline - time.monotonic()
            if is_permanent or remaining_s <= 0:
                raise
            await asyncio.sleep(min(outage.failed("connecting", error), remaining_s))
        else:
            outage.succeeded("connecting")
            return connection
