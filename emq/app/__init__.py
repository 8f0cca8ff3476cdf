"""Defines tasks and enqueues their calls. `emq.worker.tasks` runs them."""

from .application import App, AppTask
from .decorator import task
from .definition import Task
from .handles import SyncTaskHandle, TaskHandle
from .sync_calls import from_thread

__all__ = ["App", "AppTask", "SyncTaskHandle", "Task", "TaskHandle", "from_thread", "task"]
