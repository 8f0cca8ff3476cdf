"""Delays a shutdown until the jobs with a single attempt have finished, because interrupting one would fail it."""

from __future__ import annotations

import logging
from collections.abc import Awaitable, Callable

from ...worker.job import HeldJob

log: logging.Logger = logging.getLogger("emq.worker")


class SingleAttempts:
    """Counts the running jobs that have a single attempt.

    Args:
        stop_claiming: keeps further jobs from starting.
        shut_down: starts an ordinary shutdown, with the grace period.
    """

    def __init__(self, stop_claiming: Callable[[], object], shut_down: Callable[[], object]) -> None:
        self._stop_claiming = stop_claiming
        self._shut_down = shut_down
        self._running = 0
        self._is_stopping = False

    async def count(self, job: HeldJob, call_next: Callable[[HeldJob], Awaitable[object]]) -> object:
        """A middleware that counts a job while it runs."""
        self._running += job.max_attempts == 1
        try:
            return await call_next(job)
        finally:
            self._running -= job.max_attempts == 1
            if self._is_stopping and not self._running:
                self._shut_down()

    def stop(self) -> None:
        """Stop claiming now, and shut down once the counted jobs have finished."""
        if not self._running:
            self._shut_down()
        elif not self._is_stopping:
            self._is_stopping = True
            self._stop_claiming()
            log.warning(
                "stopping once the running jobs with a single attempt (%d) have finished; "
                "a second signal exits at once, which fails them",
                self._running,
                extra={"event_key": "emq.work.finishing"},
            )
