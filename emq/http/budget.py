"""Resource limits for HTTP clients, and the error responses for requests that exceed them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from http import HTTPStatus

from ..limits import KIB

HEAD_BYTES = 64 * KIB
"""The maximum size of the request line and all headers.

It is large because browsers send the cookies of every application on a host, regardless of port.
"""

HEADER_BYTES = 16 * KIB
"""The maximum size of one header, other than ``Cookie``."""

MAX_HEADERS = 100

LARGE_HEAD_BYTES = 8 * KIB
MAX_LARGE_HEADS = 64
"""How many of a listener's connections may hold more than `LARGE_HEAD_BYTES` of headers at once."""

MAX_CHUNKS = 2_000
"""The maximum number of chunks in a chunked body. Each chunk costs CPU time to parse, however small it is."""

HEAD_TIMEOUT_S = 10.0
"""The timeout for receiving headers. It starts when the connection opens or, on a reused one, at the first byte."""

IDLE_TIMEOUT_S = 130.0
"""The keep-alive timeout. Common proxies time out sooner, so they never reuse a connection that is being closed."""

PLAIN_TEXT_HEADERS = {"Content-Type": "text/plain; charset=utf-8"}


@dataclass(frozen=True, slots=True)
class Budget:
    """The configurable limits of one HTTP listener.

    Attributes:
        connections: the maximum number of open connections. Each uses a file descriptor.
        body_bytes: the maximum size of a request body.
        body_s: the timeout for receiving a request body.
    """

    connections: int
    body_bytes: int = 0
    body_s: float = 10.0


class Refusal(Exception):
    """Raised to reject a request with an HTTP error status.

    The message is sent to the client, and must not quote the request.
    """

    def __init__(self, status: HTTPStatus, message: str) -> None:
        super().__init__(message)
        self.status = status


def response_head(status: int, headers: Mapping[str, str]) -> bytes:
    """Encode a response's status line and headers, including ``Connection: close``."""
    lines = [f"HTTP/1.1 {status} {HTTPStatus(status).phrase}"]
    lines += [f"{name}: {value}" for name, value in {**headers, "Connection": "close"}.items()]
    return "\r\n".join([*lines, "\r\n"]).encode()


def closing_response(status: int, body: bytes, headers: Mapping[str, str]) -> bytes:
    """Encode a whole response, after which the connection closes."""
    return response_head(status, {**headers, "Content-Length": str(len(body))}) + body
