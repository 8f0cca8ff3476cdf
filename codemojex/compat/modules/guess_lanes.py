"""Backward-compatible alias that keeps ``codemojex.guess_lanes`` importable."""

from codemojex.scoring.guess_lanes import GuessLanes, in_queue, lane_of

__all__ = ["GuessLanes", "in_queue", "lane_of"]
