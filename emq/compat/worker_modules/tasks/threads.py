"""A backward-compatible alias that keeps imports from ``emq.worker.tasks.threads`` working."""

from emq import from_thread

__all__ = ["from_thread"]
