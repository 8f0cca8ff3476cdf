"""Record everything that the Mini App's API sends during a test."""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator, Callable, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import aiohttp

from codemojex.local.miniapp_client import ApiError, MiniAppClient, Response, StreamEvent


@dataclass(frozen=True, slots=True)
class Received:
    """A response or a stream event.

    Attributes:
        at: when it arrived, on the game's clock.
        player_id: the player who received it.
        request: the method and path.
        sent: the request's body.
        response: the HTTP response. A stream event is recorded as a response with status 200 and no headers.
    """

    at: datetime
    player_id: int
    request: str
    sent: Any
    response: Response


class RecordingClient(MiniAppClient):
    """A client that never retries, and passes the request line, its body and each response or event to ``record``."""

    def __init__(
        self,
        http: aiohttp.ClientSession,
        url: str,
        init_data: str | None,
        record: Callable[[str, Any, Response], None],
    ) -> None:
        super().__init__(http, url, init_data, retry_s=0)
        self._record = record

    async def send(
        self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None
    ) -> Response:
        """Send a request and record the response."""
        response = await super().send(method, path, body, headers)
        self._record(f"{method} {path}", body, response)
        return response

    @contextlib.asynccontextmanager
    async def stream(self, game_id: int | None = None) -> AsyncIterator[AsyncIterator[StreamEvent]]:
        """Open an event stream and record its events, or the error response if the API refuses to open it."""
        async with contextlib.AsyncExitStack() as stack:
            try:
                events = await stack.enter_async_context(super().stream(game_id))
            except ApiError as error:
                self._record("GET api/events", None, error.response)
                raise
            recorded_events = (self._record_event(event) async for event in events)
            yield await stack.enter_async_context(contextlib.aclosing(recorded_events))

    def _record_event(self, event: StreamEvent) -> StreamEvent:
        self._record(f"event {event.name}", None, Response(200, {}, event.body))
        return event
