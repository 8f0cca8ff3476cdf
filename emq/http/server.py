"""A small HTTP server that answers one request on each connection."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from dataclasses import dataclass
from http import HTTPStatus
from typing import cast
from urllib.parse import SplitResult, urlsplit

from ..errors import MalformedArgument
from ..support.background import cancel_and_wait, start_task
from .budget import HEAD_BYTES, PLAIN_TEXT_HEADERS, Budget, Refusal, closing_response
from .connection import Connection
from .listener import Listener, bind

WRITE_TIMEOUT_S = 30.0
"""How long a client may leave its socket's buffers full before it is disconnected."""


@dataclass(frozen=True, slots=True)
class Exchange:
    """A request whose body has not been read yet, with methods to read the body and send the response.

    Attributes:
        headers: the request headers, by lowercase name. The values of a repeated header are joined.
    """

    method: str
    url: SplitResult
    headers: Mapping[str, str]
    _reader: asyncio.StreamReader
    _writer: asyncio.StreamWriter
    _server: _Server

    def body_length(self) -> int:
        """Return the size of the body.

        Raises:
            Refusal: the length is invalid or unknown, or exceeds the limit.
        """
        declared_length, limit = self.headers.get("content-length", "0"), self._server.budget.body_bytes
        if not (declared_length.isascii() and declared_length.isdigit()):
            raise Refusal(HTTPStatus.BAD_REQUEST, "Content-Length must be a number")
        if len(declared_length) > 19 or int(declared_length) > limit or "transfer-encoding" in self.headers:
            raise Refusal(
                HTTPStatus.REQUEST_ENTITY_TOO_LARGE,
                f"the body must have a Content-Length of at most {limit:,} bytes",
            )
        return int(declared_length)

    async def body(self) -> bytes:
        """Read the body.

        Raises:
            Refusal: the body is too large, or arrives too slowly.
        """
        seconds = self._server.budget.body_s
        try:
            async with asyncio.timeout(seconds):
                return await self._reader.readexactly(self.body_length())
        except TimeoutError:
            raise Refusal(
                HTTPStatus.REQUEST_TIMEOUT, f"the body must arrive within {seconds:g} seconds"
            ) from None

    async def send(self, status: int, body: bytes, headers: Mapping[str, str]) -> None:
        """Send the whole response."""
        await self.write(closing_response(status, body, {**self._server.headers, **headers}))

    async def write(self, data: bytes) -> None:
        """Send part of the response.

        Raises:
            ConnectionError: the client has disconnected, or has stopped reading.
        """
        if self._writer.is_closing():
            raise ConnectionResetError
        self._writer.write(data)
        try:
            async with asyncio.timeout(WRITE_TIMEOUT_S):
                await self._writer.drain()
        except TimeoutError:
            self._writer.transport.abort()
            raise ConnectionResetError from None


Handler = Callable[[Exchange], Awaitable[None]]


@contextlib.asynccontextmanager
async def serving(
    handle: Handler, host: str, port: int, budget: Budget, headers: Mapping[str, str]
) -> AsyncIterator[int]:
    """Serve requests for the duration of the block, and yield the port in use.

    Args:
        handle: answers a request, or raises `Refusal`.
        headers: sent with every response.

    Raises:
        MalformedArgument: the address is unavailable.
    """
    server = _Server(handle, budget, headers)
    try:
        listener = Listener(await bind(host, port), budget, server.protocol, server.render)
    except OSError as error:
        raise MalformedArgument(
            f"cannot listen on {host}:{port} ({error.strerror}): choose a free port"
        ) from error
    try:
        yield listener.address[1]
    finally:
        await listener.close()
        await cancel_and_wait(*server.tasks)


class _Server:
    def __init__(self, handle: Handler, budget: Budget, headers: Mapping[str, str]) -> None:
        self.budget = budget
        self.headers = headers
        self.tasks: set[asyncio.Task[None]] = set()
        self._handle = handle

    def protocol(self) -> asyncio.Protocol:
        return asyncio.StreamReaderProtocol(asyncio.StreamReader(HEAD_BYTES), self._on_connected)

    def render(self, refusal: Refusal) -> bytes:
        return closing_response(
            refusal.status, f"{refusal}\n".encode(), {**self.headers, **PLAIN_TEXT_HEADERS}
        )

    def _on_connected(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        task = start_task(self._serve(reader, writer))
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        connection = cast(Connection, writer.transport.get_protocol())
        try:
            await self._handle(Exchange(*await _read_head(reader), reader, writer, self))
        except Refusal as refusal:
            if not writer.is_closing():
                writer.write(self.render(refusal))
        except (OSError, asyncio.IncompleteReadError):
            pass  # the client has disconnected
        finally:
            if not writer.is_closing():
                connection.finish(keep_alive=False)
                writer.close()


async def _read_head(reader: asyncio.StreamReader) -> tuple[str, SplitResult, dict[str, str]]:
    """Return a request's method, URL and headers.

    This avoids ``http.client.parse_headers``, which takes quadratic time on some values of ``Content-Type``.
    """
    lines = []
    while line := (await reader.readuntil(b"\n")).rstrip(b"\r\n"):
        lines.append(line.decode("latin-1"))
    headers: dict[str, str] = {}
    try:
        request_line, *fields = lines
        method, target, _ = request_line.split(" ")
        for field in fields:
            name, value = field.split(":", 1)
            name, value = name.lower(), value.strip(" \t")
            separator = "; " if name == "cookie" else ", "
            headers[name] = f"{headers[name]}{separator}{value}" if name in headers else value
        return method, urlsplit(target), headers
    except ValueError:
        raise Refusal(HTTPStatus.BAD_REQUEST, "the request must be valid HTTP") from None
