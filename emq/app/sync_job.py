"""The job that a plain ``def`` task receives, whose methods block, and the rule for which tasks get it."""

# The methods override async ones, so that code which only reads a job's fields accepts both kinds.
# mypy: disable-error-code="override"
# pyright: reportIncompatibleMethodOverride=false

from __future__ import annotations

import inspect
from collections.abc import Callable
from typing import TYPE_CHECKING, TypeVar

from ..errors import MalformedArgument
from ..results import Children
from ..support.background import is_async
from .annotations import resolve_parameters
from .job import ChildTask, HeldJob

if TYPE_CHECKING:
    from .. import sync

T = TypeVar("T")


class SyncJob(HeldJob):
    """A `HeldJob` for a plain ``def`` task. Its methods are called without ``await``, in any of the task's threads."""

    __slots__ = ()

    @property
    def source(self) -> sync.Queue:
        """The queue that the job came from. Its methods block."""
        return self.records.blocking_source

    def progress(self, value: object) -> None:
        """Store the job's progress as text; see `HeldJob.progress`."""
        self.records.run_blocking(super().progress(value))

    def log(self, line: str) -> None:
        """Append a line to the job's log; see `HeldJob.log`."""
        self.records.run_blocking(super().log(line))

    def checkpoint(self, data: str | bytes) -> None:
        """Replace the data that the next attempt can resume from; see `HeldJob.checkpoint`."""
        self.records.run_blocking(super().checkpoint(data))

    def restore(self) -> bytes | None:
        """Return the latest checkpoint saved by any attempt, or ``None`` if there is none."""
        return self.records.run_blocking(super().restore())

    def children(self) -> Children:
        """Return the stored results and the failures of the job's children."""
        return self.records.run_blocking(super().children())

    def results(self, task: ChildTask[T]) -> list[T]:
        """Return the results of the children that called ``task``; see `HeldJob.results`."""
        return self.records.run_blocking(super().results(task))


def job_class(function: Callable[..., object]) -> type[HeldJob]:
    """Return the kind of job whose methods the body of ``function`` can call, whatever decorators it has."""
    return HeldJob if is_async(inspect.unwrap(function)) else SyncJob


def require_usable_job(function: Callable[..., object], task: str) -> None:
    """Raise ``MalformedArgument`` if a parameter is annotated with the other kind of job.

    A plain function cannot await the methods of a `HeldJob`, so calling them would do nothing.
    """
    expected = job_class(function)
    wrong, kind = (SyncJob, "async") if expected is HeldJob else (HeldJob, "a plain def function")
    for parameter in resolve_parameters(function):
        if parameter.annotation is wrong:
            raise MalformedArgument(
                f"argument {parameter.name!r} of task {task} must be an emq.{expected.__name__}, not an "
                f"emq.{wrong.__name__}, because the task is {kind}"
            )
