"""Leases this process's node id from the queue server, so that no two processes mint the same id.

A process has one node id, and each open connector keeps it leased on its own server. If another process already holds
that node id, this process switches to a free one, and its other connectors lease the new id at their next renewal.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import random
import secrets
import socket
import threading
from collections.abc import Awaitable, Callable, Sequence
from typing import TypeAlias

from ..errors import EmqError, NoNode, ServerRefused, reason_of
from ..ids import NODES, process_minter, unix_ms
from ..keys import NODE_KEYS
from ..results import Refused
from ..scripts import Script, script
from ..support.background import cancel_and_wait, start_task
from .resp import Reply, Word

TTL_MS = 600_000
"""How long a lease lasts without renewal, and so how long a killed process's node id stays taken."""

RENEW_INTERVAL_S = 60.0

REUSE_AFTER_MS = 2_000
"""How long a released node id stays unused. This must exceed clock skew plus how far ids run ahead of the clock."""

RELEASE_TIMEOUT_S = 0.5
"""How long shutdown waits for the server to confirm the release."""

FIRST_REQUEST_CANDIDATES = 8
"""How many alternative node ids the first lease request offers, in case the current one is taken. At least one of them
is almost certainly free, unless hundreds of processes are running."""

RunScript: TypeAlias = Callable[[Script, Sequence[str], Sequence[Word]], Awaitable[Reply]]

log: logging.Logger = logging.getLogger("emq.nodes")


class _ProcessIdentity:
    """This process's identity on queue servers, shared by all its connectors.

    Attributes:
        leases: the number of connectors that keep its node id leased.
        warned: whether the warning about a missing lease has been logged.
    """

    def __init__(self) -> None:
        self.pid = os.getpid()
        self.name = f"{socket.gethostname()}:{self.pid}:{secrets.token_hex(8)}"
        self.leases = 0
        self.warned = False
        self._lock = threading.Lock()

    def count(self, delta: int) -> int:
        """Add ``delta`` to the number of connectors and return the total."""
        with self._lock:
            self.leases += delta
            return self.leases


_process = _ProcessIdentity()


def _this_process() -> _ProcessIdentity:
    global _process
    if _process.pid != os.getpid():  # this is a forked child
        _process = _ProcessIdentity()
    return _process


class NodeKeeper:
    """Keeps this process's node id leased on one connector's server.

    Args:
        run: runs a script on that server.
    """

    def __init__(self, run: RunScript) -> None:
        self._run = run
        self._process = _this_process()
        self._minter = process_minter()
        self._timer: asyncio.TimerHandle | None = None
        self._renewal: asyncio.Task[None] | None = None
        self._process.count(1)

    def __repr__(self) -> str:
        return f"<NodeKeeper of node {self._minter.node}>"

    async def keep(self) -> None:
        """Lease the process's node id, or another if it is taken, and renew it every minute. Never raises.

        Without a lease, ids use a random node id and a warning is logged once. A node id set with ``node=`` or
        EMQ_NODE is not leased.

        Source: lua/lease_node.lua
        """
        if self._minter.chosen:
            return
        try:
            await self._renew()
        except EmqError as error:
            if not self._minter.is_alone and not self._process.warned:
                self._process.warned = True
                log.warning(
                    "cannot lease a node id (%s); using a random one, which another process may share. "
                    "Set EMQ_NODE or emq.connect(node=) to choose one",
                    reason_of(error),
                    extra={"event_key": "emq.node.lease_failed"},
                )
            if isinstance(error, ServerRefused) and not Refused(error.code).transient:
                return  # retrying would fail the same way
        else:
            self._process.warned = False
        # A timer, unlike a sleeping task, needs no cleanup if the program exits without closing.
        self._timer = asyncio.get_running_loop().call_later(RENEW_INTERVAL_S, self._start_renewal)

    async def release(self) -> None:
        """Stop renewing. The process's last connector also releases the node id. Never raises.

        If the server is unreachable, the lease simply expires.

        Source: lua/lease_node.lua
        """
        if self._timer is not None:
            self._timer.cancel()
        if self._renewal is not None:
            await cancel_and_wait(self._renewal)
        if self._process.pid != os.getpid() or self._process.count(-1):
            return
        if self._minter.chosen or not self._minter.is_alone:
            return
        self._minter.share()
        number = self._minter.node
        with contextlib.suppress(EmqError, TimeoutError):
            async with asyncio.timeout(RELEASE_TIMEOUT_S):
                await self._lease([number], REUSE_AFTER_MS)
                if self._process.leases:  # a connector that has just opened may be using the node id
                    await self._lease([number], TTL_MS)

    def _start_renewal(self) -> None:
        self._renewal = start_task(self.keep())

    async def _renew(self) -> None:
        leased_at, shuffled_nodes = unix_ms(), random.sample(NODES, len(NODES))
        for numbers in (
            [self._minter.node, *shuffled_nodes[:FIRST_REQUEST_CANDIDATES]],
            shuffled_nodes[FIRST_REQUEST_CANDIDATES:],
        ):
            number = await self._lease(numbers, TTL_MS)
            if number is not None:
                self._minter.lease(number, leased_at + TTL_MS)
                return
        raise NoNode(f"all {len(NODES):,} node ids are leased by other processes")

    async def _lease(self, numbers: Sequence[int], ttl_ms: int) -> int | None:
        """Lease the first of ``numbers`` that is free or already ours, for ``ttl_ms``, and return it."""
        position = await self._run(script("lease_node"), NODE_KEYS, (self._process.name, ttl_ms, *numbers))
        return numbers[position - 1] if position else None
