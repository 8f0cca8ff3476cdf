"""A latency histogram with fixed buckets, so that the counts of several processes can be added."""

from __future__ import annotations

from bisect import bisect_left

BUCKET_BOUNDS_S = (0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0, 60.0, 300.0, 3_600.0)
"""The buckets' upper bounds, which range from the duration of one database batch to that of a long outage.

All histograms use the same bounds, so that processing stages can be compared.
"""


class Histogram:
    """Counts durations in buckets. The counts only increase.

    Attributes:
        counts: the count for each bucket of `BUCKET_BOUNDS_S`, not cumulative. An extra last bucket is unbounded.
        total_s: the sum of all durations.
    """

    __slots__ = ("counts", "total_s")

    def __init__(self) -> None:
        self.counts = [0] * (len(BUCKET_BOUNDS_S) + 1)
        self.total_s = 0.0

    def add(self, seconds: float, times: int = 1) -> None:
        """Record a duration. A negative one, caused by clock skew between machines, counts as 0."""
        seconds = max(0.0, seconds)
        self.counts[bisect_left(BUCKET_BOUNDS_S, seconds)] += times
        self.total_s += seconds * times
