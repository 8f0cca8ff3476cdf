"""Oversized requests to each HTTP server, and an endless response to the Bot API client."""

from __future__ import annotations

import asyncio
import contextlib
import socket
from collections.abc import AsyncIterator
from datetime import UTC, datetime
from types import SimpleNamespace
from urllib.parse import urlsplit

import pytest
from aiohttp import ClientSession, web
from aiohttp.test_utils import RawTestServer

from codemojex.bot.webhook import SECRET_HEADER
from codemojex.local.telegram import LocalTelegram
from codemojex.local.telegram.init_data import sign
from codemojex.local.web import People, Site, Symbols
from codemojex.miniapp.auth import Authenticator
from codemojex.miniapp.server import MiniAppServer
from codemojex.miniapp.site import Site as MiniAppSite
from codemojex.miniapp.stats import MiniAppStats
from codemojex.net.bot_api import AiohttpRequest, NotTelegram
from emq import console
from tests.bot.webhooks import SECRET, FakeIntake, listening, post
from tests.limits.registry import Case, exceeds
from tests.support.console_login import login_cookie, without_token

BLOCK = b" " * 2**16
GIBIBYTE = 2**30


async def flood(url: str, cookie_bytes: int = 1, headers: str = "") -> int:
    """Post a gibibyte until the server hangs up, and return the status it answered with."""
    address, loop = urlsplit(url), asyncio.get_running_loop()
    head = (
        f"POST {address.path} HTTP/1.1\r\nHost: {address.netloc}\r\n{SECRET_HEADER}: {SECRET}\r\n{headers}"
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


@contextlib.asynccontextmanager
async def mini_app() -> AsyncIterator[str]:
    """Serve a Mini App without a game behind it: an oversized request must not get that far."""
    services = SimpleNamespace(stats=MiniAppStats(), runner=SimpleNamespace(screen=lambda _: None))
    authenticator = Authenticator("1:x", lambda: datetime.fromtimestamp(0, UTC))
    server = MiniAppServer(services, authenticator, MiniAppSite("https://game.example"), 8)
    await server.listen("127.0.0.1", 0)
    yield f"http://127.0.0.1:{server.address[1]}/api/games"
    await server.close()


async def assert_each_listener_refuses(status: int, **request) -> None:
    async with console.serving(console.Site(None)) as url, mini_app() as app_url:
        assert await flood(url, **request) == await flood(app_url, **request) == status
    async with LocalTelegram() as telegram, listening(telegram, FakeIntake()) as webhook:
        assert await flood(webhook.url, **request) == 400


async def post_form(form: str) -> int:
    async with console.serving(console.Site(None)) as url, ClientSession() as http:
        cookie = await asyncio.to_thread(login_cookie, url)
        return (await http.post(without_token(url), data=form, headers={"Cookie": cookie})).status


@exceeds("emq.http.budget.HEAD_BYTES")
async def all_headers(case: Case) -> None:
    await assert_each_listener_refuses(431, cookie_bytes=case.limit)


@exceeds("emq.http.budget.HEADER_BYTES")
async def one_header(case: Case) -> None:
    await assert_each_listener_refuses(431, headers=f"X: {'x' * case.limit}\r\n")


@exceeds("emq.http.budget.MAX_HEADERS")
async def header_count(case: Case) -> None:
    await assert_each_listener_refuses(400, headers="X: 1\r\n" * case.limit)


@exceeds("codemojex.net.http_server.MAX_URL_BYTES")
async def long_url(case: Case) -> None:
    async with mini_app() as url:
        assert await flood(url + "x" * case.limit) == 431


@exceeds("emq.http.budget.MAX_CHUNKS")
async def chunk_count(case: Case) -> None:
    async def chunks():
        for _ in range(case.limit + 1):
            yield b" "

    async with LocalTelegram() as telegram, listening(telegram, FakeIntake()) as webhook:
        assert (await post(webhook, chunks())).status_code == 413


@exceeds("emq.console.forms.MAX_FIELDS")
async def form_fields(case: Case) -> None:
    assert await post_form("a=1&" * case.limit + "a=1") == 413


@exceeds("emq.console.responses.BODY_BYTES")
async def console_body(case: Case) -> None:
    async with console.serving(console.Site(None)) as url:
        assert await flood(url) == 413


@exceeds("codemojex.net.http_server.MAX_LOCAL_HEADER_BYTES")
async def page_header(case: Case) -> None:
    async with local_page() as url:
        assert await flood(url, case.limit) == 400


@exceeds("codemojex.local.web.site.MAX_BODY_BYTES")
async def page_body(case: Case) -> None:
    async with local_page() as url:
        assert await flood(url) == 413


@exceeds("codemojex.bot.raw_updates.MAX_BYTES")
async def webhook_body(case: Case) -> None:
    async with LocalTelegram() as telegram, listening(telegram, FakeIntake()) as webhook:
        assert await flood(webhook.url) == 413


@exceeds("codemojex.bot.raw_updates.MAX_DEPTH")
async def webhook_nesting(case: Case) -> None:
    async with LocalTelegram() as telegram, listening(telegram, FakeIntake()) as webhook:
        for depth in (case.limit, 100_000):
            body = b'{"update_id": 1, "message": %b%b}' % (b"[" * depth, b"]" * depth)
            assert (await post(webhook, body)).status_code == 400


@exceeds("codemojex.bot.raw_updates.MAX_SYNTAX_BYTES")
async def webhook_values(case: Case) -> None:
    async with LocalTelegram() as telegram, listening(telegram, FakeIntake()) as webhook:
        body = b'{"update_id": 1, "message": [%b0]}' % (b"0," * (case.limit // 2))
        assert (await post(webhook, body)).status_code == 400


@exceeds("codemojex.miniapp.auth.MAX_BYTES")
async def mini_app_authorization(case: Case) -> None:
    async with mini_app() as url:
        assert await flood(url, headers=f"Authorization: tma {'x' * case.limit}\r\n") == 431


@exceeds("codemojex.miniapp.bodies.MAX_BYTES")
async def mini_app_body(case: Case) -> None:
    init_data = sign("1:x", {"id": 1, "first_name": "Ada"}, auth_date=0)
    async with mini_app() as url:
        assert await flood(url, headers=f"Authorization: tma {init_data}\r\n") == 413


@exceeds("codemojex.local.telegram.files.MAX_BYTES")
async def local_telegram_body(case: Case) -> None:
    async with LocalTelegram() as telegram:
        assert await flood(f"{telegram.url}/bot{telegram.token}/sendMessage") == 413


@exceeds("codemojex.net.bot_api.MAX_RESPONSE_BYTES")
async def bot_api_response(case: Case) -> None:
    async def endless(request: web.BaseRequest) -> web.StreamResponse:
        response = web.StreamResponse()
        await response.prepare(request)
        with contextlib.suppress(ConnectionError):
            while True:
                await response.write(BLOCK)
        return response

    async with RawTestServer(endless) as server, AiohttpRequest(connect_s=60, read_s=60) as calls:
        with pytest.raises(NotTelegram, match="larger than"):
            await calls.do_request(str(server.make_url("/bot1:x/getMe")), "POST")
