"""Enqueue pending coach requests.

The database row is the source of truth. A request is enqueued again under the same id until it is answered, and
the queue reports repeats as duplicates.
"""

from __future__ import annotations

from functools import partial

import structlog

import emq
from codemojex.concurrency.outages import OutageLog
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import sleep_unless_stopped
from codemojex.play.aids import coaching
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store.engine import Store, StoreDown

log = structlog.get_logger(__name__)

_BATCH_SIZE = 500
_POLL_INTERVAL_S = 5.0
_IDLE_POLL_INTERVAL_S = 15.0  # finds the requests of a process that died before it enqueued them


class CoachRequests(Part):
    """Enqueues new coach requests immediately, and periodically re-enqueues those that are still unanswered.

    Args:
        lanes: the lanes of the coach's queue, one per player.
    """

    def __init__(self, lanes: GuessLanes, store: Store) -> None:
        super().__init__()
        self._lanes = lanes
        self._store = store

    def wake(self) -> None:
        """Signal that a new request has been committed."""
        self._wakeup.set()

    async def run(self) -> None:
        """Enqueue requests until `stop` is called. The loop keeps running through outages."""
        outages = OutageLog(
            "coach requests delayed: a server is unavailable",
            event_key="coach.server_unavailable",
            log=log,
            errors=(StoreDown, emq.EmqError),
        )
        while not self._stop.is_set():
            self._wakeup.clear()
            is_idle = False
            with outages:
                is_idle = not await self._enqueue_pending()
            await sleep_unless_stopped(self._wakeup, _IDLE_POLL_INTERVAL_S if is_idle else _POLL_INTERVAL_S)

    async def _enqueue_pending(self) -> int:
        """Enqueue the first batch of unanswered requests and return its size. The rest follow once it is answered."""
        if jobs := await self._store.read(partial(coaching.pending_jobs, limit=_BATCH_SIZE)):
            await self._lanes.enqueue_many(jobs)
        return len(jobs)
