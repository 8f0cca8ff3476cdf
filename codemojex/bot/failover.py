"""Failover between the bot that polls and one on standby."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Awaitable, Callable
from typing import Any

_LEFT_MS = 30_000
_SILENT_MS = 4_000  # after the last beat


class Handover:
    """How the bot that polls tells the one that stands by that it leaves, or is gone; keys on the queue server.

    Without that server whoever stands by goes by time.

    Args:
        command: `emq.Connector.command`.
        bot_id: names the keys; the token is in none.
    """

    def __init__(self, command: Callable[..., Awaitable[Any]], bot_id: int) -> None:
        self._command = command
        self._left, self._polls = (f"codemojex:{{telegram.{bot_id}}}:{word}" for word in ("left", "polls"))
        self._heard = False

    async def beat(self) -> None:
        """Say that this bot polls; said no more, it is gone."""
        await self._ask("SET", self._polls, "", "PX", _SILENT_MS)

    async def leave(self) -> None:
        """Say that this bot polls no more."""
        await self._ask("SET", self._left, "left", "PX", _LEFT_MS)

    async def has_left(self) -> bool:
        """Whether a bot has said so since this was last asked, by anybody."""
        return bool(await self._ask("SET", self._left, "", "PX", 1, "GET"))

    async def has_gone_silent(self) -> bool:
        """Whether a bot that polled when this was last asked does not say so any more."""
        before, self._heard = self._heard, await self._ask("EXISTS", self._polls) == 1
        return before and not self._heard

    async def _ask(self, *words: str | int) -> object:
        with contextlib.suppress(Exception):
            async with asyncio.timeout(1):
                return await self._command(*words)
        return None
