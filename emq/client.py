"""`connect`, which opens a `Connector`."""

from __future__ import annotations

import functools
from collections.abc import Callable, Coroutine, Generator
from types import TracebackType
from typing import TYPE_CHECKING, Any, ParamSpec

from .backoff import until_reached
from .connection.link import Link
from .connection.native import NativeSupport, Wire
from .connection.transport import REMEMBER_MS, log
from .connection.urls import parse_url
from .durations import Duration, Milliseconds, as_ms, as_seconds
from .errors import EmqError
from .ids import set_node
from .queue.connector import Connector
from .redirection import url_in_use

P = ParamSpec("P")


class Connecting(Coroutine[Any, Any, Connector]):
    """The result of :func:`connect`. Await it, or use it in ``async with`` to close the connector on exit."""

    def __init__(self, opening: Coroutine[Any, Any, Connector]) -> None:
        self._opening = opening
        self._conn: Connector | None = None

    def __await__(self) -> Generator[Any, None, Connector]:
        return self._opening.__await__()

    async def __aenter__(self) -> Connector:
        self._conn = await self._opening
        return self._conn

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if self._conn is not None:
            await self._conn.close()

    # This method explains a missing `await` at run time. It is hidden from type checkers, so that they still report
    # the mistake themselves.
    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> object:
            if hasattr(Connector, name):
                # Close the coroutine, so that Python does not also warn that it was never awaited.
                self._opening.close()
                raise AttributeError(
                    f"this connector is not open and has no {name!r}: write `async with emq.connect(url) as conn:`, "
                    "or `conn = await emq.connect(url)`"
                )
            raise AttributeError(f"{type(self).__name__!r} object has no attribute {name!r}")

    # These methods implement the coroutine protocol, so that `asyncio.create_task` accepts this object.

    def send(self, value: Any) -> Any:
        return self._opening.send(value)

    def throw(self, *error: Any) -> Any:
        return self._opening.throw(*error)

    def close(self) -> None:
        self._opening.close()


def _returns_connecting(connect: Callable[P, Coroutine[Any, Any, Connector]]) -> Callable[P, Connecting]:
    @functools.wraps(connect)
    def wrapper(*args: P.args, **kwargs: P.kwargs) -> Connecting:
        return Connecting(connect(*args, **kwargs))

    return wrapper


@_returns_connecting
async def connect(
    url: str,
    wire: Wire = "auto",
    node: int | None = None,
    *,
    remember_ms: Milliseconds = REMEMBER_MS,
    within_s: Duration | None = 0,
) -> Connector:
    """Connect to the queue server at ``url`` and check its protocol version.

    ``async with emq.connect(url) as conn:`` closes the connector on exit. If you use ``await emq.connect(url)``
    instead, close the connector yourself.

    Every job id contains a node id, a number that keeps this process's ids distinct from those of other processes. The
    process leases its node id from the server, and keeps the lease until its last connector closes. If no node id can
    be leased, emq logs a warning and uses a random one.

    A warning is logged, once per process, if the server's ``maxmemory-policy`` lets it evict keys.

    Args:
        url: ``redis://``, ``rediss://``, ``unix://``, or their cluster and sentinel forms; see emq/connection/urls.py.
        wire: whether to use native commands, which emq's optional server module provides in place of some Lua scripts.
            4 uses only Lua scripts, 6 requires the native commands, and "auto" uses them if every primary has them.
        node: this process's node id (0-1023), as an alternative to EMQ_NODE. If you pass it, no node id is leased.
        remember_ms: how long a completed job's id is remembered, so that a resent job does not run twice. With 0, the
            id is forgotten immediately, as it is in EchoMQ, the queue whose protocol emq implements.
        within_s: seconds to keep retrying while the server is unreachable, for a program that may start before its
            server. Pass 0 to try only once, or ``None`` to retry forever.

    Raises:
        MalformedUrl: the URL is invalid.
        Unreachable: no server responded, or it refused the connection.
        VersionMismatch: the server's queues use another protocol version.
        NoNative: ``wire=6`` was requested, but a primary lacks the native commands.
    """
    if node is not None:
        set_node(node)
    remember_ms = as_ms(remember_ms, "remember_ms")
    if (used_url := url_in_use(url)) != url:  # a test server has no native commands
        wire = "auto"
    open_connection = functools.partial(open_connector, used_url, wire, remember_ms, check_eviction=True)
    conn = await until_reached(
        open_connection, f"the queue server at {parse_url(url).display_url}", log, as_seconds(within_s)
    )
    try:
        await conn.link.keep_node_leased()
    except BaseException:
        await conn.close()
        raise
    return conn


async def open_connector(
    url: str, wire: Wire = "auto", remember_ms: int = REMEMBER_MS, *, check_eviction: bool = False
) -> Connector:
    """Like :func:`connect`, but lease no node id, and read the eviction policy only if ``check_eviction`` is true."""
    endpoint = parse_url(url)
    if wire not in (4, 6, "auto"):
        raise EmqError(f"wire must be 4, 6 or 'auto', not {wire!r}")
    # This import is deferred, because it loads redis-py, which is slow to import.
    from .connection.topology import discover

    topology = await discover(endpoint)
    executors = NativeSupport(topology, wire)
    conn = Connector(url, Link(endpoint, topology), executors, remember_ms)
    try:
        await executors.check_required()
        if check_eviction:
            await conn.link.eviction.read()
    except BaseException:
        await conn.close()
        raise
    return conn
