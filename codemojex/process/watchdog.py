"""Report readiness and event loop liveness to systemd, as specified in sd_notify(3).

Nothing is sent unless NOTIFY_SOCKET is set.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import socket
from collections.abc import AsyncIterator

_PINGS_PER_TIMEOUT = 3  # systemd restarts a process that sends no ping for a whole watchdog timeout


@contextlib.asynccontextmanager
async def systemd_watchdog() -> AsyncIterator[None]:
    """Report readiness to systemd, and send watchdog pings while the block runs."""
    _notify("READY=1")
    ping_task = asyncio.create_task(
        _send_pings(int(os.environ.get("WATCHDOG_USEC") or 0) / 1e6), name="watchdog"
    )
    try:
        yield
    finally:
        ping_task.cancel()
        _notify("STOPPING=1")


async def _send_pings(timeout_s: float) -> None:
    while timeout_s:
        _notify("WATCHDOG=1")
        await asyncio.sleep(timeout_s / _PINGS_PER_TIMEOUT)


def _notify(state: str) -> None:
    address = os.environ.get("NOTIFY_SOCKET")
    if not address:
        return
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sock:
        sock.setblocking(False)
        # A leading @ denotes an abstract socket, whose name starts with a null byte.
        sock.sendto(state.encode(), f"\0{address[1:]}" if address.startswith("@") else address)
