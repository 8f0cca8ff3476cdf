"""HTTP servers of our own: whoever is refused is answered at once, and what they send is left alone.

The library would read a refused body to its end, and unpack it only to throw it away.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any

from aiohttp import web
from aiohttp.web_request import BaseRequest

from codemojex.settings import BadSettings

HEADER_BYTES = 64 * 1024
"""One request header. Browsers send the cookies of every application on a host, whatever its port."""

# Nobody who has business here packs what they send.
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
    """Serves one function, which is cancelled when its client goes away."""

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


async def listen(runner: web.AppRunner, host: str, port: int, variable: str) -> None:
    """Have ``runner``, which is set up, answer on ``host`` and ``port``; 0 is any port that is free.

    Args:
        variable: the setting that names the address.

    Raises:
        BadSettings: nothing can listen there.
    """
    try:
        await web.TCPSite(runner, host, port).start()
    except OSError as error:
        raise BadSettings(
            f"{variable}: nothing can listen on {host}:{port} ({error.strerror}). Name a free address."
        ) from error


async def _part(request: BaseRequest, response: web.StreamResponse) -> None:
    """Say that the connection ends here, where a body was not read to its end: the rest of it will not be."""
    if not request.content.is_eof():
        response.force_close()
        response.headers["Connection"] = "close"
