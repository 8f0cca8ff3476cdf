"""The job that a plain ``def`` task receives, whose methods block."""

# The methods override async ones, so that code which only reads a job's fields accepts both kinds.
# mypy: disable-error-code="override"
# pyright: reportIncompatibleMethodOverride=false

from __future__ import annotations

from typing import TYPE_CHECKING, TypeVar

from ..results import Children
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
