"""A latency histogram with fixed buckets, so that the counts of several processes can be added."""

from __future__ import annotations

from bisect import bisect_left

BOUNDS_S = (0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0, 60.0, 300.0, 3_600.0)
"""From a batch of the database to a night without a bot; the same for all, so that stages compare."""


class Histogram:
    """Durations, each counted in the bucket of its length; every number only grows.

    Attributes:
        counts: how many there were up to each of `BOUNDS_S`, and above the one before; the last of any length.
        total_s: all of them together.
    """

    __slots__ = ("counts", "total_s")

    def __init__(self) -> None:
        self.counts = [0] * (len(BOUNDS_S) + 1)
        self.total_s = 0.0

    def add(self, seconds: float, times: int = 1) -> None:
        """Count a duration; one below 0, between the clocks of two machines, as none."""
        seconds = max(0.0, seconds)
        self.counts[bisect_left(BOUNDS_S, seconds)] += times
        self.total_s += seconds * times
