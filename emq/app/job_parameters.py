"""Decides which kind of job a task's function receives."""

from __future__ import annotations

import contextlib
import inspect
from collections.abc import Callable

from ..errors import MalformedArgument
from ..support.background import is_async
from ..support.signatures import signature
from .annotations import resolve
from .job import HeldJob
from .sync_job import SyncJob


def job_class(function: Callable[..., object]) -> type[HeldJob]:
    """Return the kind of job whose methods the body of ``function`` can call, whatever decorators it has."""
    return HeldJob if is_async(inspect.unwrap(function)) else SyncJob


def require_usable_job(function: Callable[..., object], task: str) -> None:
    """Raise ``MalformedArgument`` if a parameter is annotated with the other kind of job.

    A plain function cannot await the methods of a `HeldJob`, so calling them would do nothing.
    """
    expected = job_class(function)
    wrong, kind = (SyncJob, "async") if expected is HeldJob else (HeldJob, "a plain def function")
    for parameter in signature(function).parameters.values():
        hint = None
        with contextlib.suppress(Exception):  # the annotation may name something that is defined later
            hint = resolve(parameter.annotation, function)
        if hint is wrong:
            raise MalformedArgument(
                f"argument {parameter.name!r} of task {task} must be an emq.{expected.__name__}, not an "
                f"emq.{wrong.__name__}, because the task is {kind}"
            )
