"""PostgreSQL connections on which every request has a deadline. Imported only when PostgreSQL is used.

TCP keepalives detect a dead connection, but not a server, pooler or proxy that accepts data and never answers.
"""

from __future__ import annotations

import asyncio
import os
import socket
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Self, TypeVar, cast

import psycopg
from psycopg.pq import PipelineStatus, TransactionStatus

from codemojex.store import postgres
from codemojex.store.driver_errors import STANDBY_WAIT_STATE
from codemojex.store.pipelining import Statement, defer

T = TypeVar("T")

_CANCEL_TIMEOUT_S = 2.0


class _StandbyWait(psycopg.OperationalError):
    """A commit is visible on the primary, but has stopped waiting for the synchronous standby to confirm it."""

    sqlstate = STANDBY_WAIT_STATE


class DeadlineConnection(psycopg.AsyncConnection[Any]):
    """A connection with deadlines, which is also a `pipelining.PipeliningConnection`.

    Attributes:
        primary_error: why the primary could not be used, if this connection leads to a standby instead. It becomes the
            cause of any refused write.
        next_commit_timeout_s: see `postgres.limit_commit`.
    """

    defers_statements = False
    is_in_transaction = False  # as of the last answer; libpq does not say while a request is pending
    opened_at: float
    on_timeout: Callable[[], None] | None = None
    primary_error: psycopg.Error | None = None
    next_commit_timeout_s: float | None = None
    is_committing = False
    _is_unconfirmed = False

    @classmethod
    async def open(cls, options: Mapping[str, Any]) -> Self:
        """Connect in autocommit mode, with libpq's ``options``."""
        connection = await cls.connect(**options, autocommit=True, cursor_factory=_Cursor)
        connection.opened_at = time.monotonic()
        connection.add_notice_handler(connection._note_standby_wait)
        return connection

    def shut_down(self) -> None:
        """Make the pending request fail at once, or else the next one. Closing the socket would not wake its reader."""
        with suppress(psycopg.Error, OSError), socket.socket(fileno=os.dup(self.fileno())) as socket_copy:
            socket_copy.shutdown(socket.SHUT_RDWR)

    async def send_together(self, statements: Sequence[Statement]) -> None:
        is_alone = len(statements) == 1  # a pipeline would only add work
        await _with_deadline(self, statements[0]() if is_alone else self._send_pipeline(statements))

    async def _send_pipeline(self, statements: Sequence[Statement]) -> None:
        async with self.pipeline():
            for statement in statements:
                await statement()

    async def commit(self) -> None:
        timeout_s, self.next_commit_timeout_s = self.next_commit_timeout_s, None
        self.is_committing = True
        try:
            with postgres.response_timeout(timeout_s or postgres.response_timeout_s()):
                await _with_deadline(self, self._commit_confirmed())
        finally:
            self.is_committing = False

    async def _commit_confirmed(self) -> None:
        """Commit. If the wait for a standby is cancelled, the server reports success, but this raises an error."""
        self._is_unconfirmed = False
        await super().commit()
        if self._is_unconfirmed:
            reason = "the wait for it was cancelled"
            with suppress(psycopg.Error):  # a pooler may have no server connection left for this statement
                [(names,)] = await (await self.execute("SHOW synchronous_standby_names")).fetchall()
                reason = f"synchronous_standby_names is {names!r}"
            await self.close()
            raise _StandbyWait(reason)

    def _note_standby_wait(self, notice: psycopg.errors.Diagnostic) -> None:
        # Unlike the wait event in pg_stat_activity, this warning needs no second connection. Its SQLSTATE is that of
        # any warning and its text may be translated, so it is recognized by the server function that sends it.
        if notice.source_function == "SyncRepWaitForLSN":
            self._is_unconfirmed = True

    async def rollback(self) -> None:
        await _with_deadline(self, super().rollback())


class _Cursor(psycopg.AsyncCursor[Any]):
    async def execute(self, *args: Any, **kwargs: Any) -> Self:
        connection = cast(DeadlineConnection, self.connection)
        if connection.defers_statements:
            await defer([partial(super().execute, *args, **kwargs)])
            return self
        return await _with_deadline(connection, super().execute(*args, **kwargs))

    async def executemany(self, *args: Any, **kwargs: Any) -> None:
        await _with_deadline(cast(DeadlineConnection, self.connection), super().executemany(*args, **kwargs))


async def _with_deadline(connection: DeadlineConnection, request: Awaitable[T]) -> T:
    """Await ``request``, and close the connection if the answer is late.

    `asyncio.timeout` cannot be used, because psycopg reacts to cancellation by waiting for the server again.

    Raises:
        psycopg.OperationalError: No answer came in time. The server may or may not have carried out the request.
    """
    timeout_s = postgres.response_timeout_s()
    abort_tasks: list[asyncio.Task[None]] = []
    loop = asyncio.get_running_loop()
    finished: asyncio.Future[None] = loop.create_future()
    timer = loop.call_later(
        timeout_s, lambda: abort_tasks.append(loop.create_task(_abort(connection, finished)))
    )
    late_error: psycopg.Error | None = None
    try:
        result = await request
        if not abort_tasks:
            return result
    except psycopg.Error as error:
        if isinstance(error, psycopg.errors.ReadOnlySqlTransaction):
            error.__cause__ = connection.primary_error
        if connection.pgconn.pipeline_status != PipelineStatus.OFF:
            # Fatal errors from both a server and its pooler leave the driver unable to end its pipeline or roll back.
            await connection.close()
        if not abort_tasks:
            raise
        if isinstance(error, _StandbyWait):
            late_error = error
    finally:
        timer.cancel()
        finished.set_result(None)
        connection.is_in_transaction = connection.pgconn.transaction_status != TransactionStatus.IDLE
    await abort_tasks[0]
    await connection.close()
    raise late_error or psycopg.OperationalError(f"no answer within {timeout_s:g} s")


async def _abort(connection: DeadlineConnection, finished: asyncio.Future[None]) -> None:
    """Cancel the statement so that it releases its locks, then wake its caller."""
    if connection.on_timeout:
        connection.on_timeout()
    if connection.is_in_transaction:
        with suppress(psycopg.Error):
            await connection.cancel_safe(timeout=_CANCEL_TIMEOUT_S)
            if connection.is_committing:  # the answer shows whether the commit was waiting for a standby
                await asyncio.wait([finished], timeout=_CANCEL_TIMEOUT_S)
    connection.shut_down()
