"""Defines tasks and enqueues their calls. `emq.app.running` runs them."""

from .app_task import AppTask
from .application import App
from .decorator import task
from .definition import Task
from .handles import SyncTaskHandle, TaskHandle
from .prepared import PreparedCall
from .sync_calls import from_thread
from .sync_job import SyncJob

__all__ = [
    "App",
    "AppTask",
    "PreparedCall",
    "SyncJob",
    "SyncTaskHandle",
    "Task",
    "TaskHandle",
    "from_thread",
    "task",
]
