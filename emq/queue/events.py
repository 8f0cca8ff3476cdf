"""Publish and subscribe to job events on ``emq:{q}:events``.

Delivery is at most once. The client that changes a job's state publishes the event, after the server has confirmed the
change. Events are not stored, so a subscriber that is disconnected misses them. Read the queue or a database for
anything that must not be missed.

All of a server's databases share a channel. Each event therefore names its database, and a listener drops the events of
the others. An event without that mark, such as one from EchoMQ, reaches every listener.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import re
from collections import deque
from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass, field

from ..backoff import exponential
from ..connection.transport import Transport
from ..errors import Closed, EmqError
from ..ids import gate
from ..keys import Keyspace

log: logging.Logger = logging.getLogger("emq.events")

_DATABASE_FIELD = "_db"  # lua/shared/publish.lua writes it too

_NAME_FIELD = re.compile(r'"event"\s*:\s*"(\w+)"')
_JOB_FIELD = re.compile(r'"job"\s*:\s*"(\w+)"')


@dataclass(frozen=True, slots=True)
class Event:
    """A job event.

    Attributes:
        name: ``completed``, ``failed``, ``delayed``, ``cancelled``, ``progress``, or a custom name. ``failed`` is
            published for each failed attempt. Its ``outcome`` field is ``scheduled`` if the job will be retried, or
            ``dead`` if it will not.
        job: the JOB id.
        fields: any further fields, as text.
    """

    name: str
    job: str
    fields: Mapping[str, str] = field(default_factory=dict)


def encode_event(event: Event, database: int) -> str:
    """Encode an event as a JSON object of strings: ``event``, ``job``, its fields, and then its database."""
    data = {"event": event.name, "job": event.job, **{name: str(text) for name, text in event.fields.items()}}
    return json.dumps(data | {_DATABASE_FIELD: str(database)}, separators=(",", ":"))


def decode_event(data: bytes, database: int) -> Event | None:
    """Decode an event. Return ``None`` if the message is no event, or belongs to another database.

    If another client sent invalid JSON, only the name and the job id are extracted.
    """
    text = data.decode(errors="replace")
    try:
        message = json.loads(text)
    except ValueError:
        name, job = _NAME_FIELD.search(text), _JOB_FIELD.search(text)
        return Event(name[1], job[1] if job else "") if name else None
    if not isinstance(message, dict) or not isinstance(message.get("event"), str):
        return None
    if message.pop(_DATABASE_FIELD, str(database)) != str(database):
        return None
    extra_fields = {name: str(value) for name, value in message.items() if name not in ("event", "job")}
    return Event(message["event"], str(message.get("job", "")), extra_fields)


class Events:
    """Publish or subscribe to the events of one queue.

    ``async for event in events.listen():`` reconnects automatically and runs until you leave the loop.

    Args:
        conn: an open connector. Each listener opens a dedicated connection.
        queue: the queue's name.
    """

    def __init__(self, conn: Transport, queue: str) -> None:
        self._conn = conn
        self._queue = queue
        self._channel = Keyspace(queue).events
        self._backoff = exponential(first_ms=100, cap_ms=2_000)

    def __repr__(self) -> str:
        return f"<Events of {self._queue} on {self._conn.address}>"

    async def publish(self, name: str, job: str, fields: Mapping[str, str] | None = None) -> None:
        """Publish an event. Server and connection errors are logged, not raised.

        Raises:
            MalformedId: ``job`` is not a valid id; nothing was sent.
        """
        await self.publish_many([Event(name, gate(job), fields or {})])

    async def publish_many(self, events: Sequence[Event]) -> None:
        """Publish several events in one round trip. Errors are handled as in :meth:`publish`."""
        if not events:
            return
        try:
            messages = [encode_event(event, self._conn.link.database) for event in events]
            await self._conn.pipeline([("PUBLISH", self._channel, message) for message in messages])
        except (EmqError, OSError) as error:
            log.debug(
                "cannot publish %d events on %s: %s",
                len(events),
                self._channel,
                error,
                extra={"event_key": "emq.events.publish_failed"},
            )

    async def heard(self) -> bool:
        """Return whether any client of the queue's server subscribes to these events. If in doubt, return true."""
        try:
            # In a cluster, commands are routed by key, and PUBSUB has none. The EXISTS command is there only to route
            # the pipeline to the queue's server.
            commands = (("EXISTS", self._channel), ("PUBSUB", "NUMSUB", self._channel))
            _, reply = await self._conn.pipeline(commands)
            listeners = reply.values() if isinstance(reply, dict) else reply[1::2]
            return any(int(count) > 0 for count in listeners)
        except (EmqError, OSError, TypeError, ValueError, LookupError):
            return True

    async def listen(self, *, ready: asyncio.Event | None = None) -> AsyncIterator[Event]:
        """Yield events as they are published, reconnecting whenever necessary.

        Events published while disconnected are missed. Up to 10,000 events are buffered for a slow listener; beyond
        that, the oldest events are dropped.

        Args:
            ready: an event that is set once the server has confirmed the subscription, and cleared while disconnected.

        Raises:
            Closed: the connector was closed.
        """
        failures = 0
        while True:
            try:
                async with contextlib.aclosing(await self._conn.listen(self._channel)) as subscription:
                    failures = 0
                    if ready is not None:
                        ready.set()
                    while (data := await subscription.next()) is not None:
                        if (event := decode_event(data, self._conn.link.database)) is not None:
                            yield event
            except Closed:
                raise
            except (EmqError, OSError) as error:
                if failures == 0:
                    log.warning(
                        "cannot subscribe to %s; retrying: %s",
                        self._channel,
                        error,
                        extra={"event_key": "emq.events.subscribe_failed"},
                    )
            finally:
                if ready is not None:
                    ready.clear()
            failures += 1
            await asyncio.sleep(self._backoff(failures) / 1000)


MAX_BUFFERED_EVENTS = 10_000
FLUSH_INTERVAL_S = 0.01
"""The pause between flushes of the event buffer, during which more events collect. Frequent flushes would be expensive,
because each one checks for subscribers, and that check costs as much as settling twenty jobs.
"""


class EventPublisher:
    """Publishes a worker's job outcomes in the background, if there is a subscriber.

    Settling a job never waits for its event to be published. When the buffer is full, the oldest events are dropped.

    Args:
        events: the queue's events.
        on: whether to publish at all.
    """

    def __init__(self, events: Events, on: bool) -> None:
        self._events = events
        self._enabled = on
        self._buffer: deque[tuple[str, Sequence[str], Mapping[str, str]]] = deque()
        self._buffered_count = 0
        self._has_events = asyncio.Event()
        # This lock makes a shutdown wait for any flush that is in progress.
        self._flush_lock = asyncio.Lock()

    def publish(self, name: str, job: str, **fields: str) -> None:
        """Buffer one event."""
        self._add(name, (job,), fields)

    def publish_many(self, name: str, jobs: Sequence[str]) -> None:
        """Buffer the same event for several jobs."""
        self._add(name, jobs, {})

    async def run(self) -> None:
        """Publish buffered events until cancelled."""
        while True:
            await self._has_events.wait()
            await self.flush()
            await asyncio.sleep(FLUSH_INTERVAL_S)

    async def flush(self) -> None:
        """Publish the buffered events now."""
        async with self._flush_lock:
            self._has_events.clear()
            batch, self._buffer, self._buffered_count = self._buffer, deque(), 0
            if batch and await self._events.heard():
                await self._events.publish_many(
                    [Event(name, job, fields) for name, jobs, fields in batch for job in jobs]
                )

    def _add(self, name: str, jobs: Sequence[str], fields: Mapping[str, str]) -> None:
        if not self._enabled:
            return
        self._buffer.append((name, jobs, fields))
        self._buffered_count += len(jobs)
        while self._buffered_count > MAX_BUFFERED_EVENTS and len(self._buffer) > 1:
            _, dropped_jobs, _ = self._buffer.popleft()
            self._buffered_count -= len(dropped_jobs)
        self._has_events.set()

    async def flush_within(self, within_s: float) -> None:
        """Publish the remaining events, waiting at most ``within_s`` seconds."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(within_s):
                await self.flush()
