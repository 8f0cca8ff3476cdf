"""A backward-compatible alias that keeps imports from ``emq.handlers`` working."""

from emq.worker.handlers import BatchHandler, EachHandler, HeldJob

__all__ = ["BatchHandler", "EachHandler", "HeldJob"]
