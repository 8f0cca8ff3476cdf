"""Delays a shutdown until the jobs that must not be interrupted have finished."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable

POLL_INTERVAL_S = 0.05
"""A stopping worker polls its running jobs, so that jobs need no bookkeeping until then."""

log: logging.Logger = logging.getLogger("emq.worker")


class Finishing:
    """Starts a shutdown once no running job must finish first.

    Args:
        count: returns the number of running jobs that a shutdown must wait for.
        stop_claiming: keeps further jobs from starting.
        shut_down: starts an ordinary shutdown, with the grace period.
    """

    def __init__(
        self, count: Callable[[], int], stop_claiming: Callable[[], object], shut_down: Callable[[], object]
    ) -> None:
        self._count = count
        self._stop_claiming = stop_claiming
        self._shut_down = shut_down
        self._is_waiting = False

    def stop(self) -> None:
        """Stop claiming now, and shut down once the counted jobs have finished."""
        if not (count := self._count()):
            self._shut_down()
        elif not self._is_waiting:
            self._is_waiting = True
            self._stop_claiming()
            log.warning(
                "stopping once the running jobs that must not be interrupted (%d) have finished; "
                "a second signal exits at once, which interrupts them",
                count,
                extra={"event_key": "emq.work.finishing"},
            )
            self._poll()

    def _poll(self) -> None:
        if self._count():
            asyncio.get_running_loop().call_later(POLL_INTERVAL_S, self._poll)
        else:
            self._shut_down()
