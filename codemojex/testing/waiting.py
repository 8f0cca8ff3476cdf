"""Poll for a condition that has no signal to wait on."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

_REST_S = 60.0
# Poll with backoff, because Telegram, the queue and the database share no signal.
_FIRST_LOOK_S, _LATER_LOOKS_S = 0.002, 0.015


async def until_none(busy: Callable[[], Awaitable[str | None]]) -> None:
    """Wait until ``busy`` returns None.

    Raises:
        AssertionError: it still returns a description after a minute.
    """
    said, pause_s = await busy(), _FIRST_LOOK_S
    try:
        async with asyncio.timeout(_REST_S):
            while said is not None:
                await asyncio.sleep(pause_s)
                said, pause_s = await busy(), min(pause_s * 1.5, _LATER_LOOKS_S)
    except TimeoutError:
        raise AssertionError(f"still busy after {_REST_S:g} s: {said}") from None
