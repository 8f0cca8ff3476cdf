"""Lets a test act before and after each script call of a connector."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

import pytest

import emq

Around = Callable[[str, Callable[[], Awaitable[Any]]], Awaitable[Any]]


def intercept_scripts(monkeypatch: pytest.MonkeyPatch, around: Around) -> None:
    """Pass each request that runs a script through ``around(name, send)``, one at a time."""
    lock, sender = asyncio.Lock(), None

    def wrap(method):
        async def intercepted(conn, script, *args, **options):
            nonlocal sender
            if sender is asyncio.current_task():  # one of these methods is calling another
                return await method(conn, script, *args, **options)
            async with lock:
                sender = asyncio.current_task()
                try:
                    return await around(script.name, lambda: method(conn, script, *args, **options))
                finally:
                    sender = None

        return intercepted

    async def scan_with(conn, script, keys, args):
        cursor = None
        while cursor != b"0":
            cursor, *_ = reply = await conn.run(script, keys, (cursor or b"0", *args))
            yield reply

    for name in ("run", "flush", "flush_frames"):
        monkeypatch.setattr(emq.Connector, name, wrap(getattr(emq.Connector, name)))
    monkeypatch.setattr(emq.Connector, "scan_with", scan_with)


async def read_info(conn: emq.Connector, *sections: str) -> dict[str, str]:
    text = bytes(await conn.command("INFO", *sections)).decode()
    return dict(line.split(":", 1) for line in text.splitlines() if ":" in line)


def count_of(info: dict[str, str], name: str) -> int:
    """Return the first number of a line such as ``cmdstat_lpos:calls=3,usec=9``, or 0 if there is no such line."""
    return int(info.get(name, "=0").partition(",")[0].rpartition("=")[2])
