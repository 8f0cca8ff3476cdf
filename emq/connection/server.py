"""The connection pool for one server address. redis-py opens each connection, and emq checks the protocol version."""

from __future__ import annotations

import asyncio
import contextlib
import ssl
import time
from collections.abc import Iterator
from typing import Any

from redis import exceptions as redis_errors
from redis.asyncio.connection import (
    AbstractConnection,
    Connection,
    ConnectionPool,
    SSLConnection,
    UnixDomainSocketConnection,
)
from redis.asyncio.retry import Retry
from redis.asyncio.sentinel import MasterNotFoundError, Sentinel, SentinelConnectionPool
from redis.backoff import NoBackoff

from ..errors import HandshakeRefused, NotSent, Unreachable
from .addresses import try_every_address
from .advice import DOWN_ADVICE, SENTINEL_ADVICE, handshake_advice, hangup_advice, silence_advice, with_advice
from .credentials import fetch_credentials
from .handshake import check_version
from .redis_py import Parser, connection_options
from .resp import Reply
from .stream import Stream
from .tls import Verifier, tls_advice
from .urls import Endpoint, Kind
from .wire import ConnectionBroken, NoReply, Wire

KEPT_IDLE = 2
SURPLUS_IDLE_S = 5.0
"""When there are more than `KEPT_IDLE` idle connections, those that have been unused for this long are closed."""

_POLL_INTERVAL_S = 0.005

_CLIENT_LIMIT_ADVICE = (
    "At the limit of clients, raise maxclients, or run fewer workers or queues: "
    "each worker process needs about three connections, plus two for each queue"
)


class Server:
    """A connection pool for one address. Idle connections are reused last in, first out; dead ones are replaced.

    Args:
        pool: redis-py's pool, which is used only to open connections. Its ``get_connection`` is avoided, because in
            redis-py 6.4 it holds a lock while connecting, so the timeouts of concurrent callers would add up.
        address: the server address to show in messages.

    Attributes:
        lost: a counter that grows whenever connections are found to be broken or are retired. A change means that the
            address may lead to a different server than before, for example after a failover.
    """

    def __init__(self, pool: ConnectionPool, address: str, endpoint: Endpoint) -> None:
        self._verifier = Verifier(endpoint)
        self._adapt(pool)
        self._pool = pool
        self._timeout_s = endpoint.socket_timeout_s
        self._endpoint = endpoint
        self._credential_provider = endpoint.credential_provider
        # A connection maps to None while it is being opened.
        self._connections: dict[AbstractConnection, Wire | None] = {}
        # Each idle connection is listed with the time at which it was given back.
        self._idle: list[tuple[Wire, float]] = []
        self._closed = False
        self.address = address
        self.lost: int = 0

    def _adapt(self, pool: ConnectionPool) -> None:
        try_every_address(pool)
        self._verifier.install(pool)

    async def take(self) -> Wire:
        """Return an open, version-checked connection for exclusive use.

        If the server allows no more clients, wait up to ``socket_timeout`` for one of this pool's existing connections
        to become idle.

        Raises:
            Unreachable: none could be opened; nothing was sent.
            VersionMismatch: the server's queues use another protocol version.
        """
        if wire := await self._take_idle():
            return wire
        try:
            return await self.open()
        except Unreachable as error:
            if not _may_be_full(error):
                raise
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(self._timeout_s):
                    while self._connections:
                        if wire := await self._take_idle():
                            return wire
                        await asyncio.sleep(_POLL_INTERVAL_S)
            raise

    async def _take_idle(self) -> Wire | None:
        while self._idle:
            wire, _ = self._idle.pop()
            if not wire.dead:
                return wire
            self.lost += 1
            await self._drop(wire.connection)
        return None

    async def open(self) -> Wire:
        """Like :meth:`take`, but always open a new connection."""
        connection: AbstractConnection = self._pool.make_connection()  # type: ignore[no-untyped-call]
        self._connections[connection] = None
        try:
            if self._credential_provider:
                await self._set_credentials(connection, self._credential_provider)
            await self._connect(connection)
            wire = Wire(connection)
            await self._check_version(wire)
        except BaseException as error:
            await self._drop(connection)
            if isinstance(error, Unreachable) and _may_be_full(error):
                error.args = (f"{str(error).rstrip('.')}. {_CLIENT_LIMIT_ADVICE}",)
            raise
        self._connections[connection] = wire
        return wire

    async def give_back(self, wire: Wire) -> None:
        """Return a connection to the pool, or discard it if it is broken."""
        if wire.dead or wire.is_retired or self._closed:
            self.lost += 1
            await self._drop(wire.connection)
        else:
            self._idle.append((wire, now := time.monotonic()))
            while len(self._idle) > KEPT_IDLE and now - self._idle[0][1] > SURPLUS_IDLE_S:
                await self._drop(self._idle.pop(0)[0].connection)

    async def ask(self, frame: bytes) -> Reply:
        """Send one packed command, and return its reply.

        This raises the errors of :meth:`take`, or ``ConnectionBroken`` if the connection fails afterwards.
        """
        wire = await self.take()
        try:
            (reply,) = await wire.exchange([frame], 1, self._timeout_s)
            return reply
        finally:
            await self.give_back(wire)

    async def detach_idle(self) -> Stream | None:
        """Remove an idle connection from the pool, and return it for use without an event loop."""
        if (wire := await self._take_idle()) is None:
            return None
        try:
            return wire.detach()
        except OSError:
            # `detach` duplicates the socket, and the process has no file descriptor left for the duplicate.
            return None
        finally:
            await self._drop(wire.connection)

    async def retire_connections(self) -> None:
        """Close the idle connections now, and the others when their requests end. Later requests connect again."""
        self.lost += 1
        for wire in filter(None, self._connections.values()):
            wire.is_retired = True
        while self._idle:
            await self._drop(self._idle.pop()[0].connection)

    async def close(self) -> None:
        """Close all connections, including those in use."""
        self._closed = True
        self._idle.clear()
        await asyncio.gather(*(self._drop(connection, wait=True) for connection in self._connections))

    async def _drop(self, connection: AbstractConnection, wait: bool = False) -> None:
        if wire := self._connections.pop(connection, None):
            # The connection is aborted, because a graceful TLS shutdown waits for the peer, which may be gone.
            wire.abort()
        with contextlib.suppress(redis_errors.TimeoutError):
            await connection.disconnect(nowait=not wait)

    async def _set_credentials(self, connection: Any, provider: str) -> None:
        username, connection.password = await fetch_credentials(provider, self._timeout_s)
        connection.username = username or connection.username

    async def _connect(self, connection: AbstractConnection) -> None:
        task = asyncio.current_task()
        cancel_count = task.cancelling() if task else 0
        try:
            await self._pool.ensure_connection(connection)
        except (redis_errors.RedisError, OSError, ValueError) as error:
            raise self._connect_error(error) from error
        finally:
            if task and task.cancelling() > cancel_count:
                # redis-py sends its handshake with `asyncio.wait_for`, which in Python 3.11 may swallow a
                # cancellation. Raise it again, so that the caller does stop.
                raise asyncio.CancelledError

    def _connect_error(self, error: BaseException) -> NotSent:
        for cause in _causes(error):
            if reply := getattr(cause, "reply", None):
                code, _, message = reply.partition(" ")
                return HandshakeRefused(
                    code, with_advice(f"{message} (at {self.address})", handshake_advice(reply))
                )
        reason = str(error).rstrip(".")
        tls_error = next((cause for cause in _causes(error) if isinstance(cause, ssl.SSLError)), None)
        if isinstance(error, MasterNotFoundError):
            # Replace redis-py's message, which is hard to read. This exception has no cause attached, so if a TLS
            # handshake with a sentinel failed, only the verifier has that error.
            tls_error = self._verifier.failure
            reason = "no reachable sentinel knows a master of that name" + (
                f" ({tls_error})" if tls_error else ""
            )
        advice = tls_advice(tls_error) if tls_error and not _was_reset(error) else self._advice_for(error)
        return Unreachable(
            f"cannot connect to the queue server at {self.address}: {reason}. {advice}. Nothing was sent."
        )

    async def _check_version(self, wire: Wire) -> None:
        try:
            await check_version(
                lambda frames: wire.exchange([b"".join(frames)], len(frames), self._timeout_s), self.address
            )
        except ConnectionBroken as error:
            outcome = "but did not answer" if isinstance(error, NoReply) else "and dropped it"
            raise Unreachable(
                f"{self.address} accepted a connection {outcome}: {error}. "
                f"{self._advice_for(error)}. Nothing was sent."
            ) from error

    def _advice_for(self, error: BaseException) -> str:
        """Return advice for a connection that failed without a reply from the server."""
        if isinstance(error, MasterNotFoundError):
            return SENTINEL_ADVICE
        causes = [*_causes(error)]
        if any(isinstance(cause, redis_errors.TimeoutError | NoReply) for cause in causes):
            return silence_advice(self._endpoint)
        # If redis-py's error has no cause, the socket did not fail: the server closed it in an orderly way.
        was_closed = len(causes) == 1 and type(error) is redis_errors.ConnectionError
        if was_closed or _was_reset(error) or isinstance(error, ConnectionBroken):
            return hangup_advice(self._endpoint)
        return DOWN_ADVICE


def _may_be_full(error: Unreachable) -> bool:
    """Return whether a connection may have failed because the server has reached ``maxclients``.

    Such a server sends an error and closes the connection, but the client may see only the reset.
    """
    # A plain `ConnectionBroken` means that the server dropped the connection, as a full one does. Its subclass
    # `NoReply` means that the server stayed silent, which has other causes, so the exact type is compared.
    was_dropped = type(error.__cause__) is ConnectionBroken
    return was_dropped or _was_reset(error) or "max number of clients" in str(error)


def _was_reset(error: BaseException) -> bool:
    return any(isinstance(cause, ConnectionResetError | BrokenPipeError) for cause in _causes(error))


def _causes(error: BaseException) -> Iterator[BaseException]:
    # Yield the whole chain of exceptions, because redis-py wraps the errors of a Unix socket's handshake in its own
    # ConnectionError.
    cause: BaseException | None = error
    while cause is not None:
        yield cause
        cause = cause.__cause__ or cause.__context__


def _settings(endpoint: Endpoint) -> dict[str, Any]:
    return {**endpoint.options, **connection_options()}


def standalone_server(endpoint: Endpoint) -> Server:
    """Return the connection pool for a ``redis://``, ``rediss://`` or ``unix://`` URL."""
    settings = _settings(endpoint)
    if endpoint.kind is Kind.UNIX:
        pool: ConnectionPool = ConnectionPool(connection_class=UnixDomainSocketConnection, **settings)
        return Server(pool, endpoint.display_url, endpoint)
    ((host, port),) = endpoint.hosts
    return server_at_address(endpoint, host, port)


def server_at_address(endpoint: Endpoint, host: str, port: int) -> Server:
    """Return the connection pool for the server at ``host`` and ``port``, with the settings of ``endpoint``."""
    connection_class = SSLConnection if endpoint.tls else Connection
    pool: ConnectionPool = ConnectionPool(
        connection_class=connection_class, host=host, port=port, **_settings(endpoint)
    )
    address = endpoint.display_url if endpoint.kind is Kind.TCP else f"{host}:{port}"
    return Server(pool, address, endpoint)


class SentinelServer(Server):
    """The current master of a Sentinel service, looked up again for each new connection."""

    def __init__(self, endpoint: Endpoint) -> None:
        timeouts = {name: value for name, value in endpoint.options.items() if name.startswith("socket_")}
        # The connections to the sentinels always use RESP2, which every sentinel speaks. Otherwise redis-py 8 would
        # ask for RESP3, even if the URL has protocol=2.
        fixed = {"ssl": endpoint.tls, "protocol": 2, "retry": Retry(NoBackoff(), 0)}
        options = {**timeouts, **endpoint.sentinel, **fixed}
        self._sentinels = Sentinel(list(endpoint.hosts), sentinel_kwargs=options)
        pool = SentinelConnectionPool(  # type: ignore[no-untyped-call]
            endpoint.service, self._sentinels, ssl=endpoint.tls, **_settings(endpoint)
        )
        super().__init__(pool, endpoint.display_url, endpoint)
        # `Sentinel` creates a redis-py client for each sentinel, and the client class takes no `parser_class` argument.
        # emq's parser is therefore set on each client's pool afterwards.
        for sentinel in self._sentinels.sentinels:
            sentinel.connection_pool.connection_kwargs["parser_class"] = Parser
            self._adapt(sentinel.connection_pool)

    async def close(self) -> None:
        """Close the connections to the master and the sentinels."""
        await super().close()
        await asyncio.gather(
            *(sentinel.aclose() for sentinel in self._sentinels.sentinels), return_exceptions=True
        )
