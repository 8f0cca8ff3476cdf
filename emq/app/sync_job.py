"""The job that a plain ``def`` task receives, whose methods block."""

# The methods override async ones, so that a function that takes a `HeldJob` matches the same overloads.
# mypy: disable-error-code="override"
# pyright: reportIncompatibleMethodOverride=false

from __future__ import annotations

import asyncio
from collections.abc import Coroutine
from typing import Any, TypeVar

from ..results import Children
from ..worker.job import ChildTask, HeldJob
from .sync_calls import run_on, worker_loop

T = TypeVar("T")


class SyncJob(HeldJob):
    """A `HeldJob` for a plain ``def`` task. Its methods are called without ``await``, in any of the task's threads."""

    _loop: asyncio.AbstractEventLoop | None

    @staticmethod
    def of(job: HeldJob) -> SyncJob:
        """Return the blocking form of the job that the current task runs."""
        sync_job = SyncJob(*job)
        sync_job._loop = worker_loop.get()
        return sync_job

    def progress(self, value: object) -> None:
        """Store the job's progress as text; see `HeldJob.progress`."""
        self._run(super().progress(value))

    def log(self, line: str) -> None:
        """Append a line to the job's log; see `HeldJob.log`."""
        self._run(super().log(line))

    def checkpoint(self, data: str | bytes) -> None:
        """Replace the data that the next attempt can resume from; see `HeldJob.checkpoint`."""
        self._run(super().checkpoint(data))

    def restore(self) -> bytes | None:
        """Return the latest checkpoint saved by any attempt, or ``None`` if there is none."""
        return self._run(super().restore())

    def children(self) -> Children:
        """Return the stored results and the failures of the job's children."""
        return self._run(super().children())

    def results(self, task: ChildTask[T]) -> list[T]:
        """Return the results of the children that called ``task``; see `HeldJob.results`."""
        return self._run(super().results(task))

    def _run(self, coroutine: Coroutine[Any, Any, T]) -> T:
        return run_on(self._loop, coroutine, "the methods of an emq.SyncJob")
