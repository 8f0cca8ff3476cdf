"""A backward-compatible alias that keeps imports from ``emq.worker.tasks.definition`` working."""

from emq.app import Task

__all__ = ["Task"]
