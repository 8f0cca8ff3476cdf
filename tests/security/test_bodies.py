"""No server decompresses a request body, or reads all of a body that it rejects."""

from __future__ import annotations

import asyncio
import contextlib
import zlib
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager
from urllib.parse import urlsplit

import httpx
import pytest
from aiohttp import web

from codemojex.game.keyboards import keyboard
from codemojex.local.telegram import LocalTelegram
from codemojex.local.web import People, Site, Symbols
from tests.bot.webhooks import FakeIntake, listening
from tests.security.listeners import LENGTH, ops_listener, served

CHUNK = bytes(1_000_000)


@contextlib.asynccontextmanager
async def _webhook() -> AsyncIterator[int]:
    async with LocalTelegram() as telegram, listening(telegram, FakeIntake()) as address:
        yield address.port


@contextlib.asynccontextmanager
async def _web_client() -> AsyncIterator[int]:
    async with LocalTelegram() as telegram:
        site = Site(People(telegram), Symbols({}, keyboard().chars))
        await site.start()
        yield urlsplit(site.url).port or 0
        await site.stop()


@contextlib.asynccontextmanager
async def _telegram() -> AsyncIterator[int]:
    async with LocalTelegram(control=True) as telegram:
        yield urlsplit(telegram.url).port or 0


Served = Callable[[], AbstractAsyncContextManager[int]]
ENDPOINTS: dict[str, tuple[Served, str, int]] = {
    "webhook, no secret": (_webhook, "/hook", 401),
    "webhook, wrong path": (_webhook, "/", 404),
    "operators": (ops_listener, "/ready", 405),
    "page": (_web_client, "/x/do/person", 404),
    "local Telegram, wrong token": (_telegram, "/bot1:x/sendMessage", 404),
    "local Telegram, no control": (_telegram, "/control/x/people", 404),
}


@pytest.mark.parametrize("endpoint", ENDPOINTS)
async def test_a_refused_body_is_not_read_to_its_end(endpoint: str) -> None:
    served, path, status = ENDPOINTS[endpoint]
    async with served() as port:
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        head = f"POST {path} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nContent-Length: {LENGTH}\r\n\r\n"

        writer.write(head.encode() + b"{")
        answer = (await reader.readuntil(b"\r\n\r\n")).decode()
        sent_bytes = 0
        with contextlib.suppress(ConnectionError):
            while sent_bytes < LENGTH:
                writer.write(CHUNK)
                await writer.drain()
                sent_bytes += len(CHUNK)
        writer.close()

    assert answer.split()[1] == str(status)
    assert "connection: close" in answer.lower()
    assert sent_bytes < LENGTH


async def _count(request: web.BaseRequest) -> web.Response:
    return web.Response(text=str(len(await request.read())))


def _app() -> web.Application:
    app = web.Application()
    app.router.add_post("/", _count)
    return app


@pytest.mark.parametrize("make_app", [_app, lambda: _count])
async def test_compressed_body_is_not_decompressed(make_app) -> None:
    compressed = zlib.compress(bytes(4_000_000))
    async with served(make_app()) as port, httpx.AsyncClient(verify=False) as http:
        answer = await http.post(
            f"http://127.0.0.1:{port}/", content=compressed, headers={"Content-Encoding": "deflate"}
        )
    assert answer.text == str(len(compressed))
