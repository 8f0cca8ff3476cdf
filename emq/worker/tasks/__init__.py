"""Tasks: typed functions whose calls are jobs."""

from .definition import Task, task, tasks

__all__ = ["Task", "task", "tasks"]
