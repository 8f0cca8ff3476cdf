"""A reverse proxy in front of the Mini App that fails or buffers requests.

Playwright's own request interception cannot replace it, because that turns off the browser's cache.
"""

from __future__ import annotations

import asyncio
import contextlib
import re
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import dataclass, replace

import aiohttp
import pytest
from aiohttp import web
from playwright.async_api import Browser

from codemojex.local.telegram import Launch
from codemojex.testing.game import Game
from tests.miniapp.page.app import App
from tests.miniapp.page.devices import Device
from tests.miniapp.page.native import NativePhone

Fault = Callable[[web.BaseRequest], Awaitable[web.StreamResponse | None]]
"""Answers a request in place of the server, or returns None to pass it on."""

_HOP_HEADERS = {"connection", "content-length", "host", "transfer-encoding"}


def status(code: int) -> Fault:
    """Answer with the proxy's own error page."""

    async def answer(_: web.BaseRequest) -> web.Response:
        return web.Response(status=code, text="<h1>Error</h1>", content_type="text/html")

    return answer


def refusal(code: int, reason: str, message: str = "") -> Fault:
    """Answer with an error of the API."""

    async def answer(_: web.BaseRequest) -> web.Response:
        return web.json_response({"error": {"reason": reason, "message": message}}, status=code)

    return answer


async def cut(request: web.BaseRequest) -> web.StreamResponse:
    """Close the connection in the middle of the response. A browser retries by itself if no byte has arrived."""
    response = web.StreamResponse(headers={"Content-Length": "100"})
    with contextlib.suppress(ConnectionError):  # the page may have gone already
        await response.prepare(request)
        await response.write(b" ")
        request.transport.close()
    return response


async def hang(_: web.BaseRequest) -> None:
    await asyncio.Event().wait()


@dataclass
class Rule:
    """A fault for the next ``times`` requests whose path and query match ``pattern``."""

    pattern: str
    fault: Fault
    times: float
    hits: int = 0


class Gateway:
    """Passes requests on to the server, except those that a rule answers.

    Attributes:
        requests: the path and query of every request so far.
        buffers: a response is passed on only once it is complete.
    """

    def __init__(self, http: aiohttp.ClientSession, upstream: str) -> None:
        self.url = ""
        self.requests: list[str] = []
        self.rules: list[Rule] = []
        self.buffers = False
        self._http, self._upstream = http, upstream
        self._connections: set[asyncio.Transport] = set()

    def fail(self, pattern: str, fault: Fault, times: float = float("inf")) -> Rule:
        self.rules.append(Rule(pattern, fault, times))
        return self.rules[-1]

    def restart(self) -> None:
        """Drop every rule and connection."""
        self.rules.clear()
        while self._connections:
            self._connections.pop().close()

    async def handle(self, request: web.BaseRequest) -> web.StreamResponse:
        self.requests.append(request.path_qs)
        self._connections.add(request.transport)
        for rule in self.rules:
            if rule.hits < rule.times and re.search(rule.pattern, request.path_qs):
                rule.hits += 1
                if (response := await rule.fault(request)) is not None:
                    return response
        url, body = self._upstream + request.path_qs, await request.read()
        async with self._http.request(
            request.method, url, data=body or None, headers=_end_to_end(request.headers)
        ) as reply:
            if self.buffers or reply.content_length is not None:
                return web.Response(
                    status=reply.status, headers=_end_to_end(reply.headers), body=await reply.read()
                )
            response = web.StreamResponse(status=reply.status, headers=_end_to_end(reply.headers))
            with contextlib.suppress(ConnectionError):
                await response.prepare(request)
                async for chunk in reply.content.iter_any():
                    await response.write(chunk)
            return response


def _end_to_end(headers) -> dict[str, str]:
    return {name: value for name, value in headers.items() if name.lower() not in _HOP_HEADERS}


class Visitor:
    """A player with a native client, whose requests go through the gateway."""

    def __init__(self, game: Game, gateway: Gateway, phone: NativePhone) -> None:
        self.phone, self.page = phone, phone.page
        self._game, self._gateway = game, gateway

    async def launch(self, name: str = "Ada", payload: str = "") -> Launch:
        person = (await self._game.person(name)).person
        launch = self._game.telegram.mini_apps.from_link(
            person, f"https://t.me/codemojex_bot?startapp={payload}"
        )
        return replace(launch, url=self._gateway.url)

    async def opens(
        self, screen: str | None = "board", *, name: str = "Ada", payload: str = "", cold: bool = False
    ) -> App:
        """Launch the app, with an empty cache if ``cold``. This resets the gateway's list of requests."""
        await self.page.goto("about:blank")
        if cold:
            devtools = await self.page.context.new_cdp_session(self.page)
            await devtools.send("Network.clearBrowserCache")
        self._gateway.requests.clear()
        return await self.phone.loads(await self.launch(name, payload), screen)


@pytest.fixture
async def gateway(game: Game) -> AsyncIterator[Gateway]:
    host, port = game.app.watched.miniapp.address
    async with aiohttp.ClientSession(auto_decompress=False) as http:
        gateway = Gateway(http, f"http://{host}:{port}")
        runner = web.ServerRunner(web.Server(gateway.handle, handler_cancellation=True), shutdown_timeout=0.1)
        await runner.setup()
        await web.TCPSite(runner, "127.0.0.1", 0).start()
        gateway.url = f"http://127.0.0.1:{runner.addresses[0][1]}/"
        yield gateway
        await runner.cleanup()


@pytest.fixture
async def visitor(browser: Browser, device: Device, game: Game, gateway: Gateway) -> AsyncIterator[Visitor]:
    """The test fails if the page throws, violates the CSP or makes a request to another origin."""
    phone = await NativePhone.start(browser, device, (gateway.url,))
    phone.expected.append("Failed to load resource")
    yield Visitor(game, gateway, phone)
    await phone.page.context.close()
    assert phone.faults == []
