"""Backward-compatible alias that keeps ``codemojex.bursts`` importable."""

from codemojex.scoring.bursts import BurstCounts, BurstLimits, Bursts, Enqueues

__all__ = ["BurstCounts", "BurstLimits", "Bursts", "Enqueues"]
