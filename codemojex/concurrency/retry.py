"""Retry background work with exponential backoff and jitter."""

from __future__ import annotations

import asyncio
import contextlib
import random
from collections.abc import Callable

_DOUBLINGS = 40


async def rest(stop: asyncio.Event, seconds: float) -> None:
    """Sleep for so many seconds, or until ``stop`` is set."""
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds):  # `wait_for` may forget that its task was cancelled
            await stop.wait()


def should_log(times: int) -> bool:
    """Return whether to log the nth occurrence of an event: only the 1st, 2nd, 4th, 8th and so on."""
    return times.bit_count() == 1


class Retry:
    """How long to wait before each new try: up to twice as long as before, until something succeeds.

    Each pause is somewhere in the upper half of its length: those who failed together do not come back together.

    Args:
        first_s, longest_s: the longest first pause, and the longest of all.
        dice: a number from 0 to 1.

    Attributes:
        failures: how many there were in a row.
    """

    def __init__(self, first_s: float, longest_s: float, dice: Callable[[], float] = random.random) -> None:
        self.failures = 0
        self._first_s = first_s
        self._longest_s = longest_s
        self._dice = dice

    def next_s(self) -> float:
        """Seconds to wait after one more failure."""
        longest = min(self._first_s * 2.0 ** min(self.failures, _DOUBLINGS), self._longest_s)
        self.failures += 1
        return longest * (0.5 + self._dice() / 2)

    async def pause(self, stop: asyncio.Event | None = None) -> None:
        """Wait after one more failure, or until ``stop`` is set."""
        if stop is None:
            await asyncio.sleep(self.next_s())
        else:
            await rest(stop, self.next_s())

    def succeeded(self) -> None:
        """The next failure starts small again."""
        self.failures = 0
