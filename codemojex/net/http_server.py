"""The aiohttp setup shared by all HTTP servers. A rejected request is answered without reading its body.

By default, aiohttp would read and decompress a rejected body only to discard it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial
from types import MappingProxyType
from typing import Any, cast

from aiohttp import web

MAX_URL_BYTES = 8_190

MAX_LOCAL_HEADER_BYTES = 64 * 1024
"""The header size limit on a server without a `Budget`.

It is large because browsers send the cookies of every application that runs on the same host.
"""

PARSER_OPTIONS: MappingProxyType[str, Any] = MappingProxyType(
    {
        "auto_decompress": False,  # no legitimate client compresses its requests
        "lingering_time": 0.0,
        "access_log": None,
        "max_line_size": MAX_URL_BYTES,
        "max_field_size": MAX_LOCAL_HEADER_BYTES,
    }
)

Handler = Callable[[web.BaseRequest], Awaitable[web.StreamResponse]]

# aiohttp echoes these headers in an error response, and fails with status 500 if one is not valid text.
_QUOTED_HEADERS = ("Expect", "Upgrade", "Connection")


class _AppRunner(web.AppRunner):
    """An application runner that rejects requests with invalid text in one of `_QUOTED_HEADERS`.

    A middleware would run too late, after the router has handled ``Expect``.
    """

    async def setup(self) -> None:
        await super().setup()
        server = cast(web.Server, self.server)
        route = server.request_handler

        async def handle(request: web.BaseRequest) -> web.StreamResponse:
            for name in _QUOTED_HEADERS:
                if not request.headers.get(name, "").isascii():
                    raise web.HTTPBadRequest(text=f"the {name} header must be ASCII\n")
            return await route(request)

        server.request_handler = handle


def app_runner(app: web.Application, stop_s: float) -> web.AppRunner:
    """Return a runner for ``app`` that gives requests in flight ``stop_s`` seconds at shutdown."""
    app.on_response_prepare.append(_close_if_unread)
    return _AppRunner(app, shutdown_timeout=stop_s, **PARSER_OPTIONS)


def handler_runner(handle: Handler, stop_s: float, body_bytes: int) -> web.ServerRunner:
    """Return a runner for one handler function, which is cancelled if its client disconnects."""

    async def answer(request: web.BaseRequest) -> web.StreamResponse:
        response = await handle(request)
        await _close_if_unread(request, response)
        return response

    request = partial(web.BaseRequest, loop=asyncio.get_running_loop(), client_max_size=body_bytes)
    server = web.Server(answer, request_factory=request, handler_cancellation=True, **PARSER_OPTIONS)
    return web.ServerRunner(server, shutdown_timeout=stop_s)


def media_type(request: web.BaseRequest) -> str:
    """Return the request's ``Content-Type`` in lowercase, without parameters.

    Never use ``request.content_type``. Its parser is recursive, and takes seconds for a header of a few kilobytes.
    """
    return request.headers.get("Content-Type", "").partition(";")[0].strip().lower()


async def _close_if_unread(request: web.BaseRequest, response: web.StreamResponse) -> None:
    """Close the connection after this response if the request's body was not fully read."""
    if not request.content.is_eof():
        response.force_close()
        response.headers["Connection"] = "close"
