"""Generate the times at which guesses are sent. The load is open-loop: the times do not depend on the bot's speed."""

from __future__ import annotations

import random
from collections.abc import Iterator
from math import ceil


def arrival_times(rate: float, rng: random.Random) -> Iterator[float]:
    """Yield an endless, increasing sequence of due times in seconds.

    Within a second the times are independent, so they cluster as real traffic does. Each second gets a fixed count,
    so the offered rate does not vary between runs.
    """
    second = 0
    while True:
        count = ceil(rate * (second + 1)) - ceil(rate * second)
        yield from sorted(second + rng.random() for _ in range(count))
        second += 1
