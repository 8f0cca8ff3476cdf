"""The path from admitted guesses to scores: batched enqueueing and the scoring worker."""

from codemojex.compat import earlier_names

__getattr__ = earlier_names(__name__, "Announce", "ScoreCounts", "ScoreWorker")
