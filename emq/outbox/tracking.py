"""Implements the operations of a task's handle, whose job may be in the queue or still in the outbox."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Awaitable, Callable, Collection, Iterator
from typing import NamedTuple, TypeVar, cast

from .. import sync
from ..errors import Cancelled, Gone, NotSent, Uncertain
from ..keys import Keyspace
from ..queue.dead_letter_log import HEAD_BYTES, task_name
from ..queue.job_lookup import NotInQueue, find_queue
from ..queue.queue import Queue
from ..queue.removal import cancel_job
from ..queue.result_waiter import ResultWaiter, wait_for_result
from ..queue.running_job import require_other_queue
from ..queue.states import read_states
from ..queue.views import State
from ..support.clock import now
from .receipts import Receipts, is_lost
from .rows import Row
from .store import Store, Table, database_errors

T = TypeVar("T")

MAX_POLL_INTERVAL_S = 0.5

_PLACEHOLDER_DELAY_MS = 60_000


class OtherQueues(NamedTuple):
    """Where to look for a job that is not in the handle's queue.

    Attributes:
        names: returns the names of the queues to search.
        move_to: is called with the name of the queue that has the job, and returns that queue.
    """

    names: Callable[[], Collection[str]]
    move_to: Callable[[str], sync.Queue]


class Tracker:
    """One operation of a job's handle. It asks the queue first, then the outbox, and then any other queues.

    Args:
        task: the name of the handle's task. A job or a row that calls another task counts as absent, unless this is
            empty.
        store: the outbox that may hold the job, if any.
        is_blocking: make the coroutines block instead of suspending, so that `emq.support.background.run_now` can run
            them.
        others: the queues to search, or ``None`` if the job can only be in ``queue``.
    """

    def __init__(
        self,
        queue: sync.Queue,
        id: str,
        task: str,
        store: Store | None,
        *,
        is_blocking: bool,
        others: OtherQueues | None = None,
    ) -> None:
        self._queue = queue
        self._id = id
        self._task = task
        self._store = store
        self._is_blocking = is_blocking
        self._others = others
        self._queue_of_row: str | None = None

    async def status(self) -> State:
        """Return the job's state, which is ``PENDING`` until it has been sent."""
        try:
            return await self._in_any_queue(self._status)
        except Gone:
            return State.ABSENT

    async def progress(self) -> str | None:
        """Return the job's latest progress, if it has any."""
        try:
            return await self._in_any_queue(
                lambda: self._call(
                    lambda queue: ResultWaiter(queue.conn, queue.name).progress(self._id, self._task)
                )
            )
        except Gone:
            return None

    async def result(self, within_s: float | None) -> bytes:
        """Wait until the job has been sent, and then for its stored result."""
        limit = _TimeLimit(within_s)
        return await self._in_any_queue(lambda: self._result(limit), limit)

    async def cancel(self) -> None:
        """Cancel the job, and delete its rows."""
        await self._in_any_queue(self._cancel)

    async def _in_any_queue(
        self, operation: Callable[[], Awaitable[T]], limit: _TimeLimit | None = None
    ) -> T:
        """Run an operation on the handle's queue. If the job turns out to be in another queue, run it again there."""
        try:
            return await operation()
        except NotInQueue as error:
            names = sorted({*self._others.names()} - {self._queue.name}) if self._others else []
            found = self._queue_of_row or await self._search(names, limit or _TimeLimit(None))
            if found is None:
                raise Gone(f"{error}{_advice(names) if self._others else ''}") from None
        except (NotSent, Uncertain):
            if (found := self._queue_of_row) is None:
                raise
        self._queue = cast("OtherQueues", self._others).move_to(found)
        self._others = self._queue_of_row = None
        return await self._in_any_queue(operation)

    async def _search(self, names: list[str], limit: _TimeLimit) -> str | None:
        async def search(queue: Queue) -> str | None:
            try:
                async with asyncio.timeout(limit.left_s()):
                    return await find_queue(queue.conn, names, self._id, self._task)
            except TimeoutError:
                raise TimeoutError(f"job {self._id} was not found within {limit.within_s} s") from None

        return await self._call(search) if names else None

    async def _status(self) -> State:
        async def read(queue: Queue) -> State:
            return (await read_states(queue.conn, Keyspace(queue.name), [self._id], self._task))[0]

        try:
            state = await self._call(read)
        except (NotSent, Uncertain):
            if await self._is_unsent():
                return State.PENDING
            raise
        if state is State.ABSENT and self._store is not None:
            state = State.PENDING if await self._is_on_its_way() else await self._call(read)
        if state is State.ABSENT:
            raise NotInQueue(self._id)
        return state

    async def _result(self, limit: _TimeLimit) -> bytes:
        async def wait(queue: Queue) -> bytes:
            try:
                return await wait_for_result(queue, self._id, self._task, limit.left_s())
            except TimeoutError:
                raise TimeoutError(
                    f"job {self._id} of queue {queue.name} did not finish within {limit.within_s} s"
                ) from None

        if self._store is None:
            return await self._call(wait)
        interval_s = 0.005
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
            if (left_s := limit.left_s()) is not None and left_s <= interval_s:
                raise TimeoutError(
                    f"job {self._id} was still in the outbox after {limit.within_s} s; "
                    "if a worker is running, its log says why"
                )
            await self._sleep(interval_s)
            interval_s = min(2 * interval_s, MAX_POLL_INTERVAL_S)

    async def _cancel(self) -> None:
        if self._store is None:
            await self._call(lambda queue: cancel_job(queue, self._id, self._task))
            return
        row = await self._find()

        async def cancel(queue: Queue) -> None:
            # The job is not on the server, but a relay may be sending its row right now. So enqueue a placeholder job
            # with the same id, delayed so that no worker starts it, and then cancel the placeholder. If the relay's
            # send arrives afterwards, the queue ignores it as a duplicate.
            if row is not None and (row.sent_ms is None or await is_lost(queue.conn, row)):
                await queue.enqueue_in(self._id, row.payload or "", delay_ms=_PLACEHOLDER_DELAY_MS)
            await cancel_job(queue, self._id, self._task)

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
        """Return the job's row if it is for the handle's queue. If it is for another queue, remember that queue."""
        row = (
            None if self._store is None else await self._query(lambda table: table.first("job_id", self._id))
        )
        if row is None:
            return None
        task = task_name((row.payload or "")[:HEAD_BYTES].encode())
        if row.queue != self._queue.name:
            if self._others and task == self._task:
                self._queue_of_row = row.queue
            return None
        return None if task and self._task and task != self._task else row

    async def _call(self, operation: Callable[[Queue], Awaitable[T]]) -> T:
        return self._queue.call(operation) if self._is_blocking else await self._queue.acall(operation)

    async def _query(self, operation: Callable[[Table], T]) -> T:
        store = cast("Store", self._store)
        with database_errors():
            return store.query(operation) if self._is_blocking else await store.aquery(operation)

    async def _sleep(self, seconds: float) -> None:
        if self._is_blocking:
            time.sleep(seconds)  # noqa: ASYNC251
        else:
            await asyncio.sleep(seconds)


class _TimeLimit:
    """A timeout that several requests share. With ``None``, there is no limit."""

    def __init__(self, within_s: float | None) -> None:
        self.within_s = within_s
        self._started_at = now()

    def left_s(self) -> float | None:
        return None if self.within_s is None else max(0.001, self._started_at + self.within_s - now())


def _advice(searched: list[str]) -> str:
    others = f" These queues do not have it either: {', '.join(searched)}." if searched else ""
    return f".{others} If the task had another queue before, name that in the app's module: app.queue(NAME)"


@contextlib.contextmanager
def _explaining_absence() -> Iterator[None]:
    try:
        yield
    except Cancelled:
        raise  # this error already says what happened to the job
    except Gone as error:
        raise type(error)(
            f"{error}. A job that was enqueued with transaction=... does not exist until you commit that transaction, "
            "or if another job held its key"
        ) from None
