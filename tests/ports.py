"""Reserve a port for later use."""

from __future__ import annotations

import contextlib
import socket
import sys
from collections.abc import Iterator


@contextlib.contextmanager
def held(port: int = 0) -> Iterator[int]:
    """Keep this loopback port, or a free one, from being assigned automatically. A server can still bind it."""
    with socket.socket() as holder:
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", port))
        _, port = holder.getsockname()
        if sys.platform != "linux":  # other systems would not let the server bind it
            holder.close()
        yield port
