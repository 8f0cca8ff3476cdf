"""Decides what becomes of a job whose handler has failed. The worker and its integrations all ask here."""

from __future__ import annotations

from enum import Enum

from ..app.job import HeldJob
from ..results import Again, Dead, Later, Unrunnable, described, format_traceback


class Fate(Enum):
    """What a failure does to its job. A postponed job does not use up an attempt."""

    POSTPONED = "postponed"
    RETRIED = "retried"
    DEAD = "dead"


def fate_of(job: HeldJob, failure: BaseException) -> Fate:
    """Return the fate of a job, given what its handler raised, or an outcome such as `Again`."""
    if isinstance(failure, Later | Unrunnable):
        return Fate.POSTPONED
    return Fate.DEAD if isinstance(failure, Dead) or job.is_last_attempt else Fate.RETRIED


class ItemFailed(Again):
    """The outcome of an item for which a batch task has returned an exception, which is ``cause``."""

    def __init__(self, cause: BaseException) -> None:
        super().__init__(error=described(cause), traceback=format_traceback(cause))
        self.cause = cause
