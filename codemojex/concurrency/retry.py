"""Retry background work with exponential backoff and jitter."""

from __future__ import annotations

import asyncio
import contextlib
import random
from collections.abc import Callable

_MAX_DOUBLINGS = 40


async def sleep_unless_stopped(stop: asyncio.Event, seconds: float) -> None:
    """Sleep for ``seconds``, or until ``stop`` is set."""
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds):  # `asyncio.wait_for` can swallow a cancellation
            await stop.wait()


def should_log(times: int) -> bool:
    """Return whether to log the nth occurrence of an event: only the 1st, 2nd, 4th, 8th and so on."""
    return times.bit_count() == 1


class Retry:
    """Exponential backoff: the maximum delay doubles with each failure, and a success resets it.

    Each delay is a random 50-100% of the maximum, so that clients that failed together do not retry together.

    Args:
        initial_delay_s, max_delay_s: the upper bound on the first delay, and the cap on all later delays.
        rng: returns a random number from 0 to 1.

    Attributes:
        failures: the number of consecutive failures.
    """

    def __init__(
        self, initial_delay_s: float, max_delay_s: float, rng: Callable[[], float] = random.random
    ) -> None:
        self.failures = 0
        self._initial_delay_s = initial_delay_s
        self._max_delay_s = max_delay_s
        self._rng = rng

    def next_s(self) -> float:
        """Record a failure and return the seconds to wait before the next attempt."""
        upper_bound_s = min(
            self._initial_delay_s * 2.0 ** min(self.failures, _MAX_DOUBLINGS), self._max_delay_s
        )
        self.failures += 1
        return upper_bound_s * (0.5 + self._rng() / 2)

    async def pause(self, stop: asyncio.Event | None = None) -> None:
        """Record a failure and sleep for the delay, or until ``stop`` is set."""
        if stop is None:
            await asyncio.sleep(self.next_s())
        else:
            await sleep_unless_stopped(stop, self.next_s())

    def succeeded(self) -> None:
        """Record a success, which resets the delay."""
        self.failures = 0


def database_backoff(rng: Callable[[], float] = random.random) -> Retry:
    """Return the backoff for a database outage. It stays short, because a try is cheap and players are waiting."""
    return Retry(0.5, 3.0, rng)
