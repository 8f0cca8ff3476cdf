"""Shared setup for the HTTP servers. A rejected request is answered at once, and its body is not read.

By default, aiohttp would read and decompress a rejected body only to discard it.
"""

from __future__ import annotations

import asyncio
import os
import socket
from collections.abc import Awaitable, Callable
from typing import Any

from aiohttp import web
from aiohttp.http import HttpProcessingError
from aiohttp.web_request import BaseRequest

from codemojex.settings import BadSettings

HEADER_BYTES = 64 * 1024
"""One request header. Browsers send the cookies of every application on a host, whatever its port."""

MAX_HEADERS = 64
"""The number of headers in a request to a `public_runner`."""

# Longer than common proxies keep an idle connection, so that they do not reuse one that is being closed.
_IDLE_S = 130.0
# After a restart, every client reconnects at once.
_BACKLOG = 2_048
# uvloop accepts one connection per descriptor in each iteration of the event loop. A busy loop has few iterations, so
# with a single descriptor new connections would wait for seconds while open ones are served.
_DESCRIPTORS = 16

# No legitimate client compresses its requests.
_AS_IT_COMES: dict[str, Any] = {"auto_decompress": False, "lingering_time": 0.0, "access_log": None}


def app_runner(app: web.Application, stop_s: float, *, header_bytes: int = HEADER_BYTES) -> web.AppRunner:
    """Return a runner for ``app`` that gives requests in flight ``stop_s`` seconds at shutdown."""
    app.on_response_prepare.append(_part)
    return web.AppRunner(app, shutdown_timeout=stop_s, max_field_size=header_bytes, **_AS_IT_COMES)


def server_runner(
    handle: Callable[[BaseRequest], Awaitable[web.StreamResponse]],
    make_request: Callable[..., BaseRequest],
    stop_s: float,
) -> web.ServerRunner:
    """Return a runner for one handler function, which is cancelled if its client disconnects."""

    async def answer(request: BaseRequest) -> web.StreamResponse:
        response = await handle(request)
        await _part(request, response)
        return response

    server = web.Server(
        answer,
        request_factory=make_request,
        handler_cancellation=True,
        max_field_size=HEADER_BYTES,
        **_AS_IT_COMES,
    )
    return web.ServerRunner(server, shutdown_timeout=stop_s)


def public_runner(
    handle: Callable[[BaseRequest], Awaitable[web.StreamResponse]],
    malformed: Callable[[HttpProcessingError], web.StreamResponse],
    stop_s: float,
) -> web.ServerRunner:
    """Return a runner for a handler whose requests carry credentials. It is cancelled if its client disconnects.

    Args:
        malformed: returns the response to a request that is not valid HTTP. By default, aiohttp would log a
            traceback that quotes the offending header.
    """

    async def answer(request: BaseRequest) -> web.StreamResponse:
        response = await handle(request)
        await _part(request, response)
        return response

    class Connection(web.RequestHandler):
        __slots__ = ()

        def handle_error(
            self,
            request: BaseRequest,
            status: int = 500,
            exc: BaseException | None = None,
            message: str | None = None,
        ) -> web.StreamResponse:
            if not isinstance(exc, HttpProcessingError):
                return super().handle_error(request, status, exc, message)
            response = malformed(exc)
            response.force_close()
            return response

    class Server(web.Server):
        def __call__(self) -> web.RequestHandler:
            return Connection(
                self,
                loop=asyncio.get_running_loop(),
                keepalive_timeout=_IDLE_S,
                max_field_size=HEADER_BYTES,
                max_headers=MAX_HEADERS,
                **_AS_IT_COMES,
            )

    return web.ServerRunner(Server(answer, handler_cancellation=True), shutdown_timeout=stop_s)


async def listen(
    runner: web.BaseRunner, host: str, port: int, variable: str, *, public: bool = False
) -> None:
    """Make ``runner``, which must be set up, listen on ``host`` and ``port``. Port 0 picks a free one.

    Args:
        variable: the setting that names the address.
        public: expect many new connections a second.

    Raises:
        BadSettings: the address is unavailable.
    """
    try:
        if public:
            await _listen_many_times(runner, host, port)
        else:
            await web.TCPSite(runner, host, port, backlog=_BACKLOG).start()
    except OSError as error:
        # The text of a bind error repeats the address. A lookup error has no system error number.
        cause = (
            error.strerror
            if isinstance(error, socket.gaierror) or not error.errno
            else os.strerror(error.errno)
        )
        raise BadSettings(
            f"{variable}: cannot listen on {host}:{port} ({cause}). Choose a free address."
        ) from error


async def _listen_many_times(runner: web.BaseRunner, host: str, port: int) -> None:
    found = await asyncio.get_running_loop().getaddrinfo(host, port, type=socket.SOCK_STREAM)
    for family, _, _, _, address in dict.fromkeys(found):
        with socket.create_server(address, family=family) as bound:
            for _ in range(_DESCRIPTORS):
                await web.SockSite(runner, bound.dup(), backlog=_BACKLOG).start()


async def _part(request: BaseRequest, response: web.StreamResponse) -> None:
    """Close the connection after this response if the request's body was not fully read."""
    if not request.content.is_eof():
        response.force_close()
        response.headers["Connection"] = "close"
