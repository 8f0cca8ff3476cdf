"""Warns about servers that evict keys when their memory is full."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import re
from typing import TYPE_CHECKING

from ..errors import EmqError
from .native import exchange
from .resp import pack, pairs

if TYPE_CHECKING:
    from .server import Server
    from .topology import Topology

TIMEOUT_S = 1.0
"""The maximum time by which an unresponsive primary can delay `emq.connect`."""

log: logging.Logger = logging.getLogger("emq.connection")

_warned_policies: set[tuple[str, str]] = set()


async def warn_if_eviction_enabled(topology: Topology) -> None:
    """Log a warning for each primary whose policy is not ``noeviction``, once per process."""
    await asyncio.gather(*map(_check_server, await topology.primaries()))


async def _check_server(server: Server) -> None:
    policy = None
    with contextlib.suppress(EmqError, TimeoutError):
        async with asyncio.timeout(TIMEOUT_S):
            policy = await _read_policy(server)
    if not policy or policy == "noeviction" or (server.address, policy) in _warned_policies:
        return
    _warned_policies.add((server.address, policy))
    # A volatile-* policy evicts only keys with an expiry: completed ids, results, rate limits and node ids, but not
    # jobs.
    risk = "forget completed ids, so resent jobs run twice" if policy.startswith("volatile-") else "lose jobs"
    log.warning(
        "the queue server at %s has maxmemory-policy %s: when full, it can %s. Set maxmemory-policy to noeviction",
        server.address,
        policy,
        risk,
        extra={"event_key": "emq.server.eviction_enabled"},
    )


async def _read_policy(server: Server) -> str | None:
    """Return the eviction policy, or ``None`` if the server does not reveal it to this client.

    INFO is tried first, because managed services often allow INFO but not CONFIG.
    """
    info = await exchange(server, pack(("INFO", "memory")))
    if isinstance(info, bytes) and (match := re.search(rb"\bmaxmemory_policy:([\w-]+)", info)):
        return match[1].decode()
    config = await exchange(server, pack(("CONFIG", "GET", "maxmemory-policy")))
    if isinstance(config, list | dict):
        return pairs(config).get("maxmemory-policy", b"").decode(errors="replace")
    return None
