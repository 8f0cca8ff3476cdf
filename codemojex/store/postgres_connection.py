"""PostgreSQL connections on which every request has a deadline. Imported only when PostgreSQL is used.

TCP keepalives detect a dead connection, but not a server, pooler or proxy that accepts data and never answers.
"""

from __future__ import annotations

import asyncio
import math
import os
import socket
import time
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Self, TypeVar, cast
from weakref import WeakSet

import psycopg
from psycopg.pq import TransactionStatus
from sqlalchemy import Engine

from codemojex.store import postgres
from codemojex.store.pipelining import Statement, defer
from codemojex.store.postgres_hosts import WRITABLE, split_hosts

T = TypeVar("T")

_CANCEL_TIMEOUT_S = 2.0


class Connector:
    """Opens an engine's connections, and discards them when their server is no longer the primary."""

    def __init__(self) -> None:
        self._connections: WeakSet[_Connection] = WeakSet()
        self._failed_at: dict[int, float] = {}  # by the host's position in the URL

    async def connect(self, engine: Engine) -> psycopg.AsyncConnection[Any]:
        """Open a connection. Of several hosts, prefer a writable one, and try last the one that failed last.

        The driver starts no transactions of its own; `postgres.begin` does.
        """
        _, url_options = engine.dialect.create_connect_args(engine.url)
        options = {**postgres.CONNECT_OPTIONS, **url_options}
        hosts = split_hosts(options)
        for position in sorted(range(len(hosts)), key=lambda each: self._failed_at.get(each, -math.inf)):
            try:
                return await self._open(hosts[position] | WRITABLE, position)
            except psycopg.OperationalError:
                self._failed_at[position] = time.monotonic()
        return await self._open(options, None)

    def discard_connections(self) -> None:
        """Break the connections that are not in a transaction. `Store` replaces each when its BEGIN fails.

        The newest ones are kept, so that a server that stays read-only is not flooded with logins.
        """
        opened_before = time.monotonic() - postgres.MIN_CONNECTION_AGE_S
        for connection in self._connections:
            if not connection.is_in_transaction and connection.opened_at <= opened_before:
                _shut_down(connection)

    async def _open(self, options: dict[str, Any], position: int | None) -> _Connection:
        connection = await _Connection.connect(**options, autocommit=True, cursor_factory=_Cursor)
        connection.opened_at, connection.on_timeout = time.monotonic(), partial(self._timed_out, position)
        self._connections.add(connection)
        return connection

    def _timed_out(self, position: int | None) -> None:
        # If the server has gone silent, each of its other connections would cost a transaction another whole timeout.
        self.discard_connections()
        if position is not None:
            self._failed_at[position] = time.monotonic()


class _Connection(psycopg.AsyncConnection[Any]):
    """A connection with deadlines, which is also a `pipelining.PipeliningConnection`."""

    defers_statements = False
    is_in_transaction = False  # as of the last answer; libpq does not say while a request is pending
    opened_at: float
    on_timeout: Callable[[], None]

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
        connection = cast(_Connection, self.connection)
        if connection.defers_statements:
            await defer([partial(super().execute, *args, **kwargs)])
            return self
        return await _with_deadline(connection, super().execute(*args, **kwargs))

    async def executemany(self, *args: Any, **kwargs: Any) -> None:
        await _with_deadline(cast(_Connection, self.connection), super().executemany(*args, **kwargs))


async def _with_deadline(connection: _Connection, request: Awaitable[T]) -> T:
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
        connection.is_in_transaction = connection.pgconn.transaction_status != TransactionStatus.IDLE
    await abort_tasks[0]
    await connection.close()
    raise psycopg.OperationalError(f"no answer within {timeout_s:g} s")


async def _abort(connection: _Connection) -> None:
    """Cancel the statement so that it releases its locks, then wake its caller."""
    connection.on_timeout()
    if connection.is_in_transaction:
        with suppress(psycopg.Error):
            await connection.cancel_safe(timeout=_CANCEL_TIMEOUT_S)
    _shut_down(connection)


def _shut_down(connection: _Connection) -> None:
    """Make the pending request fail at once, or else the next one. Closing the socket would not wake its reader."""
    with suppress(psycopg.Error, OSError), socket.socket(fileno=os.dup(connection.fileno())) as socket_copy:
        socket_copy.shutdown(socket.SHUT_RDWR)
