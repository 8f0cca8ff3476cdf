"""Lets a program lease a node id explicitly.

`emq.connect` already leases one for the process, so this is needed only for a separately created `Minter`.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import math
import random
import secrets
from collections.abc import Sequence
from typing import TYPE_CHECKING

from ..durations import Duration, as_seconds
from ..errors import Closed, EmqError, MalformedArgument, NoNode
from ..ids import NODES, Minter, process_minter
from ..keys import NODE_KEYS
from ..scripts import script
from ..support.background import start_task
from ..support.clock import now

if TYPE_CHECKING:
    from ..connection.connector import Connector

_RENEW_INTERVAL_S = 60.0
_RELEASE_TIMEOUT_S = 1.0
_REUSE_AFTER_S = 2.0  # longer than the expected clock skew between machines

log: logging.Logger = logging.getLogger("emq.nodes")


async def lease_node(conn: Connector, ttl_s: Duration = 3600, *, minter: Minter | None = None) -> NodeLease:
    """Lease a node id for ``minter`` and keep renewing it. Without a minter, return the process's own lease.

    Args:
        conn: an open connector, used until the lease is released.
        ttl_s: if the lease is not renewed for this many seconds, ``minter`` raises ``NodeLapsed``.
        minter: the minter that gets the node id.

    Raises:
        NoNode: all node ids are taken.
    """
    if as_seconds(ttl_s) <= 0:
        raise MalformedArgument(f"ttl_s must be above 0, not {ttl_s}")
    lease = NodeLease(conn, ttl_s, minter or process_minter())
    await lease.take()
    lease.keep()
    return lease


class NodeLease:
    """A leased node id, returned by :func:`lease_node`. Call :meth:`release` when done, or use it in ``async with``."""

    def __init__(self, conn: Connector, ttl_s: Duration, minter: Minter) -> None:
        self._conn = conn
        self._ttl_s = as_seconds(ttl_s)
        self._minter = minter
        self._managed_by_connector = minter is process_minter()
        self._owner = secrets.token_hex(16)
        self._renewal_task: asyncio.Task[None] | None = None

    def __repr__(self) -> str:
        return f"<NodeLease of node {self.number}>"

    async def __aenter__(self) -> NodeLease:
        return self

    async def __aexit__(self, kind: object, error: object, trace: object) -> None:
        await self.release()

    @property
    def number(self) -> int:
        """The leased node id. If another process takes this id, a different one is leased."""
        return self._minter.node

    async def take(self) -> None:
        """Lease the minter's node id, or a different one if another process holds it.

        Raises ``NoNode`` if all node ids are in use.
        """
        if self._managed_by_connector:
            return
        until = now() + self._ttl_s
        number = await self._lease([self.number, *random.sample(NODES, len(NODES))], self._ttl_s)
        if number is None:
            self._minter.set_node(self.number, until=now())
            raise NoNode(f"all {len(NODES)} node ids are leased by other processes")
        self._minter.set_node(number, until)

    def keep(self) -> None:
        """Renew the lease in the background until it is released."""
        if not self._managed_by_connector and self._renewal_task is None:
            self._renewal_task = start_task(self._renew(), name="emq-node")

    async def release(self) -> None:
        """Release the node id.

        This method is idempotent. If the server is unavailable, the lease expires on its own.
        """
        task, self._renewal_task = self._renewal_task, None
        if task is None:
            return
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)
        self._minter.set_node(self.number, until=now())
        with contextlib.suppress(EmqError, TimeoutError):
            async with asyncio.timeout(_RELEASE_TIMEOUT_S):
                await self._lease([self.number], _REUSE_AFTER_S)

    async def _renew(self) -> None:
        while True:
            await asyncio.sleep(min(_RENEW_INTERVAL_S, self._ttl_s / 3))
            try:
                await self.take()
            except Closed:
                return
            except EmqError as error:
                log.warning(
                    "cannot renew the lease of node id %d: %s",
                    self.number,
                    error,
                    extra={"event_key": "emq.node.renewal_failed"},
                )

    async def _lease(self, numbers: Sequence[int], ttl_s: float) -> int | None:
        arguments: list[str | int] = [self._owner, math.ceil(ttl_s * 1000), *numbers]
        position = await self._conn.run(script("lease_node"), NODE_KEYS, arguments)
        return numbers[position - 1] if position else None
