"""PostgreSQL connections on which every request has a deadline. Imported only when PostgreSQL is used.

TCP keepalives detect a dead connection, but not a server, pooler or proxy that accepts data and never answers.
"""

from __future__ import annotations

import asyncio
import os
import socket
from collections.abc import Awaitable, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Self, TypeVar, cast

import psycopg
from sqlalchemy import Engine

from codemojex.store import postgres
from codemojex.store.pipelining import Statement, defer

T = TypeVar("T")

_CANCEL_TIMEOUT_S = 2.0


async def connect(engine: Engine) -> psycopg.AsyncConnection[Any]:
    """Open a connection for ``engine``. Options in its URL override `postgres.CONNECT_OPTIONS`.

    The driver starts no transactions of its own; `postgres.begin` does.
    """
    arguments, options = engine.dialect.create_connect_args(engine.url)
    options = {**postgres.CONNECT_OPTIONS, **options}
    return await _Connection.connect(*arguments, **options, autocommit=True, cursor_factory=_Cursor)


class _Connection(psycopg.AsyncConnection[Any]):
    """A connection with deadlines, which is also a `pipelining.PipeliningConnection`."""

    defers_statements = False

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
        if cast(_Connection, self.connection).defers_statements:
            await defer([partial(super().execute, *args, **kwargs)])
            return self
        return await _with_deadline(self.connection, super().execute(*args, **kwargs))

    async def executemany(self, *args: Any, **kwargs: Any) -> None:
        await _with_deadline(self.connection, super().executemany(*args, **kwargs))


async def _with_deadline(connection: psycopg.AsyncConnection[Any], request: Awaitable[T]) -> T:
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
    except psycopg.Error:
        if not abort_tasks:
            raise
    finally:
        timer.cancel()
    await abort_tasks[0]
    await connection.close()
    raise psycopg.OperationalError(f"no answer within {timeout_s:g} s")


async def _abort(connection: psycopg.AsyncConnection[Any]) -> None:
    """Cancel the statement so that it releases its locks, then wake its caller by shutting down the socket."""
    with suppress(psycopg.Error):
        await connection.cancel_safe(timeout=_CANCEL_TIMEOUT_S)
    with suppress(psycopg.Error, OSError), socket.socket(fileno=os.dup(connection.fileno())) as socket_copy:
        socket_copy.shutdown(socket.SHUT_RDWR)
