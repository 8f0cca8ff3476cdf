"""A backward-compatible alias that keeps imports from ``emq.admin`` working."""

from emq.queue.admin import Admin

__all__ = ["Admin"]
