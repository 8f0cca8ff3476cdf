"""What a listener's clients may cost, and the response to a client that exceeds it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from http import HTTPStatus

from ..limits import KIB

HEAD_BYTES = 64 * KIB
"""The request line and all headers. Browsers send the cookies of every application on a host, whatever its port."""

HEADER_BYTES = 16 * KIB
"""One header, other than ``Cookie``."""

MAX_HEADERS = 100

LARGE_HEAD_BYTES = 8 * KIB
MAX_LARGE_HEADS = 64
"""How many of a listener's connections may hold more than `LARGE_HEAD_BYTES` of headers at once."""

MAX_CHUNKS = 2_000
"""The chunks of a body without a length. Parsing costs CPU time for each one, however small it is."""

HEAD_S = 10.0
"""The time for a request's headers to arrive, from the connection's opening or from their first byte."""

IDLE_S = 130.0
"""The time between requests. Common proxies close an idle connection sooner, so they never reuse a closing one."""

PLAIN_TEXT = {"Content-Type": "text/plain; charset=utf-8"}


@dataclass(frozen=True, slots=True)
class Budget:
    """The limits that differ between listeners.

    Attributes:
        connections: how many may be open at once. Each takes one of the process's files.
        body_bytes: the size of a request's body.
        body_s: the time for a body to arrive.
    """

    connections: int
    body_bytes: int = 0
    body_s: float = 10.0


class Refusal(Exception):
    """A request that is rejected with an error status. The message is for the client, and never quotes the request."""

    def __init__(self, status: HTTPStatus, message: str) -> None:
        super().__init__(message)
        self.status = status


def response_head(status: int, headers: Mapping[str, str]) -> bytes:
    """Encode the status line and headers of a connection's last response."""
    lines = [f"HTTP/1.1 {status} {HTTPStatus(status).phrase}"]
    lines += [f"{name}: {value}" for name, value in {**headers, "Connection": "close"}.items()]
    return "\r\n".join([*lines, "\r\n"]).encode()


def last_response(status: int, body: bytes, headers: Mapping[str, str]) -> bytes:
    """Encode a whole response, after which the connection closes."""
    return response_head(status, {**headers, "Content-Length": str(len(body))}) + body
