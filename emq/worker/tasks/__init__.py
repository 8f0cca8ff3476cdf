"""Tasks: decorated functions whose calls can be enqueued as jobs and run by a worker."""

from .app import App, AppTask
from .decorator import task
from .definition import Task
from .handler import tasks
from .handles import SyncTaskHandle, TaskHandle
from .threads import from_thread

__all__ = ["App", "AppTask", "SyncTaskHandle", "Task", "TaskHandle", "from_thread", "task", "tasks"]
