"""Start each of the project's HTTP servers alongside a running game, and build a typical request for each route."""

from __future__ import annotations

import asyncio
import contextlib
import re
import socket
from collections.abc import AsyncIterator
from dataclasses import replace
from functools import partial
from urllib.parse import urlsplit

from telegram import Bot

from bench.worst_requests.cases import Request
from codemojex.bot import raw_updates
from codemojex.bot.webhook import SECRET_HEADER, Webhook, WebhookAddress
from codemojex.local import web
from codemojex.local.telegram.init_data import sign
from codemojex.miniapp import bodies
from codemojex.miniapp.routes import ROUTES
from codemojex.monitoring.console.pages import GamePages
from codemojex.monitoring.listener import Listener
from codemojex.net.http_listener import Budget, HttpListener
from codemojex.testing.game import Game
from emq import console, metrics, prometheus
from emq.console.pages import TABS
from emq.console.responses import BODY_BYTES
from tests.support.console_login import login_cookie
from tests.support.ports import held

_API_FIELDS = {
    "PUT api/reminder": {"enabled": True, "time": "08:30", "time_zone": "Europe/Paris"},
    "PUT api/settings": {"language": "en", "named": True},
    "POST api/games": {"level": "easy", "mode": "pegs", "theme": "fruit", "group": False, "solo": False},
    "POST api/games/{id}/guesses": {"symbols": ["🍎"]},
    "PUT api/games/{id}/notes": {"crossed_out": [], "locked": []},
    "POST api/friends": {"token": "A" * 12},
    "POST api/room/games": {"level": "easy"},
}
_API_QUERIES = {
    "GET api/session": {"start": "daily"},
    "GET api/leaderboard": {"period": "all"},
    "GET api/events": {"game": "1"},
}
_CONSOLE_QUERY = dict.fromkeys(
    ("id", "offset", "before", "after", "said", "task", "error", "name", "sort"), ""
)
_CONSOLE_FORMS = {
    "/queue/{queue}/lanes": {"do": "resume", "group": "1"},
    "/queue/{queue}/repeats": {"do": "cancel", "name": "a", "quoted_name": ""},
    "/queue/{queue}/dead": {"do": "requeue", "id": "1"},
    "/health": {"do": "drop", "chat": "1", "until": "2026-01-01T00:00Z"},
    "/players": {"do": "resume", "player": "1"},
}


async def send_request(port: int, request: bytes) -> int:
    """Send a request on a new connection, and return the response's status."""
    loop = asyncio.get_running_loop()
    with socket.create_connection(("127.0.0.1", port)) as client:
        client.setblocking(False)
        with contextlib.suppress(ConnectionError):  # the server may answer before it has read everything
            await loop.sock_sendall(client, request)
        async with asyncio.timeout(120):
            return int((await loop.sock_recv(client, 1 << 16))[9:12])


@contextlib.asynccontextmanager
async def ordinary_requests(game: Game) -> AsyncIterator[list[Request]]:
    """Yield a typical request for every route of every listener. ``game`` must serve the Mini App."""
    async with contextlib.AsyncExitStack() as stack:
        yield [
            *await _mini_app_requests(game),
            await _webhook_request(stack, game),
            *await _metrics_requests(stack, game),
            *await _console_requests(stack, game),
            *await _local_server_requests(stack, game),
        ]


async def _mini_app_requests(game: Game) -> list[Request]:
    player = await game.person("Ada")
    await player.says("/new")
    port = game.app.watched.miniapp.address[1]
    init_data = sign(game.telegram.token, {"id": player.id, "first_name": "Ada"}, auth_date=game.clock.unix())
    headers = {"Authorization": f"tma {init_data}", "Idempotency-Key": "k" * 16}
    requests = [Request("Mini App", port, "GET", path) for path in ("/", "/texts/en.json")]
    # Send the give-up request last, so that the game is still open for the other requests.
    for route in sorted(ROUTES, key=lambda route: route.path.endswith("give-up")):
        requests.append(
            Request(
                "Mini App",
                port,
                route.method,
                f"/{route.path}",
                headers,
                segments=dict.fromkeys(re.findall(r"\{(\w+)\}", route.path), "1"),
                query=_API_QUERIES.get(route.name, {}),
                fields=_API_FIELDS[route.name] if route.takes_body else None if route.method == "GET" else {},
                body_bytes=bodies.MAX_BYTES,
            )
        )
    return requests


async def _webhook_request(stack: contextlib.AsyncExitStack, game: Game) -> Request:
    """Start a webhook and return a request for it.

    The game uses polling, so this webhook is not registered with Telegram and discards the updates it receives.
    """
    listening = asyncio.Event()

    class UnregisteredBot(Bot):
        async def set_webhook(self, *_: object, **__: object) -> bool:
            listening.set()
            return True

    async def discard(_: object) -> None:
        pass

    port = stack.enter_context(held())
    address = WebhookAddress("https://bot.invalid/hook", "127.0.0.1", port, "secret")
    webhook = Webhook(UnregisteredBot(game.telegram.token), discard, address)
    webhook_task = asyncio.create_task(webhook.run())
    stack.push_async_callback(asyncio.wait, [webhook_task])
    stack.callback(webhook.stop)
    webhook_task.add_done_callback(lambda _: listening.set())
    await listening.wait()
    if webhook_task.done():
        webhook_task.result()  # it could not listen
    fields, headers = {"update_id": 1, "message": {}}, {SECRET_HEADER: address.secret}
    return Request("webhook", port, "POST", "/hook", headers, fields=fields, body_bytes=raw_updates.MAX_BYTES)


async def _metrics_requests(stack: contextlib.AsyncExitStack, game: Game) -> list[Request]:
    listener = Listener(asyncio.Event())
    await stack.enter_async_context(listener.watch(game.app.watched))
    server = HttpListener(listener.app(), Budget(64), 1.0)
    _, port = await server.listen("127.0.0.1", 0, "LISTEN")
    stack.push_async_callback(server.close)
    collect_metrics = partial(metrics.of_queue, game.app.queue.queue(game.app.settings.guess_queue))
    emq_port = await stack.enter_async_context(prometheus.serving(0, collect_metrics))
    requests = [Request("metrics", port, "GET", path) for path in ("/live", "/ready", "/metrics")]
    return [*requests, Request("emq metrics", emq_port, "GET", "/metrics")]


async def _console_requests(stack: contextlib.AsyncExitStack, game: Game) -> list[Request]:
    queue = game.app.settings.guess_queue
    site = console.Site(game.app.queue, [queue])
    pages = GamePages(site.known, game.app.store, game.app.settings).sections()
    site.add(*pages)
    url = await stack.enter_async_context(console.serving(site))
    headers = {"Cookie": await asyncio.to_thread(login_cookie, url)}
    locked_url = await stack.enter_async_context(console.serving(console.Site(None), token="t" * 16))
    get_request = Request(
        "console", urlsplit(url).port, "GET", "/", headers, segments={"queue": queue}, query=_CONSOLE_QUERY
    )
    post_request = replace(get_request, method="POST", is_form=True, body_bytes=BODY_BYTES)
    paths = [
        *("/", "/tasks", "/workers", "/metrics"),
        *(f"/queue/{{queue}}/{tab}" for tab in (*TABS, "job", "task")),
        *(f"/{page.path}" for page in pages),
    ]
    login = replace(
        post_request, port=urlsplit(locked_url).port, query={"token": ""}, fields={"token": "wrong"}
    )
    return [
        *(replace(get_request, path=path) for path in paths),
        *(replace(post_request, path=path, fields=form) for path, form in _CONSOLE_FORMS.items()),
        login,
    ]


async def _local_server_requests(stack: contextlib.AsyncExitStack, game: Game) -> list[Request]:
    site = web.Site(web.People(game.telegram), web.Symbols({}, ()))
    await site.start()
    stack.push_async_callback(site.stop)
    page, telegram = urlsplit(site.url), urlsplit(game.telegram.url)
    post = partial(Request, method="POST", body_bytes=bodies.MAX_BYTES)
    return [
        Request("local page", page.port, "GET", f"{page.path}static/js/app.js"),
        Request("local page", page.port, "GET", f"{page.path}events", query={"after": "0", "life": ""}),
        post(
            "local page", page.port, path=f"{page.path}do/say", fields={"person": 0, "chat": 0, "text": "a"}
        ),
        post("local Telegram", telegram.port, path=f"/bot{game.telegram.token}/getMe", fields={}),
    ]
