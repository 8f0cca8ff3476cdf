"""Maps a hash slot to its server: a single server, or the cluster node that currently owns the slot."""

from __future__ import annotations

import asyncio
from bisect import bisect_right
from dataclasses import dataclass
from typing import Any, TypeAlias

from ..errors import NotSent, Uncertain, Unreachable
from ..keys import VERSION_KEY, slot
from .delivery import Delivery
from .handshake import check_version
from .resp import ServerError, pack
from .server import SentinelServer, Server, server_at_address, standalone_server
from .tls import load_context
from .urls import Endpoint, Kind
from .wire import ConnectionBroken

_CLUSTER_SLOTS = pack(("CLUSTER", "SLOTS"))


class Single:
    """A topology in which a single server owns all slots."""

    clustered = False

    def __init__(self, server: Server) -> None:
        self._server = server

    async def server(self, slot: int) -> Server:
        """Return the server."""
        return self._server

    def at(self, address: str, redirecting_server: Server) -> Server:
        """Return the server; redirections are not followed outside a cluster."""
        return redirecting_server

    def moved(self, slot: int, server: Server) -> None:
        """Do nothing; slots never move."""

    async def primaries(self) -> list[Server]:
        """Return the server as the only primary."""
        return [self._server]

    async def refresh(self) -> None:
        """Stop using the current connections, so that the next request opens a new one.

        After a failover, the new connection reaches the new primary, provided that Sentinel, a proxy or a DNS name
        directs clients to it.
        """
        await self._server.retire_connections()

    async def close(self) -> None:
        """Close all connections."""
        await self._server.close()


@dataclass(frozen=True, slots=True)
class _SlotRange:
    first: int
    last: int
    server: Server


class Cluster:
    """A cluster's slot map, read from any node and updated by redirections."""

    clustered = True

    def __init__(self, endpoint: Endpoint) -> None:
        self._endpoint = endpoint
        self._servers: dict[tuple[str, int], Server] = {}
        self._addresses: dict[Server, tuple[str, int]] = {}
        self._owners: list[_SlotRange] = []
        self._moved_slots: dict[int, Server] = {}
        self._lock = asyncio.Lock()

    async def server(self, slot: int) -> Server:
        """Return the primary that owns ``slot``.

        Raises:
            Unreachable: no node answered, or no node owns the slot.
        """
        owner = self._moved_slots.get(slot) or self._owner(slot)
        if owner is None:
            await self.refresh()
            owner = self._owner(slot)
        if owner is None:
            raise Unreachable(
                f"no node of the cluster at {self._endpoint.display_url} owns slot {slot} now; nothing was sent"
            )
        return owner

    def at(self, address: str, redirecting_server: Server) -> Server:
        """Return the server at ``host:port``. An empty host means the host of the node that answered."""
        host, _, port = address.rpartition(":")
        return self._server_at(host or self._addresses[redirecting_server][0], int(port))

    def moved(self, slot: int, server: Server) -> None:
        """Record that ``server`` now owns ``slot``."""
        self._moved_slots[slot] = server

    async def primaries(self) -> list[Server]:
        """Return the primaries of the slot map in slot order, then any others that MOVED replies have named since.

        Raises:
            Unreachable: no node returned the slot map.
        """
        if not self._owners:
            await self.refresh()
        return list(dict.fromkeys([*(owner.server for owner in self._owners), *self._moved_slots.values()]))

    async def refresh(self) -> None:
        """Ask the known nodes and the hosts in the URL for the slot map, one at a time, until one returns it.

        Raises:
            Unreachable: none of them answered.
        """
        async with self._lock:
            failure: Exception | None = None
            for address in dict.fromkeys([*self._servers, *self._endpoint.hosts]):
                try:
                    reply = await self._server_at(*address).ask(_CLUSTER_SLOTS)
                except (NotSent, ConnectionBroken) as error:
                    failure = error
                    continue
                if isinstance(reply, list) and reply:
                    self._update_slot_map(reply, address[0])
                    return
                if isinstance(reply, ServerError):
                    failure = Unreachable(
                        f"{address[0]}:{address[1]} answered {reply.code} {reply.message}. "
                        "Check that it is running in cluster mode. Nothing was sent."
                    )
            raise Unreachable(
                f"cannot get the slot map from any node of the cluster at {self._endpoint.display_url}: "
                f"{failure or 'no slots are assigned'}"
            ) from failure

    async def close(self) -> None:
        """Close the connections to all nodes."""
        await asyncio.gather(*(server.close() for server in self._servers.values()))

    def _owner(self, slot: int) -> Server | None:
        index = bisect_right(self._owners, slot, key=lambda owner: owner.first) - 1
        owner = self._owners[index] if index >= 0 else None
        return owner.server if owner and slot <= owner.last else None

    def _update_slot_map(self, ranges: list[Any], queried_host: str) -> None:
        owners = []
        for first, last, primary, *_replicas in ranges:
            # An empty host or "?" means the node that was asked.
            host = primary[0].decode() if primary[0] not in (None, b"", b"?") else queried_host
            owners.append(_SlotRange(first, last, self._server_at(host, primary[1])))
        self._owners = sorted(owners, key=lambda owner: owner.first)
        self._moved_slots.clear()

    def _server_at(self, host: str, port: int) -> Server:
        server = self._servers.get((host, port))
        if server is None:
            server = self._servers[host, port] = server_at_address(self._endpoint, host, port)
            self._addresses[server] = (host, port)
        return server


Topology: TypeAlias = Single | Cluster
"""Finds the server that owns a hash slot."""


async def discover(endpoint: Endpoint) -> Topology:
    """Find the servers that a URL refers to, and check their protocol version.

    Raises:
        Unreachable: nothing answered, or the server refused the connection.
        VersionMismatch: the server's queues use another protocol version.
    """
    if endpoint.tls:
        # Load the certificate files before connecting. Otherwise an unusable file would be reported as a failure to
        # reach one particular server.
        load_context(endpoint)
    topology: Topology
    if endpoint.kind is Kind.CLUSTER:
        topology = Cluster(endpoint)
    elif endpoint.kind is Kind.SENTINEL:
        topology = Single(SentinelServer(endpoint))
    else:
        topology = Single(standalone_server(endpoint))
    try:
        server = await topology.server(slot(VERSION_KEY))
        await server.give_back(await server.take())
        if topology.clustered:
            await _check_cluster_version(topology, endpoint)
    except BaseException:
        await topology.close()
        raise
    return topology


async def _check_cluster_version(topology: Topology, endpoint: Endpoint) -> None:
    """Check a cluster's version key, following redirections.

    Each new connection checks the key too, but skips the check if it is redirected. While the key's slot is being
    migrated, even the slot's owner may redirect, because the key may already have moved.
    """
    version_slot, timeout_s = slot(VERSION_KEY), endpoint.socket_timeout_s
    try:
        await check_version(
            lambda frames: Delivery(topology, version_slot, frames, None, timeout_s).run(),
            endpoint.display_url,
        )
    except Uncertain as error:
        raise Unreachable(f"cannot read {VERSION_KEY} at {endpoint.display_url}: {error.cause}") from error
