"""From admitted guesses to scores: bursts to the queue, and the worker behind it."""

from codemojex.compat import earlier_names

__getattr__ = earlier_names(__name__, "Announce", "ScoreCounts", "ScoreWorker")
