"""A backward-compatible alias that keeps imports from ``emq.jobs`` working."""

from emq.queue import batches
from emq.queue.core import MOVE_SLICE
from emq.queue.jobs import Jobs

__all__ = ["CLAIM_SLICE", "MOVE_SLICE", "Jobs"]

CLAIM_SLICE: int = batches.CLAIM_SLICE["pending"]
