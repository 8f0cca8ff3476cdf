"""The schedule of an open-loop load: when guesses are due, however fast the bot answers."""

from __future__ import annotations

import random
from collections.abc import Iterator
from math import ceil


def arrivals(rate: float, rng: random.Random) -> Iterator[float]:
    """Yield due times in seconds, in order and without end.

    Within a second the times are independent, so they bunch as real traffic does. Each second gets exactly its share,
    so the offered rate does not vary between runs.
    """
    second = 0
    while True:
        count = ceil(rate * (second + 1)) - ceil(rate * second)
        yield from sorted(second + rng.random() for _ in range(count))
        second += 1
