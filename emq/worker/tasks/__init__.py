"""Tasks: typed functions whose calls are jobs."""

from .decorator import task
from .definition import Task
from .handler import tasks
from .handles import SyncTaskHandle, TaskHandle
from .threads import from_thread

__all__ = ["SyncTaskHandle", "Task", "TaskHandle", "from_thread", "task", "tasks"]
