"""Wait for the results of jobs. All callers that wait on one queue share one subscription to its events."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator
from weakref import WeakKeyDictionary

from ..connection.resp import Reply
from ..connection.transport import Transport
from ..errors import Cancelled, Closed, Died, Gone
from ..keys import Keyspace
from ..results import with_details
from ..scripts import script
from ..support.background import start_task, wait_at_most
from .core import QueueCore
from .events import Events
from .job_lookup import NotInQueue
from .running_job import require_other_queue

POLL_INTERVAL_S = 5.0
"""How often a job's state is polled when no event arrives, because events can be missed or turned off."""


class ResultWaiter:
    """Waits for jobs to end. An event only triggers a check; the outcome is always read from the stored job.

    Args:
        conn: an open connector. One more connection is open while any caller is waiting, and for two seconds
            afterwards.
        queue: the queue's name.
    """

    def __init__(self, conn: Transport, queue: str) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)
        self._events = Events(conn, queue)
        self._listening = asyncio.Event()
        self._listener: asyncio.Task[None] | None = None
        self._wakeups_by_job: dict[str, set[asyncio.Event]] = {}

    async def result(self, id: str, task: str) -> bytes:
        """Wait for a job to end and return its result. See :meth:`emq.Queue.result`.

        Args:
            task: the name of the task that the job must call, or an empty string for any job.
        """
        id, result = await self._read_result(id, task)
        if result is not None:
            return result
        await require_other_queue(self._conn, self._keys.queue, id)
        async with self._subscribed(id) as wakeup:
            await wait_at_most(POLL_INTERVAL_S, self._listening)
            while (result := (await self._read_result(id, task))[1]) is None:
                await wait_at_most(POLL_INTERVAL_S, wakeup)
                wakeup.clear()
        return result

    async def progress(self, id: str, task: str) -> str | None:
        """Return the latest progress of a job of ``task``, if it has reported any. Raise ``Gone`` if it is absent."""
        progress = (await self._read(id, task, "progress"))[2]
        return None if progress is None else str(progress.decode(errors="replace"))

    async def _read(self, id: str, task: str, field: str) -> Reply:
        k = self._keys
        if reply := await self._conn.run(script("outcome"), (k.job(id), k.base), (id, task, field)):
            return reply
        reason = f"{id} has no row: it never existed, was removed, or its result has expired"
        raise NotInQueue(f"{reason}, or it is not a call of task {task}") if task else Gone(reason)

    async def _read_result(self, id: str, task: str) -> tuple[str, bytes | None]:
        """Return a job's id and its result. The result is ``None`` if the job has not ended.

        If debouncing passed the payload of ``id`` on to another job, return the id and the result of that other job.
        """
        reply = await self._read(id, task, "result")
        id, (state, result, error, *details) = reply[0].decode(), reply[1:]
        if state == b"cancelled":
            raise Cancelled(f"{id} was cancelled")
        if state == b"dead":
            raise Died(id, error.decode(errors="replace"))
        return id, (with_details(result or b"", *details) if state == b"completed" else None)

    @contextlib.asynccontextmanager
    async def _subscribed(self, id: str) -> AsyncIterator[asyncio.Event]:
        """Yield a flag that is set on each event for job ``id``."""
        if not (self._wakeups_by_job or self._conn.link.lingering.reclaim(self._listener)):
            self._listening = asyncio.Event()
            self._listener = start_task(self._listen(self._listening))
        wakeup = asyncio.Event()
        self._wakeups_by_job.setdefault(id, set()).add(wakeup)
        try:
            yield wakeup
        finally:
            self._wakeups_by_job[id].remove(wakeup)
            if not self._wakeups_by_job[id]:
                del self._wakeups_by_job[id]
            if self._listener and not self._wakeups_by_job:
                self._conn.link.lingering.keep(self._listener)

    async def _listen(self, ready: asyncio.Event) -> None:
        with contextlib.suppress(Closed):  # each waiter gets this error from its own next request
            async for event in self._events.listen(ready=ready):
                for wakeup in self._wakeups_by_job.get(event.job, ()):
                    wakeup.set()


_waiters: WeakKeyDictionary[QueueCore, ResultWaiter] = WeakKeyDictionary()


async def wait_for_result(queue: QueueCore, id: str, task: str, within_s: float | None) -> bytes:
    """Wait for a job's result, as `emq.Queue.result` does.

    A job is unknown if it calls another task than ``task``, unless that is empty.
    """
    waiter = _waiters.get(queue) or _waiters.setdefault(queue, ResultWaiter(queue.conn, queue.name))
    try:
        async with asyncio.timeout(within_s):
            return await waiter.result(id, task)
    except TimeoutError:
        raise TimeoutError(f"job {id} of queue {queue.name} did not finish within {within_s} s") from None
