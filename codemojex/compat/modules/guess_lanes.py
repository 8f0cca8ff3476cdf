"""The import path ``codemojex.guess_lanes``."""

from codemojex.scoring.guess_lanes import GuessLanes, in_queue, lane_of

__all__ = ["GuessLanes", "in_queue", "lane_of"]
