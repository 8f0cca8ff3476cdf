"""Failover between the bot that polls and one on standby."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Awaitable, Callable
from typing import Any

_LEFT_MS = 30_000
_SILENT_MS = 4_000  # after the last heartbeat


class Handover:
    """Signals from the polling bot to one on standby, through keys on the queue server.

    If that server is unavailable, the standby bot falls back on its timer.

    Args:
        command: `emq.Connector.command`.
        bot_id: names the keys, so that the token appears in none.
    """

    def __init__(self, command: Callable[..., Awaitable[Any]], bot_id: int) -> None:
        self._command = command
        self._left, self._polls = (f"codemojex:{{telegram.{bot_id}}}:{word}" for word in ("left", "polls"))
        self._heard = False

    async def beat(self) -> None:
        """Renew this bot's heartbeat."""
        await self._ask("SET", self._polls, "", "PX", _SILENT_MS)

    async def leave(self) -> None:
        """Signal that this bot has stopped polling."""
        await self._ask("SET", self._left, "left", "PX", _LEFT_MS)

    async def has_left(self) -> bool:
        """Return whether a bot has signalled that it stopped, and consume the signal."""
        return bool(await self._ask("SET", self._left, "", "PX", 1, "GET"))

    async def has_gone_silent(self) -> bool:
        """Return whether a heartbeat that was present at the previous call has expired."""
        before, self._heard = self._heard, await self._ask("EXISTS", self._polls) == 1
        return before and not self._heard

    async def _ask(self, *words: str | int) -> object:
        with contextlib.suppress(Exception):
            async with asyncio.timeout(1):
                return await self._command(*words)
        return None
