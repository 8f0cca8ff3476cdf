"""`Link`: what a transport holds open on its server, and what it knows about that server."""

from __future__ import annotations

import asyncio
import functools
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from ..keys import slot
from ..scripts import Script
from .delivery import Delivery
from .eviction import EvictionGuard
from .lingering import Lingering
from .nodes import NodeKeeper
from .pool import Pool
from .resp import Reply, Word, checked, pack, pack_script
from .urls import Endpoint

if TYPE_CHECKING:
    from .server import Server
    from .stream import Stream
    from .topology import Topology


class Link:
    """The connections and the background work of one `Transport`, which sends its requests through them.

    Attributes:
        loop: the event loop that the connections belong to.
        database: the number of the server's database.
        topology: finds the server for each slot.
        pool: limits the number of connections in use.
        eviction: knows whether the server may delete jobs.
        lingering: the subscriptions that stay open for a while after their last use.
    """

    def __init__(self, endpoint: Endpoint, topology: Topology) -> None:
        self.loop: asyncio.AbstractEventLoop = asyncio.get_running_loop()
        self.database: int = endpoint.options.get("db", 0)
        self.topology = topology
        self.pool: Pool = Pool(endpoint.max_connections)
        self.eviction: EvictionGuard = EvictionGuard(topology)
        self.lingering: Lingering = Lingering()
        self._timeout_s = endpoint.socket_timeout_s
        self._node: NodeKeeper | None = None

    async def keep_node_leased(self) -> None:
        """Keep this process's node id leased until :meth:`close`."""
        if self._node is None:
            self._node = NodeKeeper(self._run_unlimited)
            await self._node.keep()

    async def require_no_eviction(self) -> None:
        """Raise ``NotSent`` if the server may delete jobs; see `EvictionGuard.check`."""
        await self.eviction.check()

    async def lend_stream(self, key: str) -> tuple[Server, Stream, Callable[[], None]] | None:
        """Lend an idle connection to the server of ``key``, for use without the event loop.

        Return the server, the connection and a function that ends the loan, or ``None`` if no connection can be
        spared. The connection counts against the connection limit until that function is called.
        """
        server = await self.topology.server(slot(key))
        if not await self.pool.reserve():
            return None
        if (stream := await server.detach_idle()) is None:
            self.pool.release()
            return None
        return server, stream, self.pool.release

    async def close(self) -> None:
        """Release the node id, and close all connections."""
        self.pool.close()
        node, self._node = self._node, None
        try:
            await self.lingering.close()
            await self.eviction.close()
            if node is not None:
                await node.release()
        finally:
            await self.topology.close()

    async def _run_unlimited(self, script: Script, keys: Sequence[str], args: Sequence[Word]) -> Reply:
        """Run a script regardless of the connection limit, even while the link is closing."""
        frames = [pack_script(script.sha, keys, args)]
        delivery = Delivery(self.topology, slot(keys[0]), frames, load_command(script), self._timeout_s)
        (reply,) = await delivery.run()
        return checked(reply)


@functools.cache
def load_command(script: Script) -> bytes:
    """Return the encoded SCRIPT LOAD command for ``script``. It is cached because any call may need it."""
    return pack(("SCRIPT", "LOAD", script.text))
