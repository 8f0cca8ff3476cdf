"""Enqueue admitted guesses in batches and score them."""

from codemojex.compat import earlier_names

__getattr__ = earlier_names(__name__, "scoring", "Announce", "ScoreCounts", "ScoreWorker")
