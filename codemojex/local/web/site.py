"""The web client's HTTP server. It serves the page and its state, handles actions and streams events over WebSocket."""

from __future__ import annotations

import asyncio
import contextlib
from pathlib import Path
from urllib.parse import urlsplit

from aiohttp import WSCloseCode, web
from aiohttp.typedefs import Handler
from pydantic import ValidationError

from codemojex.local.access import Access
from codemojex.local.telegram import CannotDo
from codemojex.local.web import rendering
from codemojex.local.web.actions import INVALID_SEQUENCE_NUMBER, Actions
from codemojex.local.web.feed import Feed
from codemojex.local.web.listener import Listener
from codemojex.local.web.rendering import Symbols
from codemojex.local.web.storage import People
from codemojex.net.http_server import app_runner, media_type

_STATIC_DIR = Path(__file__).parent / "static"
_HEARTBEAT_INTERVAL_S = 20.0
_SHUTDOWN_TIMEOUT_S = 2.0
MAX_BODY_BYTES = 100_000
_INLINE_TYPES = frozenset({"image/png"})  # served inline, because no browser renders this type as HTML
# Load resources only from this server, and never let a string be interpreted as markup or script.
_CONTENT_SECURITY_POLICY = "; ".join(
    [
        "default-src 'none'",
        "script-src 'self'",
        "style-src 'self'",
        "img-src 'self'",
        "connect-src 'self'",
        "base-uri 'none'",
        "form-action 'none'",
        "frame-ancestors 'none'",
        "require-trusted-types-for 'script'",
        "trusted-types 'none'",
    ]
)
_SECURITY_HEADERS = {
    "Cache-Control": "no-store",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
    "X-Frame-Options": "DENY",
}


class Site:
    """Serves the web client for one local Telegram.

    Args:
        roster: the people and groups that the page can act as and show.
        symbols: the emojis' names and the palette's keys.
        listener: where to listen; by default a free port, with a new key.
    """

    def __init__(self, roster: People, symbols: Symbols, listener: Listener | None = None) -> None:
        self.roster, self._symbols, self._listener = roster, symbols, listener
        self.feed = Feed(roster.telegram)
        self._actions = Actions(roster, self.feed)
        self._access = Access("")
        self._sockets: dict[web.WebSocketResponse, web.Request] = {}
        self._runner: web.AppRunner | None = None
        self.url = ""

    async def start(self) -> None:
        """Serve the page. ``url`` is then the address to open."""
        listener = self._listener or Listener()
        self._access = Access(listener.key)
        self._access.open(listener.port)
        self._runner = app_runner(self._app(), _SHUTDOWN_TIMEOUT_S)
        await self._runner.setup()
        await web.SockSite(self._runner, listener.socket).start()
        self.url = f"{listener.origin}/{listener.key}/"

    async def stop(self) -> None:
        """Close every page's socket with a "going away" code, and stop the server."""
        for socket in list(self._sockets):
            with contextlib.suppress(ConnectionError, TimeoutError):
                async with asyncio.timeout(_SHUTDOWN_TIMEOUT_S):
                    await socket.close(code=WSCloseCode.GOING_AWAY, message=b"stopped")
        if self._runner is not None:
            await self._runner.cleanup()

    def drop_connections(self) -> None:
        """Abort every page's socket, to simulate a network failure."""
        for request in self._sockets.values():
            if request.transport is not None:
                request.transport.abort()

    def _app(self) -> web.Application:
        app = web.Application(middlewares=[self._check_access], client_max_size=MAX_BODY_BYTES)
        app.on_response_prepare.append(self._add_headers)
        root = f"/{self._access.token}"
        app.router.add_get(f"{root}/", self._page)
        app.router.add_static(f"{root}/static/", _STATIC_DIR)
        app.router.add_get(f"{root}/state", self._state)
        app.router.add_get(f"{root}/events", self._events)
        app.router.add_get(f"{root}/files/{{id}}", self._file)
        app.router.add_post(f"{root}/do/{{act}}", self._run_action)
        return app

    @web.middleware
    async def _check_access(self, request: web.Request, handler: Handler) -> web.StreamResponse:
        self._access.check(request, request.path.split("/")[1])
        return await handler(request)

    async def _add_headers(self, request: web.Request, response: web.StreamResponse) -> None:
        """Add the security headers. They allow iframes only from the host that serves the bot's Mini App."""
        response.headers.update(_SECURITY_HEADERS)
        policy = _CONTENT_SECURITY_POLICY
        if (app_url := self.roster.telegram.world.options.main_web_app) is not None:
            parts = urlsplit(app_url)
            # Allow any port, because the Mini App's port changes on a restart while the tab stays open.
            policy += f"; frame-src {parts.scheme}://{parts.hostname}:*"
        response.headers["Content-Security-Policy"] = policy

    async def _page(self, request: web.Request) -> web.StreamResponse:
        return web.FileResponse(_STATIC_DIR / "index.html")

    async def _state(self, request: web.Request) -> web.Response:
        state = rendering.render_state(self.roster.telegram, self._symbols)
        return web.json_response({"n": self.feed.last_number, "life": self.feed.run_id, **state})

    async def _run_action(self, request: web.Request) -> web.Response:
        if media_type(request) != "application/json":
            raise web.HTTPUnsupportedMediaType(text="the request body must be JSON\n")
        try:
            return web.json_response(await self._actions.do(request.match_info["act"], await request.read()))
        except KeyError:
            raise web.HTTPNotFound(text="unknown action\n") from None
        except ValidationError as error:
            return web.json_response({"error": f"Invalid request: {error.errors()[0]['msg']}."}, status=400)
        except CannotDo as error:
            return web.json_response({"error": _as_sentence(str(error))}, status=409)

    async def _file(self, request: web.Request) -> web.Response:
        files, file_id = self.roster.telegram.world.files, request.match_info["id"]
        if file_id not in files:
            raise web.HTTPNotFound(text="this file is no longer available\n")
        upload = files[file_id]
        if upload.mime in _INLINE_TYPES:
            return web.Response(body=upload.content, content_type=upload.mime)
        response = web.Response(body=upload.content, content_type="application/octet-stream")
        response.headers["Content-Disposition"] = "attachment"
        return response

    async def _events(self, request: web.Request) -> web.StreamResponse:
        try:
            last_seen_number = int(request.query.get("after", "0"))
        except ValueError:
            raise web.HTTPBadRequest(text="`after` must be a number\n") from None
        if request.query.get("life") != self.feed.run_id:
            # The page's sequence number is from before a server restart, so make it reload.
            last_seen_number = INVALID_SEQUENCE_NUMBER
        socket = web.WebSocketResponse(heartbeat=_HEARTBEAT_INTERVAL_S, max_msg_size=MAX_BODY_BYTES)
        await socket.prepare(request)
        self._sockets[socket] = request
        sender = asyncio.create_task(self._stream_entries(socket, last_seen_number))
        try:
            async for _ in socket:
                pass  # the page sends nothing; reading only detects the disconnect
        finally:
            del self._sockets[socket]
            sender.cancel()
            await asyncio.gather(sender, return_exceptions=True)
        return socket

    async def _stream_entries(self, socket: web.WebSocketResponse, last_seen_number: int) -> None:
        """Stream the entries after ``last_seen_number``, or send ``reset`` if some of them have been dropped."""
        with contextlib.suppress(ConnectionError):
            while not socket.closed:
                entries = self.feed.since(last_seen_number)
                if entries is None:
                    await socket.send_json({"kind": "reset"})
                    return
                if entries:
                    await socket.send_json({"kind": "entries", "entries": entries})
                    last_seen_number = int(entries[-1]["n"])
                await self.feed.wait(last_seen_number)


def _as_sentence(text: str) -> str:
    return f"{text[:1].upper()}{text[1:]}."
