"""The node id of this process, leased in the queue server, so that no two processes mint the same id.

A process has one number, whatever it is connected to, and each open connector keeps that leased on its server. Where
somebody else has it, the process moves to another, which its other connectors lease with their next renewal.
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

from .compat.nodes import NodeLease, lease_node
from .connection.resp import Reply, Word
from .errors import EmqError, NoNode, ServerRefused, reason_of
from .ids import NODES, process_minter, unix_ms
from .keys import NODE_KEYS
from .results import Refused
from .scripts import Script, script

__all__ = ["NoNode", "NodeKeeper", "NodeLease", "lease_node"]

TTL_MS = 600_000
"""How long a number stays leased without a renewal: so long that of a process that was killed is not free."""

RENEW_EVERY_S = 60.0

REST_MS = 2_000
"""How long a number that was given back stays unused: longer than clocks differ and mints run ahead of theirs."""

FAREWELL_S = 0.5
"""How long the server may take to hear of that, before whoever stops goes without."""

FEW = 8
"""Numbers asked for at first beside the process's own: one of them is free unless hundreds of processes run."""

Run: TypeAlias = Callable[[Script, Sequence[str], Sequence[Word]], Awaitable[Reply]]

log: logging.Logger = logging.getLogger("emq.nodes")


class _Process:
    """This process as queue servers know it, over all its connectors.

    Attributes:
        leases: how many of them keep its number.
        told: whether the log knows that it has none.
    """

    def __init__(self) -> None:
        self.pid = os.getpid()
        self.name = f"{socket.gethostname()}:{self.pid}:{secrets.token_hex(8)}"
        self.leases = 0
        self.told = False
        self._lock = threading.Lock()

    def count(self, more: int) -> int:
        """So many more connectors keep the number; returns how many do."""
        with self._lock:
            self.leases += more
            return self.leases


_process = _Process()


def _this_process() -> _Process:
    global _process
    if _process.pid != os.getpid():  # it was forked since
        _process = _Process()
    return _process


class NodeKeeper:
    """Keeps this process's number leased on the server of one connector.

    Args:
        run: runs a script there.
    """

    def __init__(self, run: Run) -> None:
        self._run = run
        self._process = _this_process()
        self._minter = process_minter()
        self._timer: asyncio.TimerHandle | None = None
        self._renewal: asyncio.Task[None] | None = None
        self._process.count(1)

    def __repr__(self) -> str:
        return f"<NodeKeeper of node {self._minter.node}>"

    async def keep(self) -> None:
        """Lease the process's number now and each minute, or any other where somebody has that one; never fails.

        Without a lease ids are minted all the same, on a number that others may have as well, and the log says so
        once. A number that was chosen, by ``node=`` or EMQ_NODE, is not leased.

        Source: lua/lease_node.lua
        """
        if self._minter.chosen:
            return
        try:
            await self._renew()
        except EmqError as error:
            if not self._minter.is_alone and not self._process.told:
                self._process.told = True
                log.warning(
                    "no node id could be leased (%s): ids are minted on a number drawn at random, which another "
                    "process may have, too. EMQ_NODE or emq.connect(node=) sets one of your own",
                    reason_of(error),
                )
            if isinstance(error, ServerRefused) and not Refused(error.code).transient:
                return  # and will refuse it in a minute
        else:
            self._process.told = False
        # A timer and no task that sleeps: nobody has to end it where a program leaves without closing.
        self._timer = asyncio.get_running_loop().call_later(RENEW_EVERY_S, self._keep_on)

    async def release(self) -> None:
        """Keep it no longer; the last connector of the process gives the number back. Never fails.

        Where the server cannot be told, the number stays leased until its time is over.

        Source: lua/lease_node.lua
        """
        if self._timer is not None:
            self._timer.cancel()
        if self._renewal is not None:
            self._renewal.cancel()
            await asyncio.gather(self._renewal, return_exceptions=True)
        if self._process.pid != os.getpid() or self._process.count(-1):
            return
        if self._minter.chosen or not self._minter.is_alone:
            return
        self._minter.share()
        number = self._minter.node
        with contextlib.suppress(EmqError, TimeoutError):
            async with asyncio.timeout(FAREWELL_S):
                await self._lease([number], REST_MS)
                if self._process.leases:  # somebody has connected meanwhile, and may mint with it
                    await self._lease([number], TTL_MS)

    def _keep_on(self) -> None:
        self._renewal = asyncio.ensure_future(self.keep())

    async def _renew(self) -> None:
        leased_at, others = unix_ms(), random.sample(NODES, len(NODES))
        for numbers in ([self._minter.node, *others[:FEW]], others[FEW:]):
            number = await self._lease(numbers, TTL_MS)
            if number is not None:
                self._minter.lease(number, leased_at + TTL_MS)
                return
        raise EmqError(f"all {len(NODES):,} are leased by other processes")

    async def _lease(self, numbers: Sequence[int], ttl_ms: int) -> int | None:
        """The first of ``numbers`` that is free, or this process's already, for so many ms from now."""
        place = await self._run(script("lease_node"), NODE_KEYS, (self._process.name, ttl_ms, *numbers))
        return numbers[place - 1] if place else None
