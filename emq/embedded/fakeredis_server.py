"""Serves fakeredis, as a fallback when no real server is installed. Nothing is written to disk.

Run as a file, in its own process. ``python -P fakeredis_server.py SOCKET`` serves on a Unix socket, to which only this
user can connect. Without ``SOCKET``, it serves on a free loopback port, and requires a random password.
"""

import contextlib
import os
import secrets
import select
import signal
import socket
import sys
import threading
import time
from pathlib import Path
from typing import Any

from fakeredis import TcpFakeServer

_LOGIN_BYTES = 512
_LOGIN_WAIT_S = 1.0


class _Connection(socket.socket):
    """A socket whose ``sendall`` blocks until all data is sent.

    fakeredis uses non-blocking sockets, on which ``sendall`` fails once unread replies fill the send buffer.
    """

    def sendall(self, data: Any, flags: int = 0) -> None:
        """Send all of ``data``, waiting for the client to read."""
        remaining = memoryview(data)
        while remaining:
            try:
                remaining = remaining[self.send(remaining, flags) :]
            except BlockingIOError:
                select.select([], [self], [])


class _Server(TcpFakeServer):
    """fakeredis's server, on a Unix socket or a TCP port."""

    request_queue_size = 1_000  # unlike TCP, a Unix socket rejects connections when the backlog is full

    def __init__(self, family: socket.AddressFamily, address: Any) -> None:
        self.address_family = family
        super().__init__(address, server_version=(7, 0))

    def get_request(self) -> tuple[socket.socket, Any]:
        """Accept a connection. fakeredis identifies clients by address, so each gets a number as its address."""
        connection = _Connection(fileno=super().get_request()[0].detach())
        # fakeredis does this only where it has fcntl. On a blocking socket, it would send a published message, or the
        # reply to a blocking command, only after the client's next request.
        connection.setblocking(False)
        if self.address_family == socket.AF_INET:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
        return connection, ("client", next(self.client_ids))


class _LoopbackServer(_Server):
    """Serves only the connections that begin with the password, because every local user can reach the port.

    fakeredis checks a password that a client sends, but also serves a client that sends none.
    """

    def __init__(self) -> None:
        super().__init__(socket.AF_INET, ("127.0.0.1", 0))
        self.password = secrets.token_hex(16).encode()
        self.fake_server.config[b"requirepass"] = self.password

    def finish_request(self, request: Any, client_address: Any) -> None:
        """Serve or refuse a connection, in its own thread."""
        with contextlib.suppress(ConnectionError):
            if self._begins_with_password(request):
                super().finish_request(request, client_address)
            else:
                request.recv(
                    _LOGIN_BYTES
                )  # closing with unread data would reset the connection before the reply
                request.sendall(b"-NOAUTH Authentication required.\r\n")

    def _begins_with_password(self, connection: socket.socket) -> bool:
        """Look at a connection's first bytes without consuming them. A login may arrive in several parts."""
        select.select([connection], [], [])
        deadline = time.monotonic() + _LOGIN_WAIT_S
        while self.password not in (first_bytes := connection.recv(_LOGIN_BYTES, socket.MSG_PEEK)):
            if not first_bytes or time.monotonic() > deadline:
                return False
            time.sleep(0.01)
        return True


def main(path: str) -> None:
    """Serve on a Unix socket until a signal ends this process."""
    os.umask(0o177)
    Path(path).unlink(missing_ok=True)  # a killed server may have left its socket file
    with _Server(socket.AF_UNIX, path) as server:
        server.serve_forever()


def serve_on_loopback() -> None:
    """Print the server's URL, and serve until the input ends, which also happens if the parent is killed."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the parent still needs the server while it handles Ctrl-C
    server = _LoopbackServer()
    threading.Thread(target=server.serve_forever, daemon=True).start()
    os.write(sys.stdout.fileno(), b"redis://:%s@127.0.0.1:%d\n" % (server.password, server.server_address[1]))
    sys.stdin.read()
    os._exit(0)  # a normal exit would wait for the threads of the connections


if __name__ == "__main__":
    if sys.argv[1:]:
        main(sys.argv[1])
    else:
        serve_on_loopback()
