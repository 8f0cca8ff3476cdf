"""Implements the operations of a task's handle, whose job may be in the queue or still in the outbox."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Awaitable, Callable, Iterator
from typing import TypeVar, cast

from .. import sync
from ..errors import Gone, NotSent, Uncertain
from ..queue.dead_letter_log import HEAD_BYTES, task_name
from ..queue.jobs import Queue
from ..queue.running_job import require_other_queue
from ..queue.views import State
from ..support.clock import now
from .receipts import Receipts, is_lost
from .rows import Row
from .store import Store, Table, database_errors

T = TypeVar("T")

MAX_POLL_INTERVAL_S = 0.5

_PLACEHOLDER_DELAY_MS = 60_000


class Tracker:
    """The operations of a job's handle. Each asks the queue first, and looks in the outbox if the job is not there.

    Args:
        task: the name of the handle's task. A job or a row that calls another task counts as absent, unless this is
            empty.
        store: the outbox that may hold the job, if any.
        is_blocking: make the coroutines block instead of suspending, so that `emq.support.background.run_now` can run
            them.
    """

    def __init__(
        self, queue: sync.Queue, id: str, task: str, store: Store | None, *, is_blocking: bool
    ) -> None:
        self._queue = queue
        self._id = id
        self._task = task
        self._store = store
        self._is_blocking = is_blocking

    async def status(self) -> State:
        """Return the job's state, which is ``PENDING`` until it has been sent."""

        async def read(queue: Queue) -> State:
            return (await queue.admin._states([self._id], self._task))[0]

        try:
            state = await self._call(read)
        except (NotSent, Uncertain):
            if await self._is_unsent():
                return State.PENDING
            raise
        if state is not State.ABSENT or self._store is None:
            return state
        return State.PENDING if await self._is_on_its_way() else await self._call(read)

    async def progress(self) -> str | None:
        """Return the job's latest progress, if it has any."""
        return await self._call(lambda queue: queue._results.progress(self._id, self._task))

    async def result(self, within_s: float | None) -> bytes:
        """Wait until the job has been sent, and then for its stored result."""
        if self._store is None:
            return await self._call(lambda queue: queue._result(self._id, self._task, within_s))
        deadline, interval_s = None if within_s is None else now() + within_s, 0.005

        async def wait(queue: Queue) -> bytes:
            try:
                return await queue._result(self._id, self._task, deadline and max(0.001, deadline - now()))
            except TimeoutError:
                raise TimeoutError(
                    f"job {self._id} of queue {queue.name} did not finish within {within_s} s"
                ) from None

        while True:
            with contextlib.suppress(Gone, NotSent, Uncertain):
                return await self._call(wait)
            if not await self._is_on_its_way():
                # The job is not waiting in the outbox, but it may have been sent since the queue was asked. Ask once
                # more.
                with _explaining_absence():
                    return await self._call(wait)
            with contextlib.suppress(NotSent, Uncertain):
                await self._call(lambda queue: require_other_queue(queue.conn, queue.name, self._id))
            if deadline is not None and now() + interval_s >= deadline:
                raise TimeoutError(
                    f"job {self._id} was still in the outbox after {within_s} s; "
                    "if a worker is running, its log says why"
                )
            await self._sleep(interval_s)
            interval_s = min(2 * interval_s, MAX_POLL_INTERVAL_S)

    async def cancel(self) -> None:
        """Cancel the job, and delete its rows."""
        if self._store is None:
            await self._call(lambda queue: queue._cancel(self._id, self._task))
            return
        row = await self._find()

        async def cancel(queue: Queue) -> None:
            # The job is not on the server, but a relay may be sending its row right now. So enqueue a placeholder job
            # with the same id, delayed so that no worker starts it, and then cancel the placeholder. If the relay's
            # send arrives afterwards, the queue ignores it as a duplicate.
            if row is not None and (row.sent_ms is None or await is_lost(queue.conn, row)):
                await queue.enqueue_in(self._id, row.payload or "", delay_ms=_PLACEHOLDER_DELAY_MS)
            await queue._cancel(self._id, self._task)

        def delete(table: Table) -> list[Row]:
            rows = [row for row in table.heads("job_id", [self._id]) if row.queue == self._queue.name]
            table.end_reading()
            if rows:
                table.delete([row.id for row in rows])
            table.commit()
            return [row for row in rows if row.is_kept]

        try:
            with _explaining_absence():
                await self._call(cancel)
        except NotSent:
            if row is None or row.sent_ms is not None:
                raise
        if row is not None and (kept := await self._query(delete)):
            await self._call(lambda queue: Receipts(queue.conn).forget(kept))

    async def _is_unsent(self) -> bool:
        row = await self._find()
        return row is not None and row.sent_ms is None

    async def _is_on_its_way(self) -> bool:
        """Return whether the job has not been sent, or has been lost by the server and will be sent again."""
        row = await self._find()
        return row is not None and (
            row.sent_ms is None or await self._call(lambda queue: is_lost(queue.conn, row))
        )

    async def _find(self) -> Row | None:
        row = (
            None if self._store is None else await self._query(lambda table: table.first("job_id", self._id))
        )
        if row is None or row.queue != self._queue.name:
            return None
        task = task_name((row.payload or "")[:HEAD_BYTES].encode())
        return None if task and self._task and task != self._task else row

    async def _call(self, operation: Callable[[Queue], Awaitable[T]]) -> T:
        return self._queue.call(operation) if self._is_blocking else await self._queue.acall(operation)

    async def _query(self, operation: Callable[[Table], T]) -> T:
        store = cast("Store", self._store)
        with database_errors():
            return store._query(operation) if self._is_blocking else await store._aquery(operation)

    async def _sleep(self, seconds: float) -> None:
        if self._is_blocking:
            time.sleep(seconds)  # noqa: ASYNC251
        else:
            await asyncio.sleep(seconds)


@contextlib.contextmanager
def _explaining_absence() -> Iterator[None]:
    try:
        yield
    except Gone as error:
        # A subclass of `Gone`, such as `Cancelled`, already says what happened to the job.
        if type(error) is not Gone:
            raise
        raise Gone(
            f"{error}. A job that was enqueued with transaction=... does not exist until you commit that transaction, "
            "or if another job held its key"
        ) from None
