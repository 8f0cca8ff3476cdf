"""A backend for Django's Tasks framework, with a worker command; see docs/emq/django.md.

    INSTALLED_APPS += ["emq.django"]
    TASKS = {"default": {"BACKEND": "emq.django.EmqBackend", "OPTIONS": {"DB": 9}}}

It works with ``django.tasks`` in Django 6, and with the ``django-tasks`` package in Django 5.2.
"""

from importlib import import_module
from typing import TYPE_CHECKING

__all__ = ["EmqBackend", "RunTasksMixin", "TaskResult", "options", "report_progress", "scheduled_at"]

if TYPE_CHECKING:
    from . import console as console
    from .backend import EmqBackend
    from .declarations import options
    from .due_times import scheduled_at
    from .progress import report_progress
    from .results import TaskResult
    from .testcases import RunTasksMixin
else:
    _MODULES = {
        "EmqBackend": "backend",
        "RunTasksMixin": "testcases",
        "TaskResult": "results",
        "options": "declarations",
        "report_progress": "progress",
        "scheduled_at": "due_times",
    }

    def __getattr__(name: str) -> object:
        # These modules depend on the settings, and pytest loads emq.django.testing before it configures them.
        if name == "console":
            return import_module(".console", __name__)
        if name not in _MODULES:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return globals().setdefault(name, getattr(import_module(f".{_MODULES[name]}", __name__), name))
