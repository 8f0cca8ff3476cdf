"""Wait for the results of jobs, with one subscription per queue for all waiters."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator

from ..connection.connector import Connector
from ..errors import Cancelled, Died, Gone
from ..keys import Keyspace
from .events import Events

LOOK_S = 5.0
"""Seconds after which the row is read without an event, because events can be missed or turned off."""


class ResultWaiter:
    """Waits for jobs to end. An event says when to read a job's row, and the row holds the outcome.

    Args:
        conn: an open connector. One more connection is open while any caller is waiting.
        queue: the queue's name.
    """

    def __init__(self, conn: Connector, queue: str) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)
        self._events = Events(conn, queue)
        self._listens = asyncio.Event()
        self._listener: asyncio.Task[None] | None = None
        self._waiting: dict[str, set[asyncio.Event]] = {}

    async def result(self, id: str) -> bytes:
        """Wait for a job to end and return its result. See :meth:`emq.Queue.result`."""
        ended = await self._look(id)
        if ended is not None:
            return ended
        async with self._told(id) as told:
            await _within(LOOK_S, self._listens)
            while (ended := await self._look(id)) is None:
                await _within(LOOK_S, told)
                told.clear()
        return ended

    async def _look(self, id: str) -> bytes | None:
        """Return the result in a job's row, or ``None`` if the job has not ended."""
        asked = ("HMGET", self._keys.job(id), "state", "result", "last_error")
        state, result, error = await self._conn.command(*asked)
        if state is None:
            raise Gone(f"{id} has no row: it never existed, was removed, or its result has expired")
        if state == b"cancelled":
            raise Cancelled(f"{id} was cancelled")
        if state == b"dead":
            raise Died(id, (error or b"").decode(errors="replace"))
        return (result or b"") if state == b"completed" else None

    @contextlib.asynccontextmanager
    async def _told(self, id: str) -> AsyncIterator[asyncio.Event]:
        """Yield a flag that each event of a job sets. The first waiter subscribes, and the last unsubscribes."""
        told = asyncio.Event()
        self._waiting.setdefault(id, set()).add(told)
        if self._listener is None:
            self._listens = asyncio.Event()
            self._listener = asyncio.create_task(self._listen(self._listens))
        try:
            yield told
        finally:
            self._waiting[id].remove(told)
            if not self._waiting[id]:
                del self._waiting[id]
            if not self._waiting:
                listener, self._listener = self._listener, None
                listener.cancel()
                await asyncio.gather(listener, return_exceptions=True)

    async def _listen(self, ready: asyncio.Event) -> None:
        async for event in self._events.listen(ready=ready):
            for told in self._waiting.get(event.job, ()):
                told.set()


async def _within(seconds: float, something: asyncio.Event) -> None:
    """Wait for an event for at most ``seconds``."""
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await something.wait()
