"""A backward-compatible alias that keeps imports from ``emq.lanes`` working."""

from emq.queue.lanes import Lanes

__all__ = ["Lanes"]
