"""Find free ports, and reserve one for later use."""

from __future__ import annotations

import contextlib
import os
import socket
import sys
import time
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


def free_ports(count: int) -> list[int]:
    """Return unused ports below the ephemeral range."""
    found: list[int] = []
    seed = os.getpid() * 37 + time.monotonic_ns() // 1_000_000
    for step in range(20_000):
        port = 10_000 + (seed + step * 101) % 20_000
        if port in found:
            continue
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        found.append(port)
        if len(found) == count:
            return found
    raise AssertionError("no free ports")


def free_port() -> int:
    return free_ports(1)[0]
