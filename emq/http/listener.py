"""Accepts TCP connections up to a configured limit.

An event loop's own server accepts a connection before it can be refused, so a burst can exhaust the process's
file descriptors. uvloop's server also accepts only one connection per loop iteration, so new clients of a busy process
wait for seconds.

A full listener closes a waiting connection instead of refusing the new one. Otherwise idle clients could hold every
connection, and keep all others out.
"""

from __future__ import annotations

import asyncio
import contextlib
import errno
import logging
import os
import socket
from collections.abc import Callable
from http import HTTPStatus
from itertools import islice

from ..support.background import start_task
from .budget import Budget, Refusal
from .connection import Connection, Connections, connection_limit_error

log: logging.Logger = logging.getLogger("emq.http")

_LISTEN_BACKLOG = 2_048  # large, because all clients reconnect simultaneously after a restart
_ACCEPT_BATCH_SIZE = 32
_POLL_INTERVAL_S = 0.05


async def bind(host: str, port: int) -> list[socket.socket]:
    """Return a listening socket for each address of ``host``. Port 0 picks a free one.

    Raises:
        OSError: the address is unavailable. ``strerror`` gives the cause, without the address.
    """
    addresses = await asyncio.get_running_loop().getaddrinfo(
        host or None, port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE
    )
    sockets, error_code, reason = [], 0, ""
    for family, _, _, _, address in dict.fromkeys(addresses):
        try:
            sockets.append(socket.create_server(address, family=family, backlog=_LISTEN_BACKLOG))
        except OSError as error:
            error_code = error.errno or errno.EINVAL
            # `os.strerror` does not know the socket errors of Windows, which have their own text.
            reason = (
                str(error.strerror).partition(" (while")[0] if os.name == "nt" else os.strerror(error_code)
            )
            # "localhost" may resolve to an IPv6 address on a machine without IPv6.
            if error_code not in (errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT):
                break
    else:
        if sockets:
            return sockets
    for server_socket in sockets:
        server_socket.close()
    raise OSError(error_code, reason)


class Listener:
    """Accepts connections on ``sockets`` from its creation until `stop`.

    At the connection limit, it closes the connections that have waited longest for their clients. If the server is
    handling a request on every connection, a new client gets status 503.

    Args:
        parser: returns the protocol that parses and answers the requests of one connection.
        render: encodes the response to a refused request.

    Attributes:
        address: the host and port of the first socket.
    """

    def __init__(
        self,
        sockets: list[socket.socket],
        budget: Budget,
        parser: Callable[[], asyncio.Protocol],
        render: Callable[[Refusal], bytes],
    ) -> None:
        self.address: tuple[str, int] = sockets[0].getsockname()[:2]
        self.connections: Connections = Connections(budget, render)
        self._sockets = sockets
        self._parser = parser
        self._loop = asyncio.get_running_loop()
        self._opening_tasks: set[asyncio.Task[None]] = set()
        self._times_full = 0
        self._is_polling = False
        for server_socket in sockets:
            server_socket.setblocking(False)
            self._watch(server_socket)

    async def stop(self) -> None:
        """Close the listening sockets, and reject requests whose bodies are incomplete. Other connections stay open."""
        sockets, self._sockets = self._sockets, []
        for server_socket in sockets:
            if not self._is_polling:
                self._loop.remove_reader(server_socket.fileno())
            server_socket.close()
        await asyncio.gather(*self._opening_tasks)
        for connection in [waiting for waiting in self.connections.waiting if waiting.awaits_body]:
            connection.evict(Refusal(HTTPStatus.SERVICE_UNAVAILABLE, "the server is shutting down"))

    async def close(self) -> None:
        """Close the listening sockets and every connection."""
        await self.stop()
        for connection in list(self.connections.open):
            connection.abort()
        await asyncio.sleep(0)  # let the transports close in the next loop iteration

    def _watch(self, server_socket: socket.socket) -> None:
        if server_socket not in self._sockets:
            return
        try:
            self._loop.add_reader(server_socket.fileno(), self._accept, server_socket)
        except NotImplementedError:  # the default event loop on Windows can only poll
            self._is_polling = True
            self._accept(server_socket)
            self._loop.call_later(_POLL_INTERVAL_S, self._watch, server_socket)

    def _accept(self, server_socket: socket.socket) -> None:
        limit = self.connections.budget.connections
        free_slots = limit - len(self.connections.open)
        if not free_slots and (self.connections.waiting or self._opening_tasks):
            self._log_full()
            for connection in list(islice(self.connections.waiting, min(limit // 8 + 1, _ACCEPT_BATCH_SIZE))):
                connection.evict(connection_limit_error())
            return  # accept on the next call, once the evicted connections have closed
        for _ in range(min(free_slots, _ACCEPT_BATCH_SIZE) or _ACCEPT_BATCH_SIZE):
            try:
                client, _ = server_socket.accept()
            except (BlockingIOError, ConnectionError):
                return
            except OSError:  # such as running out of file descriptors; the client waits in the backlog
                if not self._is_polling:
                    self._loop.remove_reader(server_socket.fileno())
                    self._loop.call_later(_POLL_INTERVAL_S, self._watch, server_socket)
                return
            client.setblocking(False)
            if free_slots:
                self._admit(client)
            else:
                self._refuse(client)

    def _admit(self, client: socket.socket) -> None:
        connection = Connection(self._parser(), self.connections)
        self.connections.open.add(connection)
        task = start_task(self._open(connection, client))
        self._opening_tasks.add(task)
        task.add_done_callback(self._opening_tasks.discard)

    async def _open(self, connection: Connection, client: socket.socket) -> None:
        try:
            await self._loop.connect_accepted_socket(lambda: connection, client)
        except OSError:  # the client has already reset the connection
            self.connections.open.discard(connection)
            client.close()

    def _refuse(self, client: socket.socket) -> None:
        self._log_full()
        with client, contextlib.suppress(OSError):
            client.send(self.connections.render(connection_limit_error()))
            client.recv(1 << 16)  # closing with unread data would reset the connection

    def _log_full(self) -> None:
        self._times_full += 1
        if self._times_full.bit_count() == 1:  # the 1st, 2nd, 4th, 8th ... time
            log.warning(
                "the listener on port %d has reached its limit of %d connections (occurrence %d)",
                self.address[1],
                self.connections.budget.connections,
                self._times_full,
                extra={"event_key": "emq.http.listener_full"},
            )
