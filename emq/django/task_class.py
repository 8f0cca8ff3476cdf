"""The class that Django's ``@task`` creates on this backend."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from typing import TYPE_CHECKING, Any

from ..app.celery_hints import getattr_with, refusing_options
from ..queue.dropped_calls import watched
from .celery_hints import CALL_OPTIONS, TASK_ATTRIBUTES, TASK_OPTIONS
from .framework import base

# On Django 6, a package may declare its tasks with the backport, which always passes this option before 0.10.
_OLD_BACKPORT_OPTIONS = {"enqueue_on_commit": "upgrade to django-tasks 0.12 or later"}


def _inherited(name: str) -> Callable[..., Any]:
    """Return a method that looks up Django's at each call, so that a test's patch of Django's class applies."""

    @wraps(getattr(base.Task, name))
    def call(self: Task, /, *args: Any, **kwargs: Any) -> Any:
        return getattr(super(Task, self), name)(*args, **kwargs)

    return call


class Task(base.Task):  # type: ignore[misc]
    """Django's ``Task``, with errors that name the equivalents of Celery's calls, and methods that a test can patch."""

    __init__ = refusing_options("@task", TASK_OPTIONS | _OLD_BACKPORT_OPTIONS)(_inherited("__init__"))
    using = refusing_options("using()", CALL_OPTIONS)(_inherited("using"))

    @watched
    async def aenqueue(self, /, *args: Any, **kwargs: Any) -> Any:
        """Like ``enqueue``, without blocking the event loop."""
        return await super().aenqueue(*args, **kwargs)

    # Django's class refuses every assignment, so `mock.patch` could not replace `enqueue`. Its fields stay frozen.

    def __setattr__(self, name: str, value: object) -> None:
        (base.Task if name in self.__dataclass_fields__ else object).__setattr__(self, name, value)

    def __delattr__(self, name: str) -> None:
        (base.Task if name in self.__dataclass_fields__ else object).__delattr__(self, name)

    if not TYPE_CHECKING:
        __getattr__ = getattr_with(TASK_ATTRIBUTES)
