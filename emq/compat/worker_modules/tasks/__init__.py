"""A backward-compatible alias that keeps imports from ``emq.worker.tasks`` working."""

from emq import App, AppTask, SyncTaskHandle, Task, TaskHandle, from_thread, task, tasks

__all__ = ["App", "AppTask", "SyncTaskHandle", "Task", "TaskHandle", "from_thread", "task", "tasks"]
