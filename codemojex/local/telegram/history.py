"""Keep a numbered log of the bot's actions, and stream new events to subscribers."""

from __future__ import annotations

import asyncio
import weakref
from collections import deque
from collections.abc import AsyncIterator
from itertools import islice

from codemojex.local.telegram.model import Event

_MAX_EVENTS = 50_000
_PAGE_SIZE = 1_000
_MAX_WAIT_S = 50.0


class History:
    """A bounded log of the bot's latest actions, numbered in sequence."""

    def __init__(self) -> None:
        self._events: deque[Event] = deque(maxlen=_MAX_EVENTS)
        self._next_number = 0
        self._new_event = asyncio.Event()

    def note(self, event: Event) -> None:
        """Record an event if the bot caused it."""
        if event.by is None:
            self._events.append(event)
            self._next_number += 1
            self._new_event.set()

    async def after(self, since: int, wait_s: float) -> tuple[int, list[Event]]:
        """Return the next sequence number to ask for, and up to 1,000 events starting at ``since``.

        Args:
            since: if negative, no events are returned, only the next number.
            wait_s: how long to wait if there are no such events yet.
        """
        if since < 0:
            return self._next_number, []
        if since >= self._next_number:
            self._new_event.clear()
            try:
                async with asyncio.timeout(min(wait_s, _MAX_WAIT_S)):
                    await self._new_event.wait()
            except TimeoutError:
                return self._next_number, []
        first_number = self._next_number - len(self._events)
        start = max(since, first_number)
        events = list(islice(self._events, start - first_number, start - first_number + _PAGE_SIZE))
        return start + len(events), events


class EventStream:
    """An async iterator over the events that occur after its creation."""

    def __init__(self) -> None:
        self._queue: asyncio.Queue[Event] = asyncio.Queue()

    def put(self, event: Event) -> None:
        self._queue.put_nowait(event)

    def __aiter__(self) -> AsyncIterator[Event]:
        return self

    async def __anext__(self) -> Event:
        return await self._queue.get()


class EventStreams:
    """Broadcasts events to the open streams. It holds weak references, so a stream never needs to be closed."""

    def __init__(self) -> None:
        self._refs: list[weakref.ref[EventStream]] = []

    def open(self) -> EventStream:
        """Open a stream. It is unsubscribed when it is garbage collected."""
        stream = EventStream()
        self._refs.append(weakref.ref(stream, self._refs.remove))
        return stream

    def put(self, event: Event) -> None:
        """Send an event to every open stream."""
        for ref in tuple(self._refs):
            stream = ref()
            if stream is not None:
                stream.put(event)
