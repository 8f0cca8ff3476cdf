"""The server's handling of requests, apart from what any one route does."""

from __future__ import annotations

import asyncio
import contextlib
import json
import subprocess
import sys

import aiohttp
import pytest

from codemojex.config.settings import BadSettings
from codemojex.miniapp import bodies, server
from codemojex.miniapp.assets import File
from codemojex.miniapp.push.stream import Stream
from codemojex.miniapp.routes import ROUTES
from codemojex.process.run import ALL_ROLES, open_parts
from codemojex.store.errors import StoreDown
from tests.miniapp.raw import Api
from tests.support.waiting import WITHIN_S
from tests.support.wording import message_text

JSON = {"Content-Type": "application/json"}


async def exchange(api: Api, request: bytes) -> tuple[int, str]:
    """Send raw bytes, and return the status and the error's reason once the server has closed the connection."""
    reader, writer = await asyncio.open_connection(api.host, api.port)
    with contextlib.closing(writer):
        writer.write(request)
        head, _, body = (await reader.read()).partition(b"\r\n\r\n")
    return int(head.split()[1]), json.loads(body)["error"]["reason"]


class HeldActions:
    """Holds each action back until `release` is set."""

    def __init__(self, api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
        self.entered, self.release, self.finished = asyncio.Event(), asyncio.Event(), asyncio.Event()
        runner = api.server.services.runner
        run = runner.run

        async def held(*args, **kwargs):
            self.entered.set()
            await self.release.wait()
            result = await run(*args, **kwargs)
            self.finished.set()
            return result

        monkeypatch.setattr(runner, "run", held)


def test_every_route_is_under_the_authenticated_prefix():
    assert all(route.path.startswith("api/") for route in ROUTES)
    assert len({route.name for route in ROUTES}) == len(ROUTES)


@pytest.mark.slow
async def test_bad_requests_get_a_json_error_and_no_log_line(game, api):
    ada = await game.person("Ada")
    logged = len(game.log.lines)
    cases = [
        ("GET", "api/nothing", {}, (404, "not_found")),
        ("GET", "static/nothing.js", {}, (404, "not_found")),
        ("GET", "assets/000000000000/static/main.js", {}, (404, "not_found")),
        ("GET", "static/..%2Fsite.py", {}, (404, "not_found")),
        ("POST", "", {}, (405, "method_not_allowed")),
        ("PATCH", "api/room", {}, (405, "method_not_allowed")),
        ("POST", "api/games", {"data": b"{}"}, (415, "unsupported_media_type")),
        ("POST", "api/games", {"data": b" " * 4_097, "headers": JSON}, (413, "too_large")),
        ("POST", "api/games", {"data": b" " * 4_097, "headers": JSON, "chunked": True}, (413, "too_large")),
        ("POST", "api/daily", {"body": {"level": "hard"}}, (400, "bad_request")),
        ("POST", "api/challenges/a%00b", {}, (400, "bad_request")),
        ("POST", "api/games/1/guesses", {"body": {"symbols": []}}, (400, "bad_request")),
        ("GET", f"api/games/{2**63 - 1}", {}, (404, "no_such_game")),
    ]
    for id in ("0", "-1", "1.0", "x", "١", str(2**63), "9" * 5_000):
        cases.append(("GET", f"api/games/{id}", {}, (400, "bad_request")))
    wrong = [
        b"{",
        b"[]",
        b"null",
        b"\xff",
        b"[" * 4_000,
        b'{"level":1}',
        b'{"level":"x"}',
        b'{"levle":"easy"}',
    ]
    for body in (*wrong, b'{"group":1}', b'{"group":true}', b'{"\\ud800":1}'):
        cases.append(("POST", "api/games", {"data": body, "headers": JSON}, (400, "bad_request")))

    for method, path, options, expected in cases:
        reply = await api.request(ada, method, path, **options)
        assert reply.error == expected, (method, path[:40], options)
        assert reply.json["error"]["message"]
        assert (reply.headers["Cache-Control"], reply.headers["X-Content-Type-Options"]) == (
            "no-store",
            "nosniff",
        )
    assert (await api.request(ada, "PATCH", "api/room")).headers["Allow"] == "PUT, DELETE"
    assert (await api.request(None, "GET", "api/nothing")).error == (401, "auth_missing")
    assert game.log.lines[logged:] == []
    assert await game.played() == []
    assert api.server.stats.responses["POST api/games", 413] == api.server.stats.errors["too_large"] == 2


@pytest.fixture
def short_body_timeout(monkeypatch):
    monkeypatch.setattr(bodies, "TIMEOUT_S", 0.02)


@pytest.mark.slow
async def test_malformed_http_is_answered_without_logging_the_launch_data(short_body_timeout, game, api):
    launch = api.init_data(await game.person("Ada")).encode()
    start = (
        b"POST /api/games HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nAuthorization: tma "
        + launch
    )
    logged = len(game.log.lines)
    cases = [
        (start + b"\0\r\n\r\n", (400, "bad_request")),
        (start + b"x" * 66_000 + b"\r\n\r\n", (431, "headers_too_large")),
        (start + b"\r\nX: 1" * 100 + b"\r\n\r\n", (400, "bad_request")),
        (start + b"\r\nContent-Length: -1\r\n\r\n", (400, "bad_request")),
        (start + b"\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n", (400, "bad_request")),
        (start + b"\r\nContent-Length: 1000000000\r\n\r\n", (413, "too_large")),
        (start + b"\r\nContent-Length: 10\r\n\r\n{", (408, "request_timeout")),
        (b"\x16\x03\x01 " + launch + b"\r\n\r\n", (400, "bad_request")),
        (b"GET http://[::1/ HTTP/1.1\r\nHost: x\r\n\r\n", (400, "bad_request")),
        (b"GET http://x:99999/ HTTP/1.1\r\nHost: x\r\n\r\n", (400, "bad_request")),
        (b"OPTIONS * HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n", (404, "not_found")),
    ]
    for request, expected in cases:
        assert await asyncio.wait_for(exchange(api, request), WITHIN_S) == expected, request[-50:]
    assert game.log.lines[logged:] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "prefix",
    [
        pytest.param(prefix, marks=pytest.mark.game(miniapp_url=f"https://game.example/{prefix}{slash}"))
        for prefix, slash in [("play/emoji", ""), ("api", "/"), ("static", "")]
    ],
)
async def test_a_url_with_a_path_works_whether_or_not_the_proxy_strips_it(game, api, prefix):
    ada = await game.person("Ada")
    asset = "static/probe.js"
    api.server.site.files[asset] = File(b"", "text/javascript")
    for path in ("", prefix, f"{prefix}/", f"{prefix}/?tgWebAppStartParam=daily"):
        assert f'<base href="/{prefix}/">' in (await api.request(None, "GET", path)).body.decode()
    for root in ("", f"{prefix}/"):
        assert (await api.request(None, "GET", root + asset)).status == 200
        assert (await api.request(None, "GET", f"{root}texts/ru.json")).json
        assert (await api.request(None, "GET", f"{root}api/session")).error == (401, "auth_missing")
        assert (await api.request(ada, "GET", f"{root}api/session")).status == 200


@pytest.mark.slow
async def test_errors_use_accept_language_or_else_the_telegram_language(game, api):
    ira = await game.person("Ira", language="ru")

    async def message(who, accepted):
        reply = await api.request(who, "GET", "api/games/1", headers={"Accept-Language": accepted})
        return reply.json["error"]["message"]

    assert await message(ira, "en-US,en;q=0.9") == message_text("api-no-such-game", language="ru")
    assert await message(ira, "en") == message_text("api-no-such-game")
    assert await message(None, "ru-RU,ru;q=0.9") == message_text("api-auth-missing", language="ru")


@pytest.mark.slow
async def test_a_database_outage_asks_the_client_to_retry(game, api, monkeypatch):
    ada = await game.person("Ada")

    async def down(*_, **__):
        raise StoreDown("no connection")

    with monkeypatch.context() as patch:
        patch.setattr(api.server.services.runner, "run", down)
        reply = await api.request(ada, "GET", "api/session")
    assert (reply.error, reply.headers["Retry-After"]) == ((503, "unavailable"), "2")
    assert "miniapp.database_unavailable" in game.log.at_least("warning")[-1]
    assert (await api.request(ada, "GET", "api/session")).status == 200


@pytest.mark.slow
async def test_a_bug_is_logged_without_the_launch_data_and_not_shown_to_the_client(game, api, monkeypatch):
    ada = await game.person("Ada")

    async def broken(*_, **__):
        raise ZeroDivisionError("internals")

    monkeypatch.setattr(api.server.services.runner, "run", broken)
    reply = await api.request(ada, "GET", "api/session")
    assert reply.error == (500, "internal_error")
    assert b"internals" not in reply.body
    log = game.log.stream.getvalue()
    assert "miniapp.request_failed" in log
    assert "auth_date" not in log
    game.log.stream.truncate(game.log.stream.seek(0))  # the fixture fails a test that leaves errors


@pytest.mark.slow
async def test_a_bug_in_an_open_stream_ends_its_connection(game, api, monkeypatch):
    async def broken(*_):
        raise ZeroDivisionError

    monkeypatch.setattr(Stream, "wait", broken)
    launch = api.init_data(await game.person("Ada")).encode()
    reader, writer = await asyncio.open_connection(api.host, api.port)
    with contextlib.closing(writer):
        writer.write(b"GET /api/events HTTP/1.1\r\nHost: x\r\nAuthorization: tma %b\r\n\r\n" % launch)
        received = await asyncio.wait_for(reader.read(), WITHIN_S)
    assert (received.count(b"HTTP/1.1"), b"event: room" in received) == (1, True)
    assert "miniapp.request_failed" in game.log.stream.getvalue()
    game.log.stream.truncate(game.log.stream.seek(0))


@pytest.mark.slow
async def test_an_action_finishes_after_its_client_disconnects(game, api, monkeypatch):
    ada, actions = await game.person("Ada"), HeldActions(api, monkeypatch)
    request = asyncio.create_task(api.request(ada, "POST", "api/games"))
    await actions.entered.wait()
    request.cancel()
    await api.request(None, "GET", "")  # by now the server has seen the disconnection
    actions.release.set()
    await asyncio.wait_for(actions.finished.wait(), WITHIN_S)
    assert len(await game.played()) == 1


@pytest.mark.slow
async def test_a_client_is_asked_to_retry_while_the_database_hangs(game, api, monkeypatch):
    ada, actions = await game.person("Ada"), HeldActions(api, monkeypatch)
    monkeypatch.setattr(server, "TIMEOUT_S", 0.01)
    assert (await api.request(ada, "POST", "api/games")).error == (503, "unavailable")
    actions.release.set()
    await asyncio.wait_for(actions.finished.wait(), WITHIN_S)
    assert len(await game.played()) == 1


@pytest.mark.slow
async def test_requests_beyond_the_limit_are_refused_at_once(game, api, monkeypatch):
    ada, actions = await game.person("Ada"), HeldActions(api, monkeypatch)
    monkeypatch.setattr(server, "MAX_IN_FLIGHT", 1)
    first = asyncio.create_task(api.request(ada, "GET", "api/stats"))
    await actions.entered.wait()
    assert (await api.request(ada, "GET", "api/stats")).error == (503, "unavailable")
    actions.release.set()
    assert (await first).status == 200


@pytest.mark.slow
async def test_waiting_reads_do_not_keep_a_player_from_acting(game, api, monkeypatch):
    ada, actions = await game.person("Ada"), HeldActions(api, monkeypatch)
    monkeypatch.setattr(server, "MAX_IN_FLIGHT", 1)
    read = asyncio.create_task(api.request(ada, "GET", "api/stats"))
    await actions.entered.wait()
    guess = await api.request(ada, "POST", "api/games/1/guesses")
    assert guess.error == (400, "bad_request"), "its handler ran"
    actions.release.set()
    assert (await read).status == 200


@pytest.mark.slow
async def test_a_read_that_times_out_makes_room_for_its_retry(game, api, monkeypatch):
    ada, actions = await game.person("Ada"), HeldActions(api, monkeypatch)
    monkeypatch.setattr(server, "MAX_IN_FLIGHT", 1)
    with monkeypatch.context() as patch:
        patch.setattr(server, "TIMEOUT_S", 0.01)
        assert (await api.request(ada, "GET", "api/stats")).error == (503, "unavailable")
    actions.entered.clear()
    retry = asyncio.create_task(api.request(ada, "GET", "api/stats"))
    await asyncio.wait_for(actions.entered.wait(), WITHIN_S)
    actions.release.set()
    assert (await retry).status == 200


@pytest.mark.slow
async def test_shutdown_refuses_connections_and_finishes_requests_in_flight(game, api, monkeypatch):
    ada, actions = await game.person("Ada"), HeldActions(api, monkeypatch)
    request = asyncio.create_task(api.request(ada, "POST", "api/games"))
    await actions.entered.wait()
    closing = asyncio.create_task(api.server.close())
    await asyncio.sleep(0)
    with pytest.raises(aiohttp.ClientConnectionError):
        await api.request(None, "GET", "")
    actions.release.set()
    assert (await request).status == 200
    await closing


@pytest.fixture
def short_grace(monkeypatch):
    monkeypatch.setattr(server, "_STOP_TIMEOUT_S", 0.02)


@pytest.mark.slow
async def test_shutdown_does_not_wait_for_a_stuck_request(short_grace, game, api, monkeypatch):
    ada, actions = await game.person("Ada"), HeldActions(api, monkeypatch)
    request = asyncio.create_task(api.request(ada, "POST", "api/games"))
    await actions.entered.wait()
    await api.server.close()
    with pytest.raises(aiohttp.ClientConnectionError):
        await request


@pytest.mark.slow
async def test_a_port_in_use_is_a_startup_error(game, api):
    settings = game.app.settings.model_copy(update={"miniapp_listen": f"{api.host}:{api.port}"})
    async with contextlib.AsyncExitStack() as stack:
        message = rf"MINIAPP_LISTEN: cannot listen on {api.host}:{api.port} \(Address already in use\)"
        with pytest.raises(BadSettings, match=message):
            await open_parts(stack, settings, ALL_ROLES, game.app.overrides)


@pytest.mark.slow
@pytest.mark.game(miniapp_url=None)
async def test_mini_app_is_not_served_without_a_url(game):
    assert game.app.watched.miniapp is None


@pytest.mark.slow
def test_importing_the_bot_does_not_import_the_mini_app():
    probe = "import sys, codemojex.process.bot, codemojex.process.run; sys.exit('codemojex.miniapp' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", probe], check=False).returncode == 0
