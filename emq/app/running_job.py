"""Lets code that a task calls find out which queue's job it is running for."""

from __future__ import annotations

from contextvars import ContextVar
from typing import Protocol


class JobSlot(Protocol):
    """The place in a worker where a job runs."""

    @property
    def queue(self) -> str | None:
        """The name of the job's queue, or ``None`` once the job has ended."""


current_slot: ContextVar[JobSlot | None] = ContextVar("emq_slot", default=None)


def current_queue() -> str | None:
    """Return the name of the queue whose job the caller is running, if any."""
    slot = current_slot.get()
    return None if slot is None else slot.queue
