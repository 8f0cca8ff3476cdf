"""A backward-compatible alias that keeps imports from ``emq.options`` working."""

from emq.worker.options import LeaseStats, WorkerOptions, WorkerStats

__all__ = ["LeaseStats", "WorkerOptions", "WorkerStats"]
