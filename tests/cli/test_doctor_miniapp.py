"""`codemojex doctor` opens the Mini App through a proxy, and names what the proxy gets wrong."""

from __future__ import annotations

import asyncio
import contextlib
import ssl
from collections.abc import AsyncIterator

import aiohttp
import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from multidict import CIMultiDict

from codemojex.cli.doctor import miniapp as miniapp_checks
from codemojex.cli.doctor.findings import Finding, Level
from codemojex.cli.doctor.miniapp import check_miniapp, main_app_findings
from codemojex.config.settings import Settings, read_settings
from codemojex.monitoring.checks.target import Target
from codemojex.store import heartbeats
from codemojex.testing.game import Game
from tests.monitoring.makers import heartbeat
from tests.support.requirements import require_program
from tests.support.topologies import make_certificate

URL = "https://play.example.org/"


def settings(**given: object) -> Settings:
    return read_settings(_env_file=None, **given)


class Proxy:
    """A reverse proxy in front of the game's Mini App, which makes the mistake named by ``fault``."""

    def __init__(self, game: Game, http: aiohttp.ClientSession) -> None:
        self.fault = ""
        self.rewrite: tuple[str, str] | None = None
        self.url = ""
        self._game, self._http = game, http

    async def check(self, fault: str = "", bot_is_running: bool = False, **changed: object) -> Finding:
        self.fault = fault
        [finding] = await check_miniapp(
            self._game.app.settings.model_copy(update={"miniapp_url": self.url, **changed}),
            bot_is_running=bot_is_running,
        )
        return finding

    async def handle(self, request: web.BaseRequest) -> web.StreamResponse:
        if self.fault.isdecimal():
            return web.Response(
                status=int(self.fault), headers={"Location": URL} if self.fault == "301" else {}
            )
        sent = {} if self.fault == "drops Authorization" else request.headers
        if self.rewrite and request.path == "/":
            async with aiohttp.request("GET", self._game.miniapps.url) as page:
                text, policy = await page.text(), page.headers["Content-Security-Policy"]
            assert self.rewrite[0] in text
            return web.Response(text=text.replace(*self.rewrite), headers={"Content-Security-Policy": policy})
        async with self._http.get(
            self._game.miniapps.url.rstrip("/") + request.path, headers=sent
        ) as upstream:
            headers = CIMultiDict(upstream.headers)
            if self.fault == "adds a policy":
                headers.add("Content-Security-Policy", "frame-ancestors 'none'")
            response = web.StreamResponse(status=upstream.status, headers=headers)
            with contextlib.suppress(ConnectionResetError):  # the check may have timed out already
                await response.prepare(request)
                if self.fault == "buffers" and "events" in request.path:
                    await asyncio.Event().wait()
                await response.write(await upstream.content.readany())
            return response


@pytest.fixture
async def proxy(game: Game) -> AsyncIterator[Proxy]:
    async with aiohttp.ClientSession(auto_decompress=False) as http:
        proxy = Proxy(game, http)
        async with RawTestServer(proxy.handle) as server:
            proxy.url = str(server.make_url("/"))
            yield proxy


@pytest.mark.slow
@pytest.mark.game(miniapp=True)
async def test_each_reverse_proxy_misconfiguration_is_identified(proxy, game, monkeypatch):
    assert (await proxy.check()).level is Level.OK
    assert (await game.audit()).counts["players"] == 0

    for fault, words in {
        "200": "is not the Mini App's page",
        "404": "HTTP 404",
        "301": f"redirects to {URL}",
        "adds a policy": "stops Telegram Web",
        "drops Authorization": "forward the Authorization header",
    }.items():
        finding = await proxy.check(fault)
        assert (finding.level, words in finding.seen + finding.cure) == (Level.FAILED, True), finding

    for path, advised in {"play": True, "play/": False}.items():
        finding = await proxy.check("404", miniapp_url=proxy.url + path)
        assert ("final slash" in finding.cure) is advised

    other_bot = await proxy.check(telegram_token=settings(telegram_token="7:other").telegram_token)
    assert (other_bot.level, "TELEGRAM_TOKEN" in other_bot.cure) == (Level.FAILED, True)
    plain = await proxy.check(miniapp_url=proxy.url.replace("http:", "https:"))
    assert (plain.level, "TLS handshake" in plain.seen) == (Level.FAILED, True)

    monkeypatch.setattr(miniapp_checks, "STREAM_TIMEOUT_S", 0.05)
    buffering = await proxy.check("buffers")
    assert (buffering.level, "buffering" in buffering.cure) == (Level.FAILED, True)


@pytest.mark.slow
@pytest.mark.game(miniapp=True)
async def test_a_rewritten_page_fails_the_check_only_if_its_scripts_cannot_run(proxy):
    for proxy.rewrite, level in {
        ("<script>", '<script type="4f1c-text/javascript">'): Level.FAILED,
        ("<script>", '<script defer src="data:text/javascript;base64,">'): Level.FAILED,
        ("STALL_MS = 8000", "STALL_MS=8e3"): Level.FAILED,
        ("<script>", '<script type="text/javascript" nonce="1">'): Level.OK,
        ("</body>", '<script src="/analytics.js"></script></body>'): Level.OK,
    }.items():
        finding = await proxy.check()
        assert (finding.level, "rewrites" in finding.seen) == (level, level is Level.FAILED), proxy.rewrite


@pytest.mark.slow
@pytest.mark.game(miniapp=True)
async def test_unreachable_mini_app_fails_the_check_only_while_a_bot_is_running(proxy, game, unused_tcp_port):
    async def levels() -> set[Level]:
        is_running = await Target(game.app.settings, game.app.store).has_bot()
        refused = await proxy.check("", is_running, miniapp_url=f"http://127.0.0.1:{unused_tcp_port}/")
        return {refused.level, (await proxy.check("502", is_running)).level}

    assert await levels() == {Level.NOTE}
    await game.app.store.transact(
        lambda tx: heartbeats.record(tx, [heartbeat(heartbeats.Role.BOT, seen_s=0)])
    )
    assert await levels() == {Level.FAILED}


@pytest.mark.slow
async def test_a_self_signed_certificate_is_explained(tmp_path):
    require_program("openssl")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*make_certificate(tmp_path))
    async with await asyncio.start_server(
        lambda _, writer: writer.close(), "127.0.0.1", ssl=context
    ) as server:
        port = server.sockets[0].getsockname()[1]
        [finding] = await check_miniapp(settings(miniapp_url=f"https://127.0.0.1:{port}/"))

    assert finding.level is Level.FAILED
    assert "signed certificate" in finding.seen


@pytest.mark.parametrize(
    ("given", "level", "seen"),
    [
        ({}, Level.OK, "off"),
        ({"miniapp_listen": ":8090"}, Level.OK, "off; MINIAPP_LISTEN has no effect without MINIAPP_URL"),
        ({"miniapp_url": "http://localhost:8090/"}, Level.FAILED, "Telegram requires HTTPS"),
    ],
)
async def test_check_miniapp_uses_only_the_settings_when_the_app_is_off_or_not_https(given, level, seen):
    assert [(each.level, each.seen) for each in await check_miniapp(settings(**given))] == [(level, seen)]


@pytest.mark.parametrize(
    ("url", "registered", "levels"),
    [(None, False, []), (None, True, [Level.NOTE]), (URL, True, [Level.OK]), (URL, None, [Level.NOTE])],
)
def test_the_main_mini_app_is_compared_with_the_setting(url, registered, levels):
    assert [each.level for each in main_app_findings(settings(miniapp_url=url), registered)] == levels
