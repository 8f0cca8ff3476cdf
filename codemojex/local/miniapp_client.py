"""A client for the Mini App's HTTP API, used by tests and by the swarm's simulated players.

It retries requests and reopens event streams in the same way as the Mini App's page.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import random
import secrets
from collections.abc import AsyncGenerator, AsyncIterator, Iterable, Mapping
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any

import aiohttp

_REQUEST_TIMEOUT = aiohttp.ClientTimeout(total=15)
# The server pings every 15 seconds, so a stream that stays silent for much longer is dead.
_STREAM_TIMEOUT = aiohttp.ClientTimeout(sock_connect=15, sock_read=45)
_FIRST_BACKOFF_S, _MAX_BACKOFF_S = 0.05, 2.0
_NETWORK_ERRORS = (aiohttp.ClientError, TimeoutError)


@dataclass(frozen=True, slots=True)
class Response:
    """An HTTP response with its whole body."""

    status: int
    headers: Mapping[str, str]
    body: bytes

    @property
    def data(self) -> Any:
        """The body parsed as JSON, or None if it is empty."""
        return json.loads(self.body) if self.body else None


@dataclass(frozen=True, slots=True)
class StreamEvent:
    """A server-sent event: ``game``, ``room`` or ``error``."""

    name: str
    body: bytes

    @property
    def data(self) -> Any:
        """The event's data parsed as JSON."""
        return json.loads(self.body)


class ApiError(Exception):
    """The API refused a request.

    Attributes:
        response: the whole response.
        status: the HTTP status.
        reason: the API's stable error code, like ``already_tried``. Empty if the body is not an API error.
        message: the text for the player.
        retry_after_s: the ``Retry-After`` header, or 0.
    """

    def __init__(self, response: Response) -> None:
        try:
            error = response.data["error"]
            reason, message = error["reason"], error["message"]
        except (ValueError, KeyError, TypeError):
            reason, message = "", response.body[:200].decode(errors="replace")
        retry_after = response.headers.get("Retry-After", "")
        self.response = response
        self.status: int = response.status
        self.reason: str = reason
        self.message: str = message
        self.retry_after_s: float = float(retry_after) if retry_after.isdecimal() else 0.0
        super().__init__(f"{self.status} {self.reason}: {self.message}")

    @property
    def final(self) -> bool:
        """Whether the error is permanent, so that a retry cannot succeed."""
        return self.status != HTTPStatus.TOO_MANY_REQUESTS and self.status < HTTPStatus.INTERNAL_SERVER_ERROR


def open_http() -> aiohttp.ClientSession:
    """Create an HTTP connection pool that any number of clients can share.

    The pool has no size limit, because each event stream occupies a connection for as long as it is open.
    """
    return aiohttp.ClientSession(
        connector=aiohttp.TCPConnector(limit=0), cookie_jar=aiohttp.DummyCookieJar(), timeout=_REQUEST_TIMEOUT
    )


class MiniAppClient:
    """A Mini App API client that is authenticated as one player.

    Args:
        http: the connection pool, from `open_http`. The caller closes it.
        url: the base URL of the Mini App.
        init_data: the signed launch data. None sends no ``Authorization`` header.
        retry_s: how long to keep retrying after a network error, a timeout, 429 or 5xx. 0 never retries.

    Attributes:
        retries: the number of request retries and stream reconnections so far.
    """

    def __init__(
        self, http: aiohttp.ClientSession, url: str, init_data: str | None, *, retry_s: float = 60.0
    ) -> None:
        self.retries = 0
        self._http, self._url, self._retry_s = http, url.rstrip("/") + "/", retry_s
        self._headers = {} if init_data is None else {"Authorization": f"tma {init_data}"}

    async def send(
        self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None
    ) -> Response:
        """Send a request once and return the response, whatever its status.

        Args:
            path: relative to the page, like ``api/session``.
            body: sent as JSON; bytes are sent unchanged.
        """
        base_headers = (
            self._headers if body is None else {**self._headers, "Content-Type": "application/json"}
        )
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        async with self._http.request(
            method,
            self._url + path,
            data=data,
            headers={**base_headers, **headers} if headers else base_headers,
        ) as response:
            return Response(response.status, response.headers, await response.read())

    async def call(
        self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None
    ) -> Any:
        """Send a request and return the response's JSON. Retry after a network error, a timeout, 429 or 5xx.

        Raises:
            ApiError: the API refused the request, or still failed after ``retry_s``.
            aiohttp.ClientError, TimeoutError: the server was still unreachable after ``retry_s``.
        """
        backoff = _Backoff(self._retry_s)
        while True:
            try:
                response = await self.send(method, path, body, headers)
                if response.status < HTTPStatus.BAD_REQUEST:
                    return response.data
                raise ApiError(response)
            except (ApiError, *_NETWORK_ERRORS) as error:
                await backoff.wait_or_raise(error)
            self.retries += 1

    async def guess(self, game_id: int, symbols: Iterable[str], key: str | None = None) -> Any:
        """Submit a guess and return its receipt. Retries reuse the idempotency ``key``, which is random by default."""
        headers = {"Idempotency-Key": key or secrets.token_urlsafe(12)}
        return await self.call("POST", f"api/games/{game_id}/guesses", {"symbols": list(symbols)}, headers)

    @contextlib.asynccontextmanager
    async def stream(self, game_id: int | None = None) -> AsyncIterator[AsyncIterator[StreamEvent]]:
        """Open one event stream for the duration of the block. Iteration ends when the server closes it.

        Raises:
            ApiError: the API refused to open the stream.
        """
        url = self._url + ("api/events" if game_id is None else f"api/events?game={game_id}")
        async with self._http.get(url, headers=self._headers, timeout=_STREAM_TIMEOUT) as response:
            if response.status != HTTPStatus.OK:
                raise ApiError(Response(response.status, response.headers, await response.read()))
            async with contextlib.aclosing(_parse_events(response.content)) as events:
                yield events

    async def follow(self, game_id: int | None = None) -> AsyncGenerator[StreamEvent]:
        """Yield events, reopening the stream whenever it ends. Wrap the call in `contextlib.aclosing`.

        Raises:
            ApiError, aiohttp.ClientError, TimeoutError: for the same reasons as `call`. The ``retry_s`` period restarts
                whenever an event arrives.
        """
        backoff = _Backoff(self._retry_s)
        while True:
            try:
                async with self.stream(game_id) as events:
                    async for event in events:
                        backoff.reset()
                        yield event
                raise aiohttp.ServerDisconnectedError("the server closed the event stream")
            except (ApiError, *_NETWORK_ERRORS) as error:
                await backoff.wait_or_raise(error)
            self.retries += 1


class _Backoff:
    """Exponential backoff with jitter that gives up ``limit_s`` after the first failure."""

    def __init__(self, limit_s: float) -> None:
        self._limit_s = limit_s
        self.reset()

    def reset(self) -> None:
        self._delay_s = _FIRST_BACKOFF_S
        self._deadline: float | None = None

    async def wait_or_raise(self, error: Exception) -> None:
        now = asyncio.get_running_loop().time()
        if self._deadline is None:
            self._deadline = now + self._limit_s
        wait_s = self._delay_s * random.uniform(0.5, 1.0)
        if isinstance(error, ApiError):
            if error.final:
                raise error
            wait_s += error.retry_after_s
        if now + wait_s > self._deadline:
            raise error
        self._delay_s = min(self._delay_s * 2, _MAX_BACKOFF_S)
        await asyncio.sleep(wait_s)


async def _parse_events(content: aiohttp.StreamReader) -> AsyncGenerator[StreamEvent]:
    """Parse a ``text/event-stream``, skipping comments. An event cut off by the end of the stream is dropped."""
    name, data = "message", list[bytes]()
    async for raw_line in content:
        line = raw_line.rstrip(b"\r\n")
        field, _, value = line.partition(b":")
        if field == b"event":
            name = value.strip().decode()
        elif field == b"data":
            data.append(value.removeprefix(b" "))
        elif not line:
            if data:
                yield StreamEvent(name, b"\n".join(data))
            name, data = "message", []
