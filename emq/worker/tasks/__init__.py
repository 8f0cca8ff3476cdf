"""Runs the tasks that `emq.app` defines: on the event loop, in a thread or in a child process."""

import os

from ... import compat
from ...app import App, AppTask, SyncTaskHandle, Task, TaskHandle, from_thread, task
from .handler import tasks

__path__.append(os.path.join(compat.__path__[0], "task_modules"))  # keeps earlier releases' imports working

__all__ = ["App", "AppTask", "SyncTaskHandle", "Task", "TaskHandle", "from_thread", "task", "tasks"]
