"""The import path ``emq.outcomes``."""

from emq.results import DONE, Again, Dead, Done, Later, Outcome

__all__ = ["DONE", "Again", "Dead", "Done", "Later", "Outcome"]
