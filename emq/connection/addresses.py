"""Connects to a host name by trying each of its addresses in turn, with a share of the timeout for each.

An event loop also tries the addresses in turn, but there, one that drops packets uses up the whole timeout. asyncio's
``happy_eyeballs_delay`` would avoid that, but uvloop does not accept it.

The event loop must open every socket itself. If uvloop 0.22 is given a socket and is then cancelled, it closes that
socket's file descriptor twice, and by the second time the descriptor may belong to one of the application's files.
"""

from __future__ import annotations

import asyncio
import functools
import ipaddress
import socket
import ssl
from collections.abc import Awaitable, Callable, Mapping
from itertools import chain, zip_longest
from typing import Any, TypeVar

from redis.asyncio.connection import Connection, ConnectionPool

T = TypeVar("T")

SHARE = 0.5
"""The share of the remaining time that an address gets, unless it is the last. With equal shares, a distant host that
has many addresses would leave too little time for a TLS handshake with any of them.
"""

# These errors mean that the server was reached. Its other addresses would only hide the reason for the failure.
_ANSWERS = (ssl.SSLError, ConnectionResetError, ConnectionAbortedError, BrokenPipeError)

_last_good: dict[tuple[str, int], str] = {}


def try_every_address(pool: ConnectionPool) -> None:
    """Make a pool open its TCP connections with `connect_in_turn`."""
    base: Any = pool.connection_class
    if issubclass(base, Connection):
        pool.connection_class = _with_each_address(base)


async def connect_in_turn(
    host: str, port: int, timeout_s: float, connect: Callable[[str], Awaitable[T]]
) -> T:
    """Call ``connect`` with each address of the host until one call succeeds, and return its result.

    The address that last worked in this process is tried first, if the host still has it. With TLS, ``connect`` must
    verify the host's name, and not the address that it is given.

    Raises:
        TimeoutError: no address worked, and at least one did not answer in time.
        OSError: the name has no address, every address failed, or the server broke off the TLS handshake.
    """
    clock = asyncio.get_running_loop().time
    deadline = clock() + timeout_s
    async with asyncio.timeout_at(deadline):
        addresses = await _resolve(host, port)
    errors: list[OSError] = []
    for address in addresses:
        share = 1 if address == addresses[-1] else SHARE
        try:
            async with asyncio.timeout(share * (deadline - clock())):
                result = await connect(address)
        except _ANSWERS:
            raise
        except OSError as error:
            errors.append(error)
        else:
            _last_good[host, port] = address
            return result
    if any(isinstance(error, TimeoutError) for error in errors):
        raise TimeoutError
    if len(errors) == 1:
        raise errors.pop()
    raise OSError("; ".join(dict.fromkeys(map(str, errors))) or "the name has no address")


async def _resolve(host: str, port: int) -> list[str]:
    """Return the host's addresses in the order in which to try them."""
    if _is_address(host):
        return [host]
    by_family: dict[int, list[str]] = {}
    for family, *_, found in await asyncio.get_running_loop().getaddrinfo(
        host, port, type=socket.SOCK_STREAM
    ):
        # A link-local IPv6 address is useless without its scope, which uvloop drops from a numeric address. The event
        # loop is therefore given the name, and resolves it again.
        has_scope = len(found) == 4 and found[3]
        by_family.setdefault(family, []).append(host if has_scope else str(found[0]))
    # IPv6 and IPv4 take turns, as RFC 8305 recommends, because a network often drops all packets of one of them.
    addresses = dict.fromkeys(filter(None, chain(*zip_longest(*by_family.values()))))
    return sorted(addresses, key=lambda address: address != _last_good.get((host, port)))


def _is_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


@functools.cache
def _with_each_address(base: Any) -> type[Connection]:
    class AnyAddressConnection(base):  # type: ignore[misc]  # TLS and Sentinel have their own classes
        async def _connect(self) -> None:
            await connect_in_turn(self.host, self.port, self.socket_connect_timeout, self._connect_to_address)

        async def _connect_to_address(self, address: str) -> None:
            self._address = address
            await super()._connect()

        def _connection_arguments(self) -> Mapping[str, Any]:
            # With TLS, `emq.connection.tls.Verifier` adds the name that the certificate must have.
            return {**super()._connection_arguments(), "host": self._address}

    return AnyAddressConnection
