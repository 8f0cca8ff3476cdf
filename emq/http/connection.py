"""An asyncio protocol between a socket and an HTTP parser that enforces size and time limits on requests.

The parser receives one request at a time, after its headers have fully arrived and passed the size checks. The server
must call `Connection.finish` when the response is ready.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum, auto
from http import HTTPStatus
from typing import cast

from ..limits import KIB
from .budget import (
    HEAD_BYTES,
    HEAD_TIMEOUT_S,
    HEADER_BYTES,
    IDLE_TIMEOUT_S,
    LARGE_HEAD_BYTES,
    MAX_CHUNKS,
    MAX_HEADERS,
    MAX_LARGE_HEADS,
    Budget,
    Refusal,
)

_END_OF_HEAD = re.compile(rb"\n\r?\n")
# Used only to find the length of the body. Rejecting conflicting length headers is left to the parser.
_FRAMING_HEADER = re.compile(rb"\n(?:content-length:[ \t]*0*(\d{1,19})|transfer-encoding:)", re.IGNORECASE)
_CHUNK_FRAMING_BYTES = 8
_CLOSE_TIMEOUT_S = 1.0


def connection_limit_error() -> Refusal:
    """Return the 503 error that a listener sends at its connection limit."""
    return Refusal(HTTPStatus.SERVICE_UNAVAILABLE, "the server has too many connections; try again")


@dataclass(slots=True)
class Connections:
    """The connections of one listener.

    Attributes:
        render: encodes the response to a refused request.
        waiting: the connections waiting for client data, longest wait first. Closing them interrupts no work.
        large: the connections with more than `LARGE_HEAD_BYTES` of headers.
    """

    budget: Budget
    render: Callable[[Refusal], bytes]
    open: set[Connection] = field(default_factory=set)
    waiting: dict[Connection, None] = field(default_factory=dict)
    large: set[Connection] = field(default_factory=set)


class _State(Enum):
    HEAD = auto()  # new, or receiving headers
    REQUEST = auto()  # the headers have been passed to the parser
    IDLE = auto()  # answered, and open for another request
    CLOSING = auto()


class Connection(asyncio.Protocol):
    """A client connection that enforces size and time limits before passing data to the HTTP parser.

    Args:
        parser: the protocol that parses and answers requests.
    """

    _transport: asyncio.Transport

    def __init__(self, parser: asyncio.Protocol, connections: Connections) -> None:
        self._parser = parser
        self._connections = connections
        self._loop = asyncio.get_running_loop()
        self._state = _State.HEAD
        self._deadline: asyncio.TimerHandle | None = None
        self._buffer = bytearray()  # the start of the next request
        self._body_bytes_left = 0
        self._chunk_lines_left: int | None = None  # None unless the body is chunked
        self._is_reusable = True

    @property
    def awaits_body(self) -> bool:
        """Whether part of a body with a declared length has yet to arrive."""
        return self._state is _State.REQUEST and self._body_bytes_left > 0 and self._chunk_lines_left is None

    def finish(self, *, keep_alive: bool) -> bool:
        """End the current request. Return False if the server must close the connection after the response."""
        if self._state is _State.CLOSING or self._transport.is_closing():
            return False
        is_reusable = (
            keep_alive and self._is_reusable and not self._body_bytes_left and self._state is _State.REQUEST
        )
        self._state = _State.IDLE if is_reusable else _State.CLOSING
        self._wait_for_client(IDLE_TIMEOUT_S)
        if is_reusable and self._buffer:
            # Process the buffered next request later, once this response has been written.
            self._loop.call_soon(self.data_received, b"")
        return is_reusable

    def evict(self, refusal: Refusal) -> None:
        """Close a connection that is waiting for client data. Send ``refusal`` if the client expects a response."""
        self._close(refusal if self._state in (_State.HEAD, _State.REQUEST) else None)

    def abort(self) -> None:
        """Close the connection, and discard any unsent data."""
        self._transport.abort()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        self._wait_for_client(HEAD_TIMEOUT_S)
        self._parser.connection_made(transport)

    def connection_lost(self, exc: Exception | None) -> None:
        self._state = _State.CLOSING
        self._set_deadline(None)
        self._connections.open.discard(self)
        self._connections.large.discard(self)
        self._connections.waiting.pop(self, None)
        self._parser.connection_lost(exc)

    def data_received(self, data: bytes) -> None:
        try:
            if self._state is _State.REQUEST:
                if body := self._take_body(data):
                    self._parser.data_received(body)
            elif self._state is not _State.CLOSING:
                self._receive_head(data)
        except Refusal as refusal:
            self._close(refusal)

    def eof_received(self) -> bool | None:
        return self._parser.eof_received()

    def pause_writing(self) -> None:
        self._parser.pause_writing()

    def resume_writing(self) -> None:
        self._parser.resume_writing()

    def _receive_head(self, data: bytes) -> None:
        searched_bytes = len(self._buffer) if self._state is _State.HEAD else 0
        self._buffer += data
        if self._buffer.startswith((b"\r", b"\n")):  # HTTP allows blank lines before a request
            self._buffer = self._buffer.lstrip(b"\r\n")
        if not self._buffer:
            return
        if not self._buffer[:1].isalpha():
            raise Refusal(HTTPStatus.BAD_REQUEST, "the request must be plain HTTP")
        end = _END_OF_HEAD.search(self._buffer, max(0, searched_bytes - 2), HEAD_BYTES)
        self._check_head_size(end.end() if end else len(self._buffer))
        if end:
            head, rest = bytes(self._buffer[: end.end()]), bytes(self._buffer[end.end() :])
            self._buffer.clear()
            self._begin_request(head)
            self._parser.data_received(head + self._take_body(rest))
        elif self._state is _State.IDLE:
            self._state = _State.HEAD
            self._set_deadline(HEAD_TIMEOUT_S)

    def _check_head_size(self, head_bytes: int) -> None:
        if head_bytes > HEAD_BYTES:
            raise Refusal(
                HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE,
                f"the headers must total at most {HEAD_BYTES // KIB} KiB; clear this host's cookies",
            )
        large_connections = self._connections.large
        if head_bytes > LARGE_HEAD_BYTES and self not in large_connections:
            if len(large_connections) >= MAX_LARGE_HEADS:
                raise connection_limit_error()
            large_connections.add(self)
            # Close after the response, or the parser would keep these large headers in memory while idle.
            self._is_reusable = False

    def _begin_request(self, head: bytes) -> None:
        _check_headers(head)
        self._state = _State.REQUEST
        self._set_deadline(None)
        self._body_bytes_left = 0
        if framing := _FRAMING_HEADER.search(head):
            limit = self._connections.budget.body_bytes
            if framing[1] is None:
                self._body_bytes_left = limit + (MAX_CHUNKS + 1) * _CHUNK_FRAMING_BYTES
                self._chunk_lines_left = 2 * (MAX_CHUNKS + 1)
            else:
                # Pass on one byte over the limit, so that the server detects an oversized body.
                self._body_bytes_left = min(int(framing[1]), limit + 1)
            if framing[1] is None or self._body_bytes_left > limit:
                # The end of a chunked or oversized body is not tracked, so the next request could not be found.
                self._is_reusable = False

    def _take_body(self, data: bytes) -> bytes:
        """Return the part of ``data`` that belongs to the current request, and keep the rest for later."""
        body, rest = data[: self._body_bytes_left], data[self._body_bytes_left :]
        self._body_bytes_left -= len(body)
        if self._chunk_lines_left is not None:
            self._chunk_lines_left -= body.count(b"\r\n")
            if self._chunk_lines_left < 0 or rest:
                raise Refusal(
                    HTTPStatus.REQUEST_ENTITY_TOO_LARGE,
                    f"the body must be at most {self._connections.budget.body_bytes:,} bytes, "
                    f"in at most {MAX_CHUNKS:,} chunks",
                )
        if not self._body_bytes_left:
            self._connections.waiting.pop(self, None)
        if len(self._buffer) + len(rest) > LARGE_HEAD_BYTES:
            # Too much pipelined data to buffer. Close after this response; the client must resend the other requests.
            self._is_reusable = False
        if self._is_reusable:
            self._buffer += rest
        return body

    def _wait_for_client(self, seconds: float) -> None:
        self._connections.waiting.pop(self, None)
        self._connections.waiting[self] = None
        self._set_deadline(seconds)

    def _set_deadline(self, seconds: float | None) -> None:
        if self._deadline is not None:
            self._deadline.cancel()
        self._deadline = None if seconds is None else self._loop.call_later(seconds, self._expire)

    def _expire(self) -> None:
        # Send a 408 only if part of a request has arrived. Browsers and proxies open connections in advance, and would
        # mistake an unsolicited 408 for the response to their next request.
        timeout_error = Refusal(
            HTTPStatus.REQUEST_TIMEOUT, f"the headers must arrive within {HEAD_TIMEOUT_S:g} seconds"
        )
        self._close(timeout_error if self._state is _State.HEAD and self._buffer else None)

    def _close(self, refusal: Refusal | None) -> None:
        self._state = _State.CLOSING
        self._buffer.clear()
        if refusal is None or self._transport.is_closing():
            self.abort()
            return
        self._transport.write(self._connections.render(refusal))
        self._transport.close()
        self._set_deadline(_CLOSE_TIMEOUT_S)  # close() would wait forever if the client never reads


def _check_headers(head: bytes) -> None:
    if head.count(b"\n") > MAX_HEADERS + 2:
        raise Refusal(HTTPStatus.BAD_REQUEST, f"the request must have at most {MAX_HEADERS} headers")
    if len(head) > HEADER_BYTES and any(
        len(line) > HEADER_BYTES and line[:7].lower() != b"cookie:" for line in head.splitlines()
    ):
        raise Refusal(
            HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE,
            f"the URL and each header must be at most {HEADER_BYTES // KIB} KiB",
        )
