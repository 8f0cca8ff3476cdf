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
"""After so long without an event the row is looked at all the same: events may be missed, and not all workers tell."""


class ResultWaiter:
    """Waits until jobs have ended. An event says that one has, and its row says how.

    Args:
        conn: an open connector; while somebody waits, one connection more listens.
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
        """What came of a job, once it has ended; as :meth:`emq.Queue.result`."""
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
        """The result in its row; ``None`` while the job has not ended."""
        asked = ("HMGET", self._keys.job(id), "state", "result", "last_error")
        state, result, error = await self._conn.command(*asked)
        if state is None:
            raise Gone(f"{id} has no row: it was removed, or completed and is forgotten, or never was")
        if state == b"cancelled":
            raise Cancelled(f"{id} was cancelled")
        if state == b"dead":
            raise Died(id, (error or b"").decode(errors="replace"))
        return (result or b"") if state == b"completed" else None

    @contextlib.asynccontextmanager
    async def _told(self, id: str) -> AsyncIterator[asyncio.Event]:
        """What is set whenever something was told of a job. The first to come listens for all, the last ends that."""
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
    """Wait for it, but not for longer."""
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await something.wait()
