"""A relay on loopback that makes a server seem distant, by delaying everything that passes through it.

    with distant(server.url, round_trip_ms=2) as url: ...

It runs in its own process, and copies bytes without reading them, so it also carries TLS.
"""

from __future__ import annotations

import asyncio
import contextlib
import selectors
import socket
import subprocess
import sys
from collections import deque
from collections.abc import Iterator
from typing import Any
from urllib.parse import unquote, urlsplit


@contextlib.contextmanager
def distant(url: str, round_trip_ms: float) -> Iterator[str]:
    """Yield a URL that reaches the server at ``url`` with this much added to each round trip."""
    with socket.create_server(("127.0.0.1", 0), backlog=512) as listener:
        port, descriptor = listener.getsockname()[1], listener.fileno()
        command = [sys.executable, "-I", __file__, url, str(round_trip_ms), str(descriptor)]
        relay = subprocess.Popen(command, pass_fds=[descriptor], stdin=subprocess.PIPE)
    with relay:  # the relay exits when its input closes
        target = urlsplit(url)
        if target.scheme == "unix":
            target = target._replace(scheme="redis", path="")
        yield target._replace(netloc=f"127.0.0.1:{port}").geturl()


@contextlib.contextmanager
def distant_database(url: str, round_trip_ms: float) -> Iterator[str]:
    """Like `distant`, but keep the user and password of a database's URL."""
    with distant(url, round_trip_ms) as relay_url:
        target = urlsplit(url)
        user, at, _ = target.netloc.rpartition("@")
        yield target._replace(netloc=f"{user}{at}{urlsplit(relay_url).netloc}").geturl()


class _Side(asyncio.Protocol):
    """One of the two connections of a link. What it receives is written to the other after the delay."""

    def __init__(self, delay_s: float) -> None:
        self._delay_s = delay_s
        self._delayed: deque[bytes] = deque()
        self.transport: Any = None
        self.other: _Side = self

    def connection_made(self, transport: Any) -> None:
        self.transport = transport
        transport.pause_reading()  # until both connections are open

    def data_received(self, data: bytes) -> None:
        self._delayed.append(data)
        asyncio.get_running_loop().call_later(self._delay_s, self._forward)

    def connection_lost(self, exc: Exception | None) -> None:
        self.data_received(b"")

    def _forward(self) -> None:
        if self.other is self:  # Python 3.11.2 ignores a `pause_reading` in `connection_made`
            if not self.transport.is_closing():
                asyncio.get_running_loop().call_later(0.001, self._forward)
        elif not (data := self._delayed.popleft()):
            self.other.transport.close()
        elif not self.other.transport.is_closing():
            self.other.transport.write(data)


async def _link(client: socket.socket, url: str, delay_s: float) -> None:
    loop, target = asyncio.get_running_loop(), urlsplit(url)
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    near, far = _Side(delay_s), _Side(delay_s)
    await loop.connect_accepted_socket(lambda: near, client)
    try:
        if target.scheme == "unix":
            await loop.create_unix_connection(lambda: far, unquote(target.path))
        else:
            await loop.create_connection(lambda: far, target.hostname or "", target.port or 0)
    except OSError:
        near.transport.abort()
        return
    near.other, far.other = far, near
    near.transport.resume_reading()
    far.transport.resume_reading()


async def _serve(url: str, delay_s: float, listener: socket.socket) -> None:
    loop = asyncio.get_running_loop()
    loop.add_reader(sys.stdin, sys.exit)
    listener.setblocking(False)
    async with asyncio.TaskGroup() as links:
        while True:
            client, _ = await loop.sock_accept(listener)
            links.create_task(_link(client, url, delay_s))


if __name__ == "__main__":
    # The default selector rounds every wait up to a whole millisecond.
    with asyncio.Runner(loop_factory=lambda: asyncio.SelectorEventLoop(selectors.SelectSelector())) as runner:
        runner.run(_serve(sys.argv[1], float(sys.argv[2]) / 2_000, socket.socket(fileno=int(sys.argv[3]))))
