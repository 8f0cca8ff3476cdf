"""Writes the progress reports and log lines of running jobs, without letting an outage fail or stall a job."""

from __future__ import annotations

import asyncio
import logging
from collections import deque
from collections.abc import Awaitable, Callable
from typing import TypeAlias

from ...app.lease import Lease
from ...errors import EmqError, Gone, reason_of
from ...support.background import start_task

Write: TypeAlias = Callable[[], Awaitable[object]]

MAX_WAIT_S = 1.0
"""The longest time for which a handler waits for a write. Once a write has taken longer or has failed, the server
counts as unhealthy. Handlers then do not wait for their writes at all, until a write succeeds.
"""

MAX_BACKLOG = 100
"""How many of a job's writes may wait behind a slow one. Beyond that, the oldest are dropped."""

log: logging.Logger = logging.getLogger("emq.worker")


class NoteWriter:
    """Runs each job's writes in order, in a background task. A write that fails is dropped."""

    def __init__(self) -> None:
        self._writers: dict[Lease, tuple[deque[Write], asyncio.Task[Gone | None]]] = {}
        self._is_server_healthy = True
        self._has_warned = False

    async def write(self, lease: Lease, write: Write) -> None:
        """Start a write, and wait for it unless the server is unhealthy or the job has an unfinished write.

        Raises:
            Gone: the job no longer exists.
        """
        if lease in self._writers:
            backlog, _ = self._writers[lease]
            backlog.append(write)
            # Yield to the event loop, so that the background task can run even if the handler awaits nothing else.
            await asyncio.sleep(0)
            return
        backlog = deque([write], maxlen=MAX_BACKLOG)
        task = start_task(self._drain(lease, backlog), name="emq-notes")
        self._writers[lease] = backlog, task
        await asyncio.wait([task], timeout=MAX_WAIT_S if self._is_server_healthy else 0)
        if not task.done():
            self._is_server_healthy = False
        elif (gone := task.result()) is not None:
            raise gone

    async def _drain(self, lease: Lease, backlog: deque[Write]) -> Gone | None:
        """Run a job's writes until none is left.

        A ``Gone`` error is returned instead of raised, because the handler may have stopped waiting for this task.
        """
        try:
            while backlog and lease.held:
                try:
                    await backlog.popleft()()
                except Gone as gone:
                    return gone
                except (EmqError, OSError) as error:
                    self._record_failure(lease, error)
                else:
                    self._is_server_healthy, self._has_warned = True, False
            return None
        finally:
            del self._writers[lease]

    def _record_failure(self, lease: Lease, error: Exception) -> None:
        self._is_server_healthy = False
        if not self._has_warned:
            self._has_warned = True
            log.warning(
                "cannot store the progress or log of %s; jobs continue without them: %s",
                lease.id,
                reason_of(error),
                extra={"event_key": "emq.worker.progress_dropped"},
            )
