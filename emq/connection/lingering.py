"""Keeps a subscription open for a moment after its last use, because a program that waits once often waits again."""

from __future__ import annotations

import asyncio

from ..support.background import cancel_and_wait

LINGER_S = 2.0


class Lingering:
    """Holds a connector's unused listener. It holds only one, so that it costs at most one connection."""

    def __init__(self) -> None:
        self._held: tuple[asyncio.Task[None], asyncio.TimerHandle] | None = None

    def keep(self, listener: asyncio.Task[None]) -> None:
        """Cancel ``listener`` after `LINGER_S`, or when another takes its place, unless it is reclaimed first."""
        self._drop()
        self._held = listener, asyncio.get_running_loop().call_later(LINGER_S, self._drop)

    def reclaim(self, listener: asyncio.Task[None] | None) -> bool:
        """Take ``listener`` back into use. Return false if it has been cancelled."""
        if self._held is None or self._held[0] is not listener:
            return False
        self._held[1].cancel()
        self._held = None
        return True

    async def close(self) -> None:
        """Cancel the listener, and wait until it has ended."""
        if listener := self._drop():
            await cancel_and_wait(listener)

    def _drop(self) -> asyncio.Task[None] | None:
        if self._held is None:
            return None
        (listener, timer), self._held = self._held, None
        timer.cancel()
        listener.cancel()
        return listener
