"""Renders the console's pages. These functions do no I/O."""

from . import completed, dead_letters, jobs, parts, queues, retries, scheduling, tasks, workers
from .queues import TABS

__all__ = [
    "TABS",
    "completed",
    "dead_letters",
    "jobs",
    "parts",
    "queues",
    "retries",
    "scheduling",
    "tasks",
    "workers",
]
