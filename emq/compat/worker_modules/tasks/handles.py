"""A backward-compatible alias that keeps imports from ``emq.worker.tasks.handles`` working."""

from emq.app import SyncTaskHandle, TaskHandle

__all__ = ["SyncTaskHandle", "TaskHandle"]
