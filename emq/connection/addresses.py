"""Connects to whichever of a host name's addresses answers first.

An event loop tries the addresses one after another, so one that drops packets uses up the whole timeout. asyncio's
``happy_eyeballs_delay`` would avoid that, but uvloop does not accept it.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import ipaddress
import os
import socket
from collections.abc import Mapping
from typing import Any

from redis.asyncio.connection import Connection, ConnectionPool

ATTEMPT_DELAY_S = 0.25
"""How long an address has to answer before the next is tried as well. RFC 8305 recommends this value."""


def try_every_address(pool: ConnectionPool) -> None:
    """Make a pool open its TCP connections with `connect_to_any`."""
    base: Any = pool.connection_class
    if issubclass(base, Connection):
        pool.connection_class = _with_own_socket(base)


async def connect_to_any(host: str, port: int, timeout_s: float) -> socket.socket:
    """Return a socket that is connected to one of the host's addresses, or raise ``OSError`` if they all fail.

    Args:
        timeout_s: the caller's time limit. Every address is tried within it.
    """
    untried = [*await asyncio.get_running_loop().getaddrinfo(host, port, type=socket.SOCK_STREAM)]
    if len(untried) == 1:
        return await _connect(*untried[0])
    attempts: list[asyncio.Task[socket.socket]] = []
    errors, count = [], len(untried)
    try:
        while untried or attempts:
            if untried:
                attempts.append(asyncio.create_task(_connect(*untried.pop(0))))
            delay_s = min(ATTEMPT_DELAY_S, timeout_s / count) if untried else None
            await asyncio.wait(attempts, timeout=delay_s, return_when=asyncio.FIRST_COMPLETED)
            for attempt in [each for each in attempts if each.done()]:
                attempts.remove(attempt)
                try:
                    return attempt.result()
                except OSError as error:
                    errors.append(str(error))
    finally:
        for attempt in attempts:
            attempt.cancel()
            attempt.add_done_callback(_close_unused)
    raise OSError("; ".join(dict.fromkeys(errors)) or "the name has no address")


async def _connect(family: int, kind: int, protocol: int, _name: str, address: Any) -> socket.socket:
    sock = socket.socket(family, kind, protocol)
    try:
        sock.setblocking(False)
        if isinstance(loop := asyncio.get_running_loop(), asyncio.BaseEventLoop):
            await loop.sock_connect(sock, address)
        else:
            await _connect_on_uvloop(loop, sock, address)
    except BaseException:
        sock.close()
        raise
    return sock


async def _connect_on_uvloop(loop: asyncio.AbstractEventLoop, sock: socket.socket, address: Any) -> None:
    # uvloop's `sock_connect` would resolve the address again in a thread, and drop an IPv6 address's scope.
    with contextlib.suppress(BlockingIOError):
        sock.connect(address)
    has_ended = asyncio.Event()
    loop.add_writer(sock, has_ended.set)
    try:
        await has_ended.wait()
    finally:
        loop.remove_writer(sock)
    if code := sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
        raise OSError(code, os.strerror(code))


def _close_unused(attempt: asyncio.Task[socket.socket]) -> None:
    if not attempt.cancelled() and attempt.exception() is None:
        attempt.result().close()


def _is_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


@functools.cache
def _with_own_socket(base: Any) -> type[Connection]:
    class AnyAddressConnection(base):  # type: ignore[misc]  # TLS and Sentinel have their own classes
        async def _connect(self) -> None:
            self._arguments = arguments = dict(super()._connection_arguments())
            async with asyncio.timeout(timeout_s := self.socket_connect_timeout):
                if not _is_address(self.host):  # the loop connects to an address without asking the resolver
                    arguments["sock"] = await connect_to_any(
                        arguments.pop("host"), arguments.pop("port"), timeout_s
                    )
                await super()._connect()

        def _connection_arguments(self) -> Mapping[str, Any]:
            return self._arguments

    return AnyAddressConnection
