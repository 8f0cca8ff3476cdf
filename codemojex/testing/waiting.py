"""Poll until the system under test is idle."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

_TIMEOUT_S = 60.0
# Polling is needed because no single notification covers Telegram, the queue and the database. The interval grows.
_INITIAL_POLL_INTERVAL_S, _MAX_POLL_INTERVAL_S = 0.002, 0.015


async def until_none(busy: Callable[[], Awaitable[str | None]]) -> None:
    """Wait until ``busy`` returns None.

    Raises:
        AssertionError: it still returns a description after a minute.
    """
    reason, pause_s = await busy(), _INITIAL_POLL_INTERVAL_S
    try:
        async with asyncio.timeout(_TIMEOUT_S):
            while reason is not None:
                await asyncio.sleep(pause_s)
                reason, pause_s = await busy(), min(pause_s * 1.5, _MAX_POLL_INTERVAL_S)
    except TimeoutError:
        raise AssertionError(f"still busy after {_TIMEOUT_S:g} s: {reason}") from None
