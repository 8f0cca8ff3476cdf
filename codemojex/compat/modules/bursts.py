"""The import path ``codemojex.bursts``."""

from codemojex.scoring.bursts import BurstCounts, BurstLimits, Bursts, Enqueues

__all__ = ["BurstCounts", "BurstLimits", "Bursts", "Enqueues"]
