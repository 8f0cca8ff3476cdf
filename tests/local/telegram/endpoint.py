"""A scriptable webhook endpoint on loopback."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from typing import Any

import pytest
from aiohttp import web
from aiohttp.web_request import BaseRequest


class Endpoint:
    """A webhook that records the updates it receives, and can be made to fail or stall."""

    def __init__(self) -> None:
        self.url = ""
        self.accepted: list[dict[str, Any]] = []
        self.secrets: list[str | None] = []
        self.refusals: dict[str, list[int]] = {}
        """For each message text, the error statuses to return on its next delivery attempts."""
        self.gate: asyncio.Event | None = None
        self.in_flight = 0
        self.max_in_flight = 0
        self._arrived = asyncio.Condition()

    async def answer(self, request: BaseRequest) -> web.Response:
        update = await request.json()
        self.secrets.append(request.headers.get("X-Telegram-Bot-Api-Secret-Token"))
        text = update.get("message", {}).get("text", "")
        if self.refusals.get(text):
            return web.Response(status=self.refusals[text].pop(0))
        self.in_flight += 1
        self.max_in_flight = max(self.max_in_flight, self.in_flight)
        if self.gate is not None:
            await self.gate.wait()
        self.in_flight -= 1
        async with self._arrived:
            self.accepted.append(update)
            self._arrived.notify_all()
        return web.Response()

    async def wait_for_texts(self, count: int) -> list[str]:
        """Wait until ``count`` updates have been accepted, then return their texts."""
        async with self._arrived, asyncio.timeout(60):
            await self._arrived.wait_for(lambda: len(self.accepted) >= count)
        return [update.get("message", {}).get("text", "") for update in self.accepted]


@pytest.fixture
async def endpoint() -> AsyncIterator[Endpoint]:
    server = Endpoint()
    runner = web.ServerRunner(web.Server(server.answer), shutdown_timeout=0.1)
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0).start()
    server.url = f"http://127.0.0.1:{runner.addresses[0][1]}/hook"
    yield server
    await runner.cleanup()
