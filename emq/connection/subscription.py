"""A pub/sub subscription that buffers a bounded number of messages, and reports when its connection has broken.

If the buffer is full, the oldest message is dropped without notice.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections import deque
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any

import hiredis

from ..errors import NotSent, Uncertain, Unreachable
from ..keys import slot
from .delivery import Delivery
from .resp import INCOMPLETE, ServerError, pack, reader, refusal
from .wire import Wire

if TYPE_CHECKING:
    from .server import Server
    from .topology import Topology

MAX_BUFFERED_MESSAGES = 10_000
PING_INTERVAL_S = 10.0
OWNER_CHECK_INTERVAL_S = 1.0


class Subscription(asyncio.Protocol):
    """One subscription on a dedicated connection.

    It pings the server periodically to detect a connection that has died silently.

    Args:
        server: the pool that the connection belongs to.
        wire: an open, idle connection.
        ping_interval_s: seconds between pings. After two intervals without data, the connection counts as broken.
        slot_has_moved: on a cluster, returns whether the channel's slot has moved from ``server`` to another node. A
            move ends the subscription. Workers publish only while the node that owns the slot has a subscriber, so a
            subscriber on the old node would miss their events.
    """

    def __init__(
        self,
        server: Server,
        wire: Wire,
        *,
        ping_interval_s: float = PING_INTERVAL_S,
        slot_has_moved: Callable[[], Awaitable[bool]] | None = None,
    ) -> None:
        self._slot_has_moved = slot_has_moved
        self._next_owner_check_at = self._now() + OWNER_CHECK_INTERVAL_S
        self._server = server
        self._wire = wire
        self._reader = reader()
        self._messages: deque[bytes] = deque(maxlen=MAX_BUFFERED_MESSAGES)
        self._wakeup = asyncio.Event()
        self._subscribed: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._is_broken = False
        self._ping_interval_s = ping_interval_s
        self._received_at = self._now()
        self._timer: asyncio.TimerHandle | None = None
        self._transport = wire.hand_over(self)

    async def subscribe(self, channel: str, timeout_s: float) -> None:
        """Subscribe and wait for the server's confirmation.

        Raises:
            Unreachable: the connection broke, or the server did not confirm in time.
            ServerRefused: the server rejected the subscription.
        """
        self._transport.write(pack(("SUBSCRIBE", channel)))
        try:
            async with asyncio.timeout(timeout_s):
                await self._subscribed
        except TimeoutError as error:
            raise Unreachable(f"the subscription was not confirmed within {timeout_s:g} s") from error
        self._timer = asyncio.get_running_loop().call_later(self._ping_interval_s, self._ping)

    async def next(self) -> bytes | None:
        """Return the next message, or ``None`` if the connection is broken."""
        while not self._messages:
            if self._is_broken:
                return None
            self._wakeup.clear()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout_at(self._next_owner_check_at if self._slot_has_moved else None):
                    await self._wakeup.wait()
            if self._slot_has_moved and self._now() >= self._next_owner_check_at:
                self._next_owner_check_at = self._now() + OWNER_CHECK_INTERVAL_S
                if await self._slot_has_moved():
                    self._mark_broken("the slot moved to another node")
        return self._messages.popleft()

    async def aclose(self) -> None:
        """Close the subscription."""
        self._mark_broken("closed")
        await self._server.give_back(self._wire)

    def data_received(self, data: bytes) -> None:
        """Collect messages; called by the transport."""
        self._received_at = self._now()
        try:
            self._reader.feed(data)
            while (reply := self._reader.gets()) is not INCOMPLETE:
                self._handle_reply(reply)
        except hiredis.ProtocolError as error:
            self._mark_broken(f"the server sent something that is not RESP ({error})")

    def eof_received(self) -> None:
        """Called by the transport when the server closes its side."""
        self._mark_broken("the server closed the connection")

    def connection_lost(self, exc: Exception | None) -> None:
        """Called by the transport when the connection is lost."""
        self._wire.connection_lost(exc)
        self._mark_broken(f"the connection was lost ({exc or 'closed'})")

    def _handle_reply(self, reply: Any) -> None:
        if isinstance(reply, ServerError):
            if not self._subscribed.done():
                self._subscribed.set_exception(refusal(reply))
            return
        if not isinstance(reply, list):
            # This is the reply to a ping, which under RESP3 is not a list.
            return
        kind = reply[0]
        if kind == b"message":
            self._messages.append(bytes(reply[2]))
            self._wakeup.set()
        elif kind == b"subscribe" and not self._subscribed.done():
            self._subscribed.set_result(None)

    def _ping(self) -> None:
        if self._now() - self._received_at > 2 * self._ping_interval_s:
            self._mark_broken(f"no reply to pings within {2 * self._ping_interval_s:g} s")
            return
        self._transport.write(pack(("PING",)))
        self._timer = asyncio.get_running_loop().call_later(self._ping_interval_s, self._ping)

    def _mark_broken(self, reason: str) -> None:
        if self._timer is not None:
            self._timer.cancel()
        if not self._subscribed.done():
            self._subscribed.set_exception(Unreachable(f"the subscription failed: {reason}"))
        self._is_broken = True
        self._wakeup.set()
        self._wire.abort()

    @staticmethod
    def _now() -> float:
        return asyncio.get_running_loop().time()


async def subscribe(topology: Topology, channel: str, timeout_s: float) -> Subscription:
    """Subscribe to ``channel`` on the server that holds its slot.

    Raises:
        Unreachable: the connection failed before the subscription was confirmed.
        ServerRefused: the server refused it.
    """
    server = await topology.server(slot(channel))
    try:
        wire = await server.take()
    except Unreachable:
        if not topology.clustered:
            raise
        # The cluster may have promoted another node in place of the unreachable one.
        await topology.refresh()
        server = await topology.server(slot(channel))
        wire = await server.take()

    async def slot_has_moved() -> bool:
        try:
            # This command is sent only to provoke a MOVED reply if the slot has moved, which updates the topology.
            await Delivery(topology, slot(channel), [pack(("EXISTS", channel))], None, timeout_s).run()
            return await topology.server(slot(channel)) is not server
        except (NotSent, Uncertain):
            return False

    subscription = Subscription(server, wire, slot_has_moved=slot_has_moved if topology.clustered else None)
    try:
        await subscription.subscribe(channel, timeout_s)
    except BaseException:
        await subscription.aclose()
        raise
    return subscription
