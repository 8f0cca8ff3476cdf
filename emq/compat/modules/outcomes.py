"""A backward-compatible alias that keeps imports from ``emq.outcomes`` working."""

from emq.results import DONE, Again, Dead, Done, Later, Outcome

__all__ = ["DONE", "Again", "Dead", "Done", "Later", "Outcome"]
