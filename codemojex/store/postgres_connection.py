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
from psycopg.pq import TransactionStatus

from codemojex.store import postgres
from codemojex.store.pipelining import Statement, defer

T = TypeVar("T")

_CANCEL_TIMEOUT_S = 2.0


class DeadlineConnection(psycopg.AsyncConnection[Any]):
    """A connection with deadlines, which is also a `pipelining.PipeliningConnection`.

    Attributes:
        primary_error: why the primary could not be used, if this connection leads to a standby instead. It becomes the
            cause of any refused write.
    """

    defers_statements = False
    is_in_transaction = False  # as of the last answer; libpq does not say while a request is pending
    opened_at: float
    on_timeout: Callable[[], None] | None = None
    primary_error: psycopg.Error | None = None

    @classmethod
    async def open(cls, options: Mapping[str, Any]) -> Self:
        """Connect in autocommit mode, with libpq's ``options``."""
        connection = await cls.connect(**options, autocommit=True, cursor_factory=_Cursor)
        connection.opened_at = time.monotonic()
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
        await _with_deadline(self, super().commit())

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
    timer = loop.call_later(timeout_s, lambda: abort_tasks.append(loop.create_task(_abort(connection))))
    try:
        result = await request
        if not abort_tasks:
            return result
    except psycopg.Error as error:
        if isinstance(error, psycopg.errors.ReadOnlySqlTransaction):
            error.__cause__ = connection.primary_error
        if not abort_tasks:
            raise
    finally:
        timer.cancel()
        connection.is_in_transaction = connection.pgconn.transaction_status != TransactionStatus.IDLE
    await abort_tasks[0]
    await connection.close()
    raise psycopg.OperationalError(f"no answer within {timeout_s:g} s")


async def _abort(connection: DeadlineConnection) -> None:
    """Cancel the statement so that it releases its locks, then wake its caller."""
    if connection.on_timeout:
        connection.on_timeout()
    if connection.is_in_transaction:
        with suppress(psycopg.Error):
            await connection.cancel_safe(timeout=_CANCEL_TIMEOUT_S)
    connection.shut_down()
