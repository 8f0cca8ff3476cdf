"""Serves fakeredis on a Unix socket, as a fallback when no real server is installed.

Run as a file, in its own process: ``python -P fakeredis_server.py SOCKET``. Only this user can connect.
Nothing is written to disk.
"""

import os
import select
import socket
import sys
from pathlib import Path
from typing import Any

from fakeredis import TcpFakeServer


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


class _SocketServer(TcpFakeServer):
    """fakeredis's server on a Unix socket."""

    address_family = socket.AF_UNIX
    request_queue_size = 1_000  # unlike TCP, a Unix socket rejects connections when the backlog is full

    def get_request(self) -> tuple[socket.socket, Any]:
        """Accept a connection. fakeredis identifies clients by address, so each gets a number as its address."""
        connection, _ = super().get_request()
        return _Connection(fileno=connection.detach()), ("unix", next(self.client_ids))


def main(path: str) -> None:
    """Serve until a signal ends this process."""
    os.umask(0o177)
    Path(path).unlink(missing_ok=True)  # a killed server may have left its socket file
    with _SocketServer(path, server_version=(7, 0)) as server:  # type: ignore[arg-type]  # annotated for TCP
        server.serve_forever()


if __name__ == "__main__":
    main(sys.argv[1])
