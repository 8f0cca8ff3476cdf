"""Publish and subscribe to job events on ``emq:{q}:events``.

Delivery is at most once. The client that made a transition publishes its event after the server has confirmed it.
Events are not stored, so a subscriber that is disconnected misses them. Read the queue or a database for anything that
must not be missed.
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
from types import MappingProxyType

from ..backoff import exponential
from ..connection.connector import Connector
from ..connection.subscription import Subscription
from ..errors import Closed, EmqError
from ..ids import gate
from ..keys import Keyspace

log: logging.Logger = logging.getLogger("emq.events")

_name = re.compile(r'"event"\s*:\s*"(\w+)"')
_job = re.compile(r'"job"\s*:\s*"(\w+)"')


@dataclass(frozen=True, slots=True)
class Event:
    """One thing that happened.

    Attributes:
        name: ``completed``, ``failed`` (the attempt; ``outcome`` says ``scheduled`` or ``dead``), ``delayed``,
            ``cancelled``, ``progress``, or whatever another publisher says.
        job: the JOB id.
        fields: what else is told, text by name.
    """

    name: str
    job: str
    fields: Mapping[str, str] = field(default_factory=dict)


def packed(event: Event) -> str:
    """The event as it travels: one JSON object, first ``event``, then ``job``, then the rest as text."""
    told = {"event": event.name, "job": event.job, **{name: str(text) for name, text in event.fields.items()}}
    return json.dumps(told, separators=(",", ":"))


def unpacked(data: bytes) -> Event | None:
    """The event in what came; foreign publishers' near-JSON too, as far as it can be read."""
    text = data.decode(errors="replace")
    try:
        told = json.loads(text)
    except ValueError:
        name, job = _name.search(text), _job.search(text)
        return Event(name[1], job[1] if job else "") if name else None
    if not isinstance(told, dict) or not isinstance(told.get("event"), str):
        return None
    rest = {name: str(value) for name, value in told.items() if name not in ("event", "job")}
    return Event(told["event"], str(told.get("job", "")), rest)


class Events:
    """The events of one queue: publish some, or listen.

    ``async for event in events.listen():`` goes on over broken connections until it is left.

    Args:
        conn: an open connector; listening opens a connection of its own.
        queue: the queue's name.
    """

    def __init__(self, conn: Connector, queue: str) -> None:
        self._conn = conn
        self._queue = queue
        self._channel = Keyspace(queue).events
        self._backoff = exponential(100, 2_000)

    def __repr__(self) -> str:
        return f"<Events of {self._queue} on {self._conn.address}>"

    async def publish(self, name: str, job: str, fields: Mapping[str, str] | None = None) -> None:
        """Tell whoever listens. What goes wrong goes to the log: an event is not worth a failure.

        Raises:
            MalformedId: ``job`` is not a branded id; nothing was sent.
        """
        await self.publish_many([Event(name, gate(job), fields or {})])

    async def publish_many(self, events: Sequence[Event]) -> None:
        """Tell them all in one flush, if anybody listens to this server; as :meth:`publish`."""
        if not events:
            return
        try:
            await self._conn.pipeline([("PUBLISH", self._channel, packed(event)) for event in events])
        except (EmqError, OSError) as error:
            log.debug(
                "cannot publish %d events on %s: %s",
                len(events),
                self._channel,
                error,
                extra={"event_key": "emq.events.publish_failed"},
            )

    async def heard(self) -> bool:
        """Whether somebody listens at the server that has this queue; also true when that cannot be known."""
        try:
            # The first command leads to the server: PUBSUB names no key that would.
            asked = (("EXISTS", self._channel), ("PUBSUB", "NUMSUB", self._channel))
            _, reply = await self._conn.pipeline(asked)
            listeners = reply.values() if isinstance(reply, dict) else reply[1::2]
            return any(int(count) > 0 for count in listeners)
        except (EmqError, OSError, TypeError, ValueError, LookupError):
            return True

    async def listen(self, *, ready: asyncio.Event | None = None) -> AsyncIterator[Event]:
        """Every event from now on that reaches this process; reconnects by itself, for ever.

        What was told while the connection was broken is missed. A listener that is too slow misses the oldest:
        at most 10,000 wait for it.

        Args:
            ready: set whenever the server has confirmed the subscription, cleared while it is broken.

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
                    async for data in _until_broken(subscription):
                        event = unpacked(data)
                        if event is not None:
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


async def _until_broken(subscription: Subscription) -> AsyncIterator[bytes]:
    while (data := await subscription.next()) is not None:
        yield data


MOST_WAITING = 10_000
REST_S = 0.01
"""Between two askings whether anybody listens: each costs as much as settling twenty jobs."""

_NOTHING: Mapping[str, str] = MappingProxyType({})


class EventPublisher:
    """Publishes what a worker's jobs came to, if anybody listens.

    It never holds up a settlement: what does not fit into its bounded row any more is not told.

    Args:
        events: where to.
        on: whether to tell at all.
    """

    def __init__(self, events: Events, on: bool) -> None:
        self._events = events
        self._on = on
        self._waiting: deque[tuple[str, Sequence[str], Mapping[str, str]]] = deque()
        self._jobs = 0
        self._added = asyncio.Event()
        self._telling = asyncio.Lock()  # whoever stops waits for what is on its way

    def publish(self, name: str, job: str, **fields: str) -> None:
        """Tell this soon."""
        self._add(name, (job,), fields)

    def publish_many(self, name: str, jobs: Sequence[str]) -> None:
        """Tell the same of many jobs soon."""
        self._add(name, jobs, _NOTHING)

    async def run(self) -> None:
        """Tell until cancelled."""
        while True:
            await self._added.wait()
            await self.flush()
            await asyncio.sleep(REST_S)

    async def flush(self) -> None:
        """Tell what has gathered."""
        async with self._telling:
            self._added.clear()
            some, self._waiting, self._jobs = self._waiting, deque(), 0
            if some and await self._events.heard():
                await self._events.publish_many(
                    [Event(name, job, fields) for name, jobs, fields in some for job in jobs]
                )

    def _add(self, name: str, jobs: Sequence[str], fields: Mapping[str, str]) -> None:
        if not self._on:
            return
        self._waiting.append((name, jobs, fields))
        self._jobs += len(jobs)
        while self._jobs > MOST_WAITING and len(self._waiting) > 1:
            _, lost, _ = self._waiting.popleft()
            self._jobs -= len(lost)
        self._added.set()

    async def finish(self, within_s: float) -> None:
        """Tell what is left, but do not wait long for it."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(within_s):
                await self.flush()
