"""The import path ``emq.options``."""

from emq.worker.options import LeaseStats, WorkerOptions, WorkerStats

__all__ = ["LeaseStats", "WorkerOptions", "WorkerStats"]
