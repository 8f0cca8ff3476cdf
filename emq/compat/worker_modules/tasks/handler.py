"""A backward-compatible alias that keeps imports from ``emq.worker.tasks.handler`` working."""

from emq import tasks

__all__ = ["tasks"]
