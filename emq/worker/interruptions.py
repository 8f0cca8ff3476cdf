"""Recognizes a failure that the worker's own shutdown may have caused, so that it costs the job no attempt.

Ctrl-C, a closing terminal and systemd all signal a whole group of processes. The worker survives the signal, but a
program that a task has started does not, and so the task raises an exception. A closed terminal or pipe also ends any
such program that writes to it. The state is global, because a signal concerns every worker in the process.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator
from dataclasses import dataclass, field

from ..app.job import HeldJob
from ..results import Again, Dead, Later
from ..support.output import output_closed_at
from .fates import Fate, fate_of

SIGNAL_DELAY_S = 5.0
"""How long after the output has closed its signal may still be on its way, through a shell or a supervisor."""


class Interrupted(Exception):
    """A handler call has failed because of a shutdown, and its jobs must be released."""


@dataclass(slots=True)
class _Process:
    reruns_single_attempts: bool
    is_signalled: bool = False
    excused_tokens: dict[str, int] = field(default_factory=dict)


_process: _Process | None = None


@contextlib.contextmanager
def recognizing(*, reruns_single_attempts: bool) -> Iterator[None]:
    """Recognize interruptions during the block. This is for a process whose signals emq handles."""
    global _process
    _process = _Process(reruns_single_attempts)
    try:
        yield
    finally:
        _process = None


def note_stop_signal() -> None:
    """Treat the failures from now on as interruptions. A signal handler may call this."""
    if _process is not None:
        _process.is_signalled = True


def was_interrupted(job: HeldJob, error: BaseException) -> bool:
    """Return whether a job must return to the queue, instead of failing with the error that its handler raised.

    A job that runs at most once fails as usual. So does one whose handler has chosen an outcome, unless it asked for a
    retry that it cannot have.
    """
    if (process := _process) is None or (job.max_attempts == 1 and not process.reruns_single_attempts):
        return False
    if isinstance(error, Dead | Later) or (isinstance(error, Again) and fate_of(job, error) is not Fate.DEAD):
        return False
    if process.is_signalled:
        return True
    if (closed_at := output_closed_at()) is None or time.monotonic() > closed_at + SIGNAL_DELAY_S:
        return False
    # No signal follows if only the reader of a pipe has ended. The worker then claims the job again at once, so only
    # one of its runs is excused. Otherwise a job that always fails would be repeated without a backoff.
    return process.excused_tokens.setdefault(job.id, job.token) == job.token
