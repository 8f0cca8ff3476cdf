"""Report readiness and event loop liveness to systemd, as specified in sd_notify(3).

Nothing is sent unless NOTIFY_SOCKET is set.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import socket
from collections.abc import AsyncIterator

_OFTEN = 3  # pings per watchdog timeout, after which systemd restarts a silent process


@contextlib.asynccontextmanager
async def watchdog_fed() -> AsyncIterator[None]:
    """Report readiness to systemd, and send watchdog pings while the block runs."""
    _say("READY=1")
    feeding = asyncio.create_task(_feed(int(os.environ.get("WATCHDOG_USEC") or 0) / 1e6), name="watchdog")
    try:
        yield
    finally:
        feeding.cancel()
        _say("STOPPING=1")


async def _feed(patience_s: float) -> None:
    while patience_s:
        _say("WATCHDOG=1")
        await asyncio.sleep(patience_s / _OFTEN)


def _say(state: str) -> None:
    address = os.environ.get("NOTIFY_SOCKET")
    if not address:
        return
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as line:
        line.setblocking(False)
        # A leading @ denotes an abstract socket, whose name starts with a null byte.
        line.sendto(state.encode(), f"\0{address[1:]}" if address.startswith("@") else address)
