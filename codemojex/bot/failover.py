"""Failover between the bot that polls and one on standby."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Awaitable, Callable
from typing import Any

_TIMEOUT_S = 1.0
_STOP_SIGNAL_TTL_MS = 30_000
_HEARTBEAT_TTL_MS = 4_000  # how long the heartbeat key lasts if it is not renewed


class Handover:
    """Lets the polling bot tell a standby bot that it is alive or has stopped, through keys on the queue server.

    If that server is unavailable, the standby bot tries to poll again when its standby period ends.

    Args:
        command: `emq.Connector.command`.
        bot_id: used in the key names instead of the token, which is secret.
    """

    def __init__(self, command: Callable[..., Awaitable[Any]], bot_id: int) -> None:
        self._command = command
        self._stop_key, self._heartbeat_key = (
            f"codemojex:{{telegram.{bot_id}}}:{suffix}" for suffix in ("left", "polls")
        )
        self._saw_heartbeat = False

    async def send_heartbeat(self) -> None:
        """Renew this bot's heartbeat."""
        await self._try_command("SET", self._heartbeat_key, "", "PX", _HEARTBEAT_TTL_MS)

    async def signal_stop(self) -> None:
        """Signal that this bot has stopped polling."""
        await self._try_command("SET", self._stop_key, "left", "PX", _STOP_SIGNAL_TTL_MS)

    async def consume_stop_signal(self) -> bool:
        """Return whether a bot has signalled that it stopped, and consume the signal."""
        return bool(await self._try_command("SET", self._stop_key, "", "PX", 1, "GET"))

    async def heartbeat_expired(self) -> bool:
        """Return whether a heartbeat that was present at the previous call has expired."""
        had_heartbeat = self._saw_heartbeat
        self._saw_heartbeat = await self._try_command("EXISTS", self._heartbeat_key) == 1
        return had_heartbeat and not self._saw_heartbeat

    async def _try_command(self, *args: str | int) -> object:
        with contextlib.suppress(Exception):
            async with asyncio.timeout(_TIMEOUT_S):
                return await self._command(*args)
        return None
