"""``GET api/events``: server-sent events with the current game and room.

Some proxies pass a response on only once it is complete. With ``after=CURSOR``, the response therefore ends at the
first change (long polling). An idle player then costs one request and one read of the snapshots every 25 seconds, which
makes 200 requests a second for 5,000 players.
"""

from __future__ import annotations

import asyncio
import hashlib
import time

from aiohttp import web

from codemojex.game.refusals import GameRefused
from codemojex.miniapp import serializers
from codemojex.miniapp.call import Call
from codemojex.miniapp.errors import ApiError, error_object
from codemojex.miniapp.push.reads import Watch
from codemojex.miniapp.push.stream import Stream
from codemojex.miniapp.responses import DEFAULT_HEADERS, dumps
from codemojex.play.actions.types import RateLimitKind
from codemojex.store.errors import StoreDown

PING_INTERVAL_S = 15.0
"""The ping interval on an idle stream. Pings stop proxies from closing it, and let clients detect a dead connection."""

LONG_POLL_S = 25.0
"""How long a long poll waits for a change. It is below the 30 seconds for which a proxy must allow silence."""

WRITE_TIMEOUT_S = 30.0
"""How long a client may leave its socket's buffers full before it is disconnected."""

_HEADERS = {
    **DEFAULT_HEADERS,
    "Content-Type": "text/event-stream",
    "Cache-Control": "no-store, no-transform",  # a proxy that compresses the stream also buffers it
    "X-Accel-Buffering": "no",  # turns off response buffering in nginx
}
_PING = b": ping\n\n"


async def stream_events(call: Call) -> web.StreamResponse:
    """Stream the current snapshots, then every change. A refusal before the first event becomes an HTTP error."""
    services, game_id = call.services, call.query_number("game")
    services.runner.charge(call.actor, [RateLimitKind.TAP])
    watch = Watch(call.actor, game_id)
    with services.hub.open(watch, call.launch.expires_at) as stream:
        sender = _Sender(call, stream)
        first_chunk = await sender.changes()
        if (cursor := call.request.query.get("after")) is not None:
            return web.Response(body=await sender.long_poll(cursor), headers=_HEADERS)
        response = web.StreamResponse(headers=_HEADERS)
        try:
            await response.prepare(call.request)
            await sender.run(response, first_chunk)
        except (ConnectionError, TimeoutError):
            if call.request.transport is not None:
                call.request.transport.abort()  # closing would wait for the client to read the buffer
    return response


class _Sender:
    """Writes server-sent events to one client whenever its game or room changes."""

    def __init__(self, call: Call, stream: Stream) -> None:
        self._call = call
        self._stream = stream
        self._sent_events: dict[str, bytes] = {}

    async def run(self, response: web.StreamResponse, data: bytes) -> None:
        """Write ``data`` and then every change, until the stream is closed or the player loses access."""
        try:
            while data:
                await _write(response, data)
                data = await self._next_chunk(PING_INTERVAL_S)
        except (ApiError, GameRefused) as error:
            self._call.services.stats.errors[error.reason] += 1
            await _write(response, _encode_event("error", error_object(error, self._call.language)))

    async def long_poll(self, cursor: str) -> bytes:
        """Wait until the snapshots differ from those that ``cursor`` stands for. Return them, and the next cursor.

        The cursor is a digest of the snapshots, so any process can answer the next poll.
        """
        if cursor == self._cursor():
            await self._next_chunk(LONG_POLL_S)
        snapshots = b"" if cursor == self._cursor() else b"".join(self._sent_events.values())
        return snapshots + _encode_event("cursor", self._cursor())

    def _cursor(self) -> str:
        return hashlib.sha256(b"".join(self._sent_events.values())).hexdigest()[:16]

    async def changes(self) -> bytes:
        """Read the snapshots, and return the events for those that differ from the last ones sent."""
        call = self._call
        snapshot = await call.services.hub.read(self._stream)
        room = snapshot.outline.room
        current_events = {
            "room": _encode_event("room", room and serializers.room(room, call.language, call.services.bot))
        }
        if snapshot.game is not None:
            current_events = {
                "game": _encode_event("game", serializers.game(snapshot.game, call.language)),
                **current_events,
            }
        changed_events = [
            event for name, event in current_events.items() if event != self._sent_events.get(name)
        ]
        self._sent_events = current_events
        call.services.stats.events += len(changed_events)
        return b"".join(changed_events)

    async def _next_chunk(self, timeout_s: float) -> bytes:
        """Return the next events, a ping if there are none in time, or empty bytes once the stream is closed."""
        ping_at = time.monotonic() + timeout_s
        while (remaining_s := ping_at - time.monotonic()) > 0:
            was_woken = await self._stream.wait(remaining_s)
            if self._stream.closed:
                return b""
            await self._check_launch()
            try:
                if was_woken and (data := await self.changes()):
                    return data
            except StoreDown:
                continue  # the hub wakes the stream when the database is back
        return _PING

    async def _check_launch(self) -> None:
        """Check that the launch data has not expired and that the player is still in the group, if there is one."""
        services, launch = self._call.services, self._call.launch
        if launch.expires_at < services.runner.rules.clock():
            raise ApiError("auth_expired")
        await services.groups.actor(launch)


def _encode_event(name: str, data: object) -> bytes:
    """Encode an event. JSON escapes line breaks, so a player's name cannot terminate the event."""
    return b"event: %b\ndata: %b\n\n" % (name.encode(), dumps(data))


async def _write(response: web.StreamResponse, data: bytes) -> None:
    async with asyncio.timeout(WRITE_TIMEOUT_S):
        await response.write(data)
