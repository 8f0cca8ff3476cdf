"""Sets a job's carried context variables while it runs, and while the worker logs about it; see `emq.app.carry`."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from contextlib import AbstractContextManager
from contextvars import ContextVar
from typing import TypeAlias, TypeVar

from ..app.carry import Carried, applied
from ..app.job import HeldJob

T = TypeVar("T")

Reader: TypeAlias = Callable[[bytes], Carried]
"""Returns the values that a worker sets for a job with this payload."""

_reader: ContextVar[Reader | None] = ContextVar("emq_carry_reader", default=None)


def carrying(
    work: Callable[[Sequence[HeldJob]], Awaitable[T]], reader: Reader | None
) -> Callable[[Sequence[HeldJob]], Awaitable[T]]:
    """Wrap the function that runs one job, including its middleware and the log record of its exception."""
    if reader is None:
        return work

    async def run(jobs: Sequence[HeldJob]) -> T:
        with applied(reader(jobs[0].payload)):
            return await work(jobs)

    return run


def using_reader(reader: Reader | None) -> AbstractContextManager[None]:
    """Let `about_job` use this reader in every task that a worker starts in the block."""
    return applied({} if reader is _reader.get() else {_reader: reader})


def about_job(payload: bytes) -> AbstractContextManager[None]:
    """Set a job's variables in the block, for a log record that is written outside the job's own context."""
    return applied({} if (reader := _reader.get()) is None else reader(payload))
