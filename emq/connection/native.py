"""Chooses between a Lua script and its twin, the equivalent native command of emq's optional server module."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from typing import TYPE_CHECKING, Literal, TypeAlias

from ..errors import EmqError, NoNative, NotSent, Uncertain
from ..scripts import NATIVE_COMMANDS
from .resp import Reply, ServerError, checked, pack
from .wire import ConnectionBroken

if TYPE_CHECKING:
    from .server import Server
    from .topology import Topology

Wire: TypeAlias = Literal[4, 6, "auto"]
Executor: TypeAlias = Literal["native", "scripts"]

_PROBE_COMMAND = pack(("COMMAND", "INFO", *NATIVE_COMMANDS.values()))
_SCAN_COUNT = 1_000
_PROBE_TIMEOUT_S = 1.0
# A probe asks every primary whether it has the native commands. If a primary does not respond, the next probe is
# delayed by this long.
_PROBE_RETRY_DELAY_S = 5.0

_MISSING_MESSAGE = (
    "wire=6 requires native commands, and {address} does not have them: load the module there "
    "(see `emq native load`), or use wire=4 (scripts) or wire='auto'"
)

log: logging.Logger = logging.getLogger("emq.native")


class NativeSupport:
    """Tracks whether one connector can use native commands.

    With ``wire="auto"``, every primary is checked on first use. The check is repeated after a lost connection, because
    another server may have taken over the address.

    Args:
        topology: finds the primaries.
        wire: 4 for scripts, 6 for native commands, "auto" for native commands where every primary has them.

    Attributes:
        wire: the requested mode.
        last: whether the latest lease extension used native commands or scripts.
    """

    def __init__(self, topology: Topology, wire: Wire) -> None:
        self._topology = topology
        self._is_native = wire == 6
        self._probed_primaries: list[tuple[Server, int]] = []
        self._next_probe_at = -math.inf
        self._lock = asyncio.Lock()
        self.wire: Wire = wire
        self.last: Executor = "native" if wire == 6 else "scripts"

    async def check_required(self) -> None:
        """With ``wire=6``, make sure that every primary has the native commands.

        Raises:
            NoNative: a primary lacks them.
            NotSent, Uncertain: a primary did not respond.
        """
        if self.wire != 6:
            return
        for address, reply in await on_each_primary(self._topology, _PROBE_COMMAND):
            if not has_native_commands(reply):
                raise NoNative(_MISSING_MESSAGE.format(address=address))

    async def native(self) -> bool:
        """Return whether to use native commands now, checking the primaries if that is not known."""
        if self.wire != "auto":
            return self._is_native
        async with self._lock:
            if time.monotonic() >= self._next_probe_at:
                try:
                    async with asyncio.timeout(_PROBE_TIMEOUT_S):
                        await self._probe()
                except (EmqError, OSError):
                    # A primary could not be checked. Use scripts instead of failing, because the command may be bound
                    # for another primary that is working.
                    self._is_native, self._probed_primaries = False, []
                    self._next_probe_at = time.monotonic() + _PROBE_RETRY_DELAY_S
            return self._is_native

    def fall_back_to_scripts(self) -> None:
        """Fall back to scripts, until the next reconnect, because a primary lacks a native command.

        Raises:
            NoNative: ``wire=6`` does not allow a fallback.
        """
        if self.wire == 6:
            raise NoNative(_MISSING_MESSAGE.format(address="a primary"))
        if self._is_native:
            log.warning(
                "native commands are unavailable on a server; using Lua scripts",
                extra={"event_key": "emq.native.unavailable"},
            )
        self._is_native, self.last = False, "scripts"

    async def _probe(self) -> None:
        primaries = await self._topology.primaries()
        if [(server, server.lost) for server in primaries] == self._probed_primaries:
            return
        replies = await on_each_primary(self._topology, _PROBE_COMMAND)
        self._is_native = all(has_native_commands(reply) for _, reply in replies)
        # `lost` counts a server's dead connections, and the probe itself may have found one. Read the count after the
        # replies, or the next call would see a change and probe again.
        self._probed_primaries = [(server, server.lost) for server in primaries]


async def resend_missing_calls(
    replies: list[Reply], indexes: Sequence[int], send: Callable[[], Awaitable[list[Reply]]]
) -> None:
    """Resend those calls in a batch that failed because the native command was missing.

    ``indexes`` are the positions of those calls, and ``send`` resends them. Their new replies replace the entries of
    ``replies`` at those positions.

    Raises:
        NotSent: no call in the batch ran.
        Uncertain: ``.replies`` has the known replies of the whole batch.
    """
    try:
        new_replies = await send()
    except (NotSent, Uncertain) as error:
        if isinstance(error, NotSent) and len(indexes) == len(replies):
            raise
        new_replies = error.replies if isinstance(error, Uncertain) else [None] * len(indexes)
        for index, reply in zip(indexes, new_replies, strict=True):
            replies[index] = reply
        cause = error.cause if isinstance(error, Uncertain) else str(error)
        raise Uncertain(cause, replies=replies) from error
    for index, reply in zip(indexes, new_replies, strict=True):
        replies[index] = reply


def has_native_commands(reply: Reply) -> bool:
    """Return whether a COMMAND INFO reply lists all native commands."""
    return isinstance(reply, list) and len(reply) == len(NATIVE_COMMANDS) and all(reply)


def is_missing(native_command: str, reply: Reply) -> bool:
    """Return whether a reply means that ``native_command`` is missing or not permitted, so that nothing ran.

    A module that is older than this client replies EMQARG to arguments that it does not know. That counts as missing
    too, so the call is repeated with the script, which decides whether the arguments are valid.
    """
    if not isinstance(reply, ServerError):
        return False
    message = reply.message.lower()
    if reply.code == "NOPERM":
        return f"'{native_command.lower()}' command" in message
    return reply.code == "EMQARG" or (reply.code == "ERR" and message.startswith("unknown command"))


async def on_each_primary(topology: Topology, frame: bytes) -> list[tuple[str, Reply]]:
    """Send one encoded command to all primaries concurrently, and return (address, reply) pairs.

    Raises:
        NotSent: a primary could not be reached.
        Uncertain: a connection failed before its reply came.
    """
    servers = await topology.primaries()
    replies = await asyncio.gather(*(exchange(server, frame) for server in servers))
    return [(server.address, reply) for server, reply in zip(servers, replies, strict=True)]


async def scan(topology: Topology, pattern: str) -> AsyncIterator[list[bytes]]:
    """Yield the keys that match ``pattern`` on every primary, scanning about 1,000 at a time. Keys may repeat.

    Raises:
        ServerRefused, NotSent, Uncertain: the server returned an error, or the connection failed.
    """
    for server in await topology.primaries():
        cursor = b"0"
        while True:
            scan_command = pack(("SCAN", cursor, "MATCH", pattern, "COUNT", _SCAN_COUNT))
            try:
                reply = await exchange(server, scan_command)
            except Uncertain:
                # SCAN changes nothing, so it is repeated once after a lost reply, like any other read.
                reply = await exchange(server, scan_command)
            cursor, keys = checked(reply)
            yield keys
            if cursor == b"0":
                break


async def exchange(server: Server, frame: bytes) -> Reply:
    """Send one packed command to one server and return its reply, without following redirections."""
    try:
        return await server.ask(frame)
    except ConnectionBroken as error:
        await server.retire_connections()
        raise Uncertain(f"{server.address} did not reply: {error}") from error
