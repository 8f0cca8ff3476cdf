"""A process reports readiness and liveness to systemd."""

from __future__ import annotations

import asyncio
import socket
from unittest.mock import MagicMock

from codemojex.process import watchdog


async def test_watchdog_sends_ready_and_then_periodic_pings(short_folder, monkeypatch):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(str(short_folder / "notify"))
        systemd.setblocking(False)
        monkeypatch.setenv("NOTIFY_SOCKET", str(short_folder / "notify"))
        monkeypatch.setenv("WATCHDOG_USEC", "30000")

        async with watchdog.systemd_watchdog():
            received = [await asyncio.get_running_loop().sock_recv(systemd, 99) for _ in range(4)]

        assert received == [b"READY=1", *[b"WATCHDOG=1"] * 3]


async def test_no_socket_is_opened_if_notify_socket_is_unset(monkeypatch):
    monkeypatch.delenv("NOTIFY_SOCKET", raising=False)
    monkeypatch.setenv("WATCHDOG_USEC", "30000")
    sockets = MagicMock()
    monkeypatch.setattr(watchdog, "socket", sockets)

    async with watchdog.systemd_watchdog():
        await asyncio.sleep(0)

    assert sockets.mock_calls == []
