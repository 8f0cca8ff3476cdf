"""Delays a shutdown until the jobs that must not be interrupted have finished."""

from __future__ import annotations

import logging
from collections.abc import Awaitable, Callable

from ...app.job import HeldJob

log: logging.Logger = logging.getLogger("emq.worker")


class Finishing:
    """Counts the running jobs that a shutdown must wait for, and starts the shutdown once none is left.

    Args:
        must_finish: returns whether a shutdown must wait for a given job.
        stop_claiming: keeps further jobs from starting.
        shut_down: starts an ordinary shutdown, with the grace period.
    """

    def __init__(
        self,
        must_finish: Callable[[HeldJob], bool],
        stop_claiming: Callable[[], object],
        shut_down: Callable[[], object],
    ) -> None:
        self._must_finish = must_finish
        self._stop_claiming = stop_claiming
        self._shut_down = shut_down
        self._running = 0
        self._is_stopping = False

    async def count(self, job: HeldJob, call_next: Callable[[HeldJob], Awaitable[object]]) -> object:
        """A middleware that counts a job while it runs, if a shutdown must wait for that job."""
        is_counted = self._must_finish(job)
        self._running += is_counted
        try:
            return await call_next(job)
        finally:
            self._running -= is_counted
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
                "stopping once the running jobs that must not be interrupted (%d) have finished; "
                "a second signal exits at once, which interrupts them",
                self._running,
                extra={"event_key": "emq.work.finishing"},
            )
