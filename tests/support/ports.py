"""Find free ports, and reserve one for later use."""

from __future__ import annotations

import contextlib
import itertools
import os
import random
import select
import socket
import sys
from collections.abc import Iterator


@contextlib.contextmanager
def held(port: int = 0) -> Iterator[int]:
    """Keep this loopback port, or a free one, from being assigned automatically. A server can still bind it.

    Only Linux can reserve a port in this way. On other systems, the port is merely free at the start.
    """
    with socket.socket() as holder:
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", port))
        _, port = holder.getsockname()
        if sys.platform != "linux":  # other systems would not let the server bind it
            holder.close()
        yield port


def _own_ports() -> Iterator[int]:
    """Cycle through this pytest worker's ports, so that no other worker takes one before its server has bound it."""
    workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    ports = list(_PORTS[worker % workers :: workers])
    random.SystemRandom().shuffle(ports)  # so that separate test runs seldom try the same port
    return itertools.cycle(ports)


_PORTS = range(10_000, 30_000)
_candidate_ports = _own_ports()


def free_ports(count: int) -> list[int]:
    """Return unused ports below the ephemeral range."""
    found: list[int] = []
    for port in itertools.islice(_candidate_ports, len(_PORTS)):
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


@contextlib.contextmanager
def silent(ip: str, port: int) -> Iterator[None]:
    """Listen with a full backlog, so that the kernel drops the packets of further clients. Linux only."""
    with socket.create_server((ip, port), backlog=0) as listener, socket.create_connection((ip, port)):
        assert select.select([listener], [], [], 60)[0]
        yield
