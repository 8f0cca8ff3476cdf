"""A backward-compatible alias that keeps imports from ``emq.worker.tasks.decorator`` working."""

from emq.app import task

__all__ = ["task"]
