"""Oversized requests to each HTTP server, and an endless response to the Bot API client."""

from __future__ import annotations

import asyncio
import contextlib
import socket
from collections.abc import AsyncIterator
from urllib.parse import urlsplit

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from codemojex.bot.webhook import SECRET_HEADER
from codemojex.local.telegram import LocalTelegram
from codemojex.local.web import People, Site, Symbols
from codemojex.telegram_http import Calls, NotTelegram
from emq import console
from tests.bot.test_webhook import SECRET, Book, listening, post
from tests.limits.registry import Case, exceeds

BLOCK = b" " * 2**16
GIBIBYTE = 2**30


async def flood(url: str, cookie_bytes: int = 1) -> int:
    """Post a gibibyte until the server hangs up, and return the status it answered with."""
    address, loop = urlsplit(url), asyncio.get_running_loop()
    head = (
        f"POST {address.path} HTTP/1.1\r\nHost: {address.netloc}\r\n{SECRET_HEADER}: {SECRET}\r\n"
        f"Content-Type: application/json\r\nContent-Length: {GIBIBYTE}\r\nCookie: a={'x' * cookie_bytes}\r\n\r\n"
    )
    # On Linux, a plain socket can still read the response after a write has failed.
    with socket.create_connection((address.hostname, address.port or 0)) as client:
        client.setblocking(False)
        with contextlib.suppress(ConnectionError):
            await loop.sock_sendall(client, head.encode())
            for _ in range(GIBIBYTE // len(BLOCK)):
                await loop.sock_sendall(client, BLOCK)
            raise AssertionError("the server read the whole body")
        return int((await loop.sock_recv(client, 100)).split()[1])


@contextlib.asynccontextmanager
async def local_page() -> AsyncIterator[str]:
    async with LocalTelegram() as telegram:
        site = Site(People(telegram), Symbols({}, ()))
        await site.start()
        yield f"{site.url}do/person"
        await site.stop()


@exceeds("emq.console.server.HEADER_BYTES")
async def console_headers(case: Case) -> None:
    async with console.serving(console.Site(None)) as url:
        assert await flood(url, case.limit) == 431


@exceeds("emq.console.server.BODY_BYTES")
async def console_body(case: Case) -> None:
    async with console.serving(console.Site(None)) as url:
        assert await flood(url) == 413


@exceeds("codemojex.http_server.HEADER_BYTES")
async def page_header(case: Case) -> None:
    async with local_page() as url:
        assert await flood(url, case.limit) == 400


@exceeds("codemojex.local.web.site.BODY_BYTES")
async def page_body(case: Case) -> None:
    async with local_page() as url:
        assert await flood(url) == 413


@exceeds("codemojex.bot.webhook.HEADER_BYTES")
async def webhook_header(case: Case) -> None:
    async with LocalTelegram() as telegram, listening(telegram, Book()) as webhook:
        assert await flood(webhook.url, case.limit) == 400


@exceeds("codemojex.bot.raw_updates.MAX_BYTES")
async def webhook_body(case: Case) -> None:
    async with LocalTelegram() as telegram, listening(telegram, Book()) as webhook:
        assert await flood(webhook.url) == 413


@exceeds("codemojex.bot.raw_updates.MAX_DEPTH")
async def webhook_nesting(case: Case) -> None:
    async with LocalTelegram() as telegram, listening(telegram, Book()) as webhook:
        for depth in (case.limit, 100_000):
            body = b'{"update_id": 1, "message": %b%b}' % (b"[" * depth, b"]" * depth)
            assert (await post(webhook, body)).status_code == 400


@exceeds("codemojex.local.telegram.files.MAX_BYTES")
async def local_telegram_body(case: Case) -> None:
    async with LocalTelegram() as telegram:
        assert await flood(f"{telegram.url}/bot{telegram.token}/sendMessage") == 413


@exceeds("codemojex.telegram_http.RESPONSE_BYTES")
async def bot_api_response(case: Case) -> None:
    async def endless(request: web.BaseRequest) -> web.StreamResponse:
        response = web.StreamResponse()
        await response.prepare(request)
        with contextlib.suppress(ConnectionError):
            while True:
                await response.write(BLOCK)
        return response

    async with RawTestServer(endless) as server, Calls(connect_s=60, read_s=60) as calls:
        with pytest.raises(NotTelegram, match="larger than"):
            await calls.do_request(str(server.make_url("/bot1:x/getMe")), "POST")
