"""Serve an aiohttp application with limits on connections, headers and bodies.

`emq.http` limits the connections and the headers. A handler does its cheap checks first, and then calls `read_body`.
"""

from __future__ import annotations

import asyncio
import errno
from collections.abc import Callable
from functools import partial
from http import HTTPStatus
from typing import cast

from aiohttp import web
from aiohttp.http_exceptions import HttpProcessingError, LineTooLong

from codemojex.config.settings import BadSettings
from codemojex.net.http_server import MAX_URL_BYTES, PARSER_OPTIONS, Handler, app_runner, handler_runner
from emq.http.budget import Budget, Refusal, closing_response
from emq.http.connection import Connection
from emq.http.listener import Listener, bind

__all__ = ["Budget", "HttpListener", "Refusal", "read_body"]

Refuse = Callable[[Refusal], web.Response]


def _plain_refusal(refusal: Refusal) -> web.Response:
    # The webhook and metrics endpoints are documented to answer oversized headers with status 400 rather than 431.
    is_oversized = refusal.status == HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE
    return web.Response(status=400 if is_oversized else refusal.status, text=f"{refusal}\n")


class HttpListener:
    """An HTTP server for an aiohttp application or a single handler function.

    A handler function is cancelled if its client disconnects.

    Args:
        stop_s: how long `close` waits for requests in flight. aiohttp waits that long again after cancelling them.
        refuse: returns the response to a request that is malformed or exceeds the budget, including when the handler
            raises `Refusal`.

    Attributes:
        listener: the object that accepts connections; None while the server is not listening.
    """

    def __init__(
        self, app: web.Application | Handler, budget: Budget, stop_s: float, refuse: Refuse = _plain_refusal
    ) -> None:
        self.listener: Listener | None = None
        self._budget = budget
        self._refuse = refuse
        self._runner = (
            app_runner(app, stop_s)
            if isinstance(app, web.Application)
            else handler_runner(app, stop_s, budget.body_bytes)
        )

    async def listen(self, host: str, port: int, variable: str) -> tuple[str, int]:
        """Start serving, and return the host and port in use. Port 0 picks a free one.

        Args:
            variable: the name of the setting that the address comes from, for the error message.

        Raises:
            BadSettings: the address is unavailable.
        """
        try:
            sockets = await bind(host, port)
        except OSError as error:
            fix = (
                "If this bot is already running, for example as a service, stop it. Otherwise choose a free address."
                if error.errno == errno.EADDRINUSE
                else "Choose another address."
            )
            raise BadSettings(
                f"{variable}: cannot listen on {host}:{port} ({error.strerror}). {fix}"
            ) from error
        await self._runner.setup()
        parser = partial(_Parser, cast(web.Server, self._runner.server), self._refuse)
        self.listener = Listener(sockets, self._budget, parser, self._render)
        return self.listener.address

    async def close(self) -> None:
        """Stop listening, let the requests in flight finish, and close every connection."""
        listener, self.listener = self.listener, None
        if listener is not None:
            await listener.stop()
            await self._runner.cleanup()
            await listener.close()

    def _render(self, refusal: Refusal) -> bytes:
        response = self._refuse(refusal)
        return closing_response(response.status, cast(bytes, response.body), response.headers)


class _Parser(web.RequestHandler):
    """The aiohttp protocol that parses and answers the requests of one `Connection`."""

    __slots__ = ("_refuse",)

    def __init__(self, server: web.Server, refuse: Refuse) -> None:
        super().__init__(server, loop=asyncio.get_running_loop(), **PARSER_OPTIONS)
        self._refuse = refuse

    async def finish_response(
        self, request: web.BaseRequest, resp: web.StreamResponse, start_time: float | None
    ) -> tuple[web.StreamResponse, bool]:
        if self.transport is not None:
            connection = cast(Connection, self.transport.get_protocol())
            if not connection.finish(keep_alive=request.keep_alive and resp.keep_alive is not False):
                resp.force_close()
        return await super().finish_response(request, resp, start_time)

    def handle_error(
        self,
        request: web.BaseRequest,
        status: int = 500,
        exc: BaseException | None = None,
        message: str | None = None,
    ) -> web.StreamResponse:
        """Reject a malformed request without logging it.

        By default, aiohttp would log a traceback that quotes a header, which may contain a secret.
        """
        if isinstance(exc, LineTooLong):
            exc = Refusal(
                HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE, f"the URL must be at most {MAX_URL_BYTES:,} bytes"
            )
        elif isinstance(exc, HttpProcessingError):
            exc = Refusal(HTTPStatus.BAD_REQUEST, "the request must be valid HTTP")
        if not isinstance(exc, Refusal):
            return super().handle_error(request, status, exc, message)
        response = self._refuse(exc)
        response.force_close()
        return response


async def read_body(request: web.BaseRequest, budget: Budget) -> bytes:
    """Return the body of a request, which is empty if it has none.

    Raises:
        Refusal: the body is too large, too slow or incomplete.
    """
    if not request.body_exists:
        return b""
    body, limit = bytearray(), budget.body_bytes
    declared_length = request.content_length or 0
    try:
        async with asyncio.timeout(budget.body_s):
            while max(declared_length, len(body)) <= limit and (chunk := await request.content.readany()):
                body += chunk
    except TimeoutError:
        raise Refusal(
            HTTPStatus.REQUEST_TIMEOUT, f"the body must arrive within {budget.body_s:g} seconds"
        ) from None
    except (HttpProcessingError, web.RequestPayloadError, OSError):
        raise Refusal(HTTPStatus.BAD_REQUEST, "the body is incomplete or wrongly framed") from None
    if max(declared_length, len(body)) > limit:
        raise Refusal(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, f"the body must be at most {limit:,} bytes")
    return bytes(body)
