"""The import path ``emq.handlers``."""

from emq.worker.handlers import BatchHandler, EachHandler, HeldJob

__all__ = ["BatchHandler", "EachHandler", "HeldJob"]
