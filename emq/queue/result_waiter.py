"""Wait for the results of jobs. All callers that wait on one queue share one subscription to its events."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator

from ..connection.transport import Transport
from ..errors import Cancelled, Died, Gone
from ..keys import Keyspace
from ..support.background import cancel_and_wait, start_task, wait_at_most
from .events import Events
from .settling import is_lingering

POLL_INTERVAL_S = 5.0
"""How often a job's state is polled when no event arrives, because events can be missed or turned off."""


class ResultWaiter:
    """Waits for jobs to end. An event only triggers a check; the outcome is always read from the stored job.

    Args:
        conn: an open connector. One more connection is open while any caller is waiting.
        queue: the queue's name.
    """

    def __init__(self, conn: Transport, queue: str) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)
        self._events = Events(conn, queue)
        self._listening = asyncio.Event()
        self._listener: asyncio.Task[None] | None = None
        self._wakeups_by_job: dict[str, set[asyncio.Event]] = {}

    async def result(self, id: str) -> bytes:
        """Wait for a job to end and return its result. See :meth:`emq.Queue.result`."""
        id, result = await self._read_result(id)
        if result is not None:
            return result
        async with self._subscribed(id) as wakeup:
            await wait_at_most(POLL_INTERVAL_S, self._listening)
            while (result := (await self._read_result(id))[1]) is None:
                await wait_at_most(POLL_INTERVAL_S, wakeup)
                wakeup.clear()
        return result

    async def _read_result(self, id: str) -> tuple[str, bytes | None]:
        """Return a job's id and its result. The result is ``None`` if the job has not ended.

        If debouncing passed the payload of ``id`` on to another job, return the id and the result of that other job.
        """
        row, fields = self._keys.job(id), ("state", "result", "last_error", "folded_into", "linger")
        state, result, error, folded_into, linger_ms = await self._conn.command("HMGET", row, *fields)
        if folded_into is not None:
            return await self._read_result(folded_into.decode())
        if state is None or await is_lingering(self._conn, row, linger_ms):
            raise Gone(f"{id} has no row: it never existed, was removed, or its result has expired")
        if state == b"cancelled":
            raise Cancelled(f"{id} was cancelled")
        if state == b"dead":
            raise Died(id, (error or b"").decode(errors="replace"))
        return id, ((result or b"") if state == b"completed" else None)

    @contextlib.asynccontextmanager
    async def _subscribed(self, id: str) -> AsyncIterator[asyncio.Event]:
        """Yield a flag that is set on each event for job ``id``. The first waiter subscribes; the last unsubscribes."""
        wakeup = asyncio.Event()
        self._wakeups_by_job.setdefault(id, set()).add(wakeup)
        if self._listener is None:
            self._listening = asyncio.Event()
            self._listener = start_task(self._listen(self._listening))
        try:
            yield wakeup
        finally:
            self._wakeups_by_job[id].remove(wakeup)
            if not self._wakeups_by_job[id]:
                del self._wakeups_by_job[id]
            if not self._wakeups_by_job:
                listener, self._listener = self._listener, None
                await cancel_and_wait(listener)

    async def _listen(self, ready: asyncio.Event) -> None:
        async for event in self._events.listen(ready=ready):
            for wakeup in self._wakeups_by_job.get(event.job, ()):
                wakeup.set()
