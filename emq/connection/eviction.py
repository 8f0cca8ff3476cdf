"""Finds out whether a server evicts keys when its memory is full, so that no task is sent where it may be deleted."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import math
import re
from typing import TYPE_CHECKING, NamedTuple

from ..errors import EmqError, NotSent
from ..support.background import call_on, cancel_and_wait, start_task
from ..support.clock import now
from .native import exchange
from .resp import pack, pairs

if TYPE_CHECKING:
    from .server import Server
    from .topology import Topology

TIMEOUT_S = 1.0
"""The maximum time by which an unresponsive primary can delay `emq.connect`."""

MAX_AGE_S = 60.0
REFUSAL_MAX_AGE_S = 5.0
"""A reading that is older than `MAX_AGE_S` is renewed in the background when it is next used. One that causes a refusal
is renewed after `REFUSAL_MAX_AGE_S`, so that a health check soon passes once the policy has been corrected.
"""

log: logging.Logger = logging.getLogger("emq.connection")

_warned_policies: set[tuple[str, str]] = set()


class _Policy(NamedTuple):
    """A server's ``maxmemory-policy``, which is empty if the server hides it, and whether its memory is limited."""

    name: str
    has_limit: bool = True

    @property
    def deletes_jobs(self) -> bool:
        # A volatile-* policy evicts only keys with an expiry: completed ids, results, rate limits and node ids.
        return self.has_limit and self.name.startswith("allkeys-")


class EvictionGuard:
    """Remembers the eviction policies of a connector's primaries, so that an enqueue need not ask for them.

    It refuses nothing until `read` has been called. In a cluster, any primary can cause a refusal, because a queue may
    migrate to it.
    """

    def __init__(self, topology: Topology) -> None:
        self._topology = topology
        self._loop = asyncio.get_running_loop()
        self._policies: dict[Server, _Policy | None] = {}
        self._refusal: str | None = None
        self._renew_at = math.inf
        self._reading: asyncio.Task[None] | None = None
        self._is_closed = False

    def refusal(self) -> str | None:
        """Return why no task may be sent, according to the last reading. Any thread may call this, and none waits."""
        if now() >= self._renew_at:
            self._renew_at = math.inf
            call_on(self._loop, self._start_reading)
        return self._refusal

    async def check(self) -> None:
        """Raise ``NotSent`` if a primary may delete jobs. Only a refusal costs a request, which confirms it."""
        if self.refusal() is not None:
            await self.read()
            if self._refusal is not None:
                raise NotSent(f"{self._refusal}. Nothing was sent.")

    async def read(self) -> None:
        """Read the policies, and warn once per process of each that evicts. Concurrent callers share the requests."""
        self._start_reading()
        if self._reading is not None:
            await asyncio.wait([self._reading])

    async def close(self) -> None:
        """End the reading that is in progress, and start no other."""
        self._is_closed = True
        if self._reading is not None:
            await cancel_and_wait(self._reading)

    def _start_reading(self) -> None:
        if not self._is_closed and (self._reading is None or self._reading.done()):
            self._reading = start_task(self._read())

    async def _read(self) -> None:
        with contextlib.suppress(EmqError):
            if self._refusal is not None and self._topology.clustered:
                # While nothing is sent, no redirection reveals that the evicting node has been replaced.
                await self._topology.refresh()
            servers = await self._topology.primaries()
            policies = await asyncio.gather(*map(self._read_primary, servers))
            self._policies = dict(zip(servers, policies, strict=True))
        known = {server: policy for server, policy in self._policies.items() if policy is not None}
        self._refusal = next((_explain(*each) for each in known.items() if each[1].deletes_jobs), None)
        # A server that hides its policy is not asked again, because it may log each command that it refuses.
        if any(policy is None or policy.name for policy in self._policies.values()):
            self._renew_at = now() + (MAX_AGE_S if self._refusal is None else REFUSAL_MAX_AGE_S)

    async def _read_primary(self, server: Server) -> _Policy | None:
        """Return a primary's policy. If the primary does not answer, return what it answered last, if anything."""
        try:
            async with asyncio.timeout(TIMEOUT_S):
                policy = await _read_policy(server)
        except (EmqError, TimeoutError):
            return self._policies.get(server)
        _warn(server, policy.name)
        return policy


def _explain(server: Server, policy: _Policy) -> str:
    return (
        f"the queue server at {server.address} has maxmemory-policy {policy.name}, so it deletes jobs when its memory "
        "is full. Set maxmemory-policy to noeviction, and move any cache that needs eviction to another server"
    )


def _warn(server: Server, policy: str) -> None:
    if not policy or policy == "noeviction" or (server.address, policy) in _warned_policies:
        return
    _warned_policies.add((server.address, policy))
    risk = "forget completed ids, so resent jobs run twice" if policy.startswith("volatile-") else "lose jobs"
    log.warning(
        "the queue server at %s has maxmemory-policy %s: when full, it can %s. Set maxmemory-policy to noeviction",
        server.address,
        policy,
        risk,
        extra={"event_key": "emq.server.eviction_enabled"},
    )


async def _read_policy(server: Server) -> _Policy:
    """Ask a server for its policy. INFO is tried first, because managed services often allow INFO but not CONFIG.

    A server that does not reveal its memory limit is taken to have one, as every hosted plan does.
    """
    info = await exchange(server, pack(("INFO", "memory")))
    if isinstance(info, bytes) and (match := re.search(rb"\bmaxmemory_policy:([\w-]+)", info)):
        return _Policy(match[1].decode(), has_limit=not re.search(rb"\bmaxmemory:0\b", info))
    config = await exchange(server, pack(("CONFIG", "GET", "maxmemory*")))
    settings = pairs(config) if isinstance(config, list | dict) else {}
    name = settings.get("maxmemory-policy", b"").decode(errors="replace")
    return _Policy(name, has_limit=settings.get("maxmemory") != b"0")
