"""The relay's own database connection, which it replaces whenever an operation fails or times out.

The relay does not use the application's pool, because long tasks can occupy every connection in it.
"""

from __future__ import annotations

import asyncio
import contextlib
import threading
from collections.abc import AsyncIterator, Callable
from concurrent.futures import Future
from contextvars import copy_context
from queue import SimpleQueue
from typing import Any, TypeVar

from ..errors import OutboxError
from ..support.background import cancel_and_wait, start_task
from .store import RunBlocking, Store, Table, database_errors

T = TypeVar("T")

DEADLINE_S = 15.0
CLOSE_TIMEOUT_S = 0.3


class Database:
    """Lends the relay's database connection to one of the relay's background tasks at a time.

    Args:
        turn: the lock that the worker holds during each job, if it runs only one job at a time. The relay holds the
            same lock while writing, so that it never writes to the database while a job is running.
    """

    def __init__(self, store: Store, turn: asyncio.Lock | None = None) -> None:
        self._store = store
        self._turn = turn
        self._close_timeout_s: float | None = CLOSE_TIMEOUT_S
        self._lock = asyncio.Lock()
        self._connection: Connection | None = None
        self._closing: set[asyncio.Task[None]] = set()

    @contextlib.asynccontextmanager
    async def session(self, *, writes: bool = True) -> AsyncIterator[Connection]:
        """Yield the connection, and then end its transaction. Any failure raises ``OutboxError``."""
        async with self._turn if self._turn and writes else contextlib.nullcontext(), self._lock:
            try:
                with database_errors():
                    connection = self._connection = self._connection or self._connect()
                    yield connection
                    await connection.run(lambda table: table.close())
            except BaseException:
                await self.disconnect()
                raise

    async def read(self, operation: Callable[[Table], T]) -> T:
        """Run one operation that changes nothing."""
        async with self.session(writes=False) as connection:
            return await connection.run(operation)

    async def disconnect(self) -> None:
        """Close the connection. If closing hangs, let it finish in the background."""
        connection, self._connection = self._connection, None
        if connection is not None:
            self._closing.add(closing := start_task(connection.close()))
            closing.add_done_callback(self._closing.discard)
        if self._closing:
            await asyncio.wait(self._closing, timeout=self._close_timeout_s)

    def _connect(self) -> Connection:
        return Connection(self._store.relay_table(own_connection=True), self._store.bridge())


class Connection:
    """Runs operations on a table without blocking the event loop, by default in a thread of its own."""

    def __init__(self, table: Table, run_blocking: RunBlocking | None) -> None:
        self._table = table
        self.is_async: bool = run_blocking is not None
        self._run_blocking = run_blocking or _DaemonThread()
        self._call: asyncio.Task[Any] | None = None

    async def run(self, operation: Callable[[Table], T]) -> T:
        """Return an operation's result, or raise ``OutboxError`` if it takes longer than `DEADLINE_S`."""

        async def call() -> T:
            result: T = await self._run_blocking(lambda: operation(self._table))
            return result

        # The operation runs in a separate task, which is abandoned at the deadline. `asyncio.timeout` would instead
        # cancel the operation and wait for it to end. That wait could hang too, because an async driver does not return
        # until the database has confirmed the cancellation.
        self._call = task = start_task(call())
        await asyncio.wait([task], timeout=DEADLINE_S)
        if not task.done():
            raise OutboxError(f"the outbox's database did not answer within {DEADLINE_S:g} s")
        return task.result()

    async def close(self) -> None:
        """Abandon any operation, and disconnect."""
        try:
            if self._call is not None:
                await cancel_and_wait(self._call)
            with contextlib.suppress(Exception):
                await self._run_blocking(self._table.disconnect)
        finally:
            if isinstance(self._run_blocking, _DaemonThread):
                self._run_blocking.stop()


class _DaemonThread:
    """A thread that runs calls in order.

    Unlike an executor's thread, it cannot keep the process from exiting if a call hangs.
    """

    def __init__(self) -> None:
        self._calls: SimpleQueue[tuple[Callable[[], Any], Future[Any]] | None] = SimpleQueue()
        threading.Thread(target=self._serve, name="emq-outbox", daemon=True).start()

    def __call__(self, function: Callable[[], Any]) -> asyncio.Future[Any]:
        # The function runs with the caller's context variables. Flask keeps its current application in such a variable,
        # and Flask-SQLAlchemy needs that application to find the database engine.
        context, future = copy_context(), Future[Any]()
        future.set_running_or_notify_cancel()
        self._calls.put((lambda: context.run(function), future))
        return asyncio.wrap_future(future)

    def stop(self) -> None:
        self._calls.put(None)

    def _serve(self) -> None:
        while call := self._calls.get():
            function, future = call
            try:
                future.set_result(function())
            except Exception as error:
                future.set_exception(error)
