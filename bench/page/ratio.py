"""Compare two contenders round by round, because a machine's speed drifts between rounds."""

from __future__ import annotations

import statistics
from collections.abc import Iterable
from dataclasses import dataclass

from bench.records import Raw


@dataclass(frozen=True, slots=True)
class Ratio:
    """The median and the range of one contender's results, each divided by the other's in the same round."""

    median: float
    low: float
    high: float
    rounds: int

    @classmethod
    def of(cls, measure: str, ours: Iterable[Raw], theirs: Iterable[Raw]) -> Ratio:
        # The ratios are rounded as they are printed, so that a range that ends at "1.00" is a tie.
        ratios = [round(our[measure] / their[measure], 2) for our, their in zip(ours, theirs, strict=True)]
        return cls(statistics.median(ratios), min(ratios), max(ratios), len(ratios))

    @property
    def is_tie(self) -> bool:
        return self.low <= 1 <= self.high

    def describe(self, other: str = "") -> str:
        """Return a text such as "1.20× huey (0.90 to 1.31, a tie)". A single round has no range."""
        text = f"{self.median:.2f}× {other}".strip()
        if self.rounds == 1:
            return text
        return f"{text} ({self.low:.2f} to {self.high:.2f}{', a tie' * self.is_tie})"
