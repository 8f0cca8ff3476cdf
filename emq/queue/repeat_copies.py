"""Keeps copies of a queue's repeats in a worker's memory, and restores the repeats if the server loses its data.

A repeat that is missing from the server may simply have been cancelled, so its absence does not prove a loss of data.
To detect a loss, workers store a random value, called the generation, in a key that emq never deletes. A worker that
finds the key missing stores a new value. So if the generation has changed, the server has lost its data.

The copies are refreshed at the next tick after a repeat is added, cancelled or rescheduled, and right after one falls
due, but no more often than `RepeatCopies.interval_s` allows. A tick sees only names and due times, so any other change,
such as a new payload, is copied within 120 ticks. An occurrence that fell due during the outage fires once.
"""

from __future__ import annotations

import logging
import math
import secrets
import time
from collections.abc import Collection, Iterator

from ..connection.resp import ServerError, Word, checked, parse_scores
from ..connection.transport import Transport
from ..keys import SHARED_BASE, Keyspace
from ..scripts import script
from .declarations import DECLARATION_TTL_S
from .repeats import REPEAT_FIELDS, Repeat, read_repeat

GENERATION_KEY = SHARED_BASE + "generation"

MAX_REPEATS = 1_000
MAX_BYTES = 4 << 20
"""A worker copies at most `MAX_REPEATS` repeats of a queue, and at most `MAX_BYTES` bytes of their payloads in total.
It prefers the repeats that are due soonest.
"""

_REPEATS_PER_S = 50
_BYTES_PER_S = 100_000

_CLOCK_SLACK_S = 1.0
"""`take_due` treats a repeat as due this much early, in case this process's clock has drifted from the server's."""

log: logging.Logger = logging.getLogger("emq.repeats")


class RepeatCopies:
    """Copies of one queue's repeats as last read from the server, including those that other processes registered."""

    def __init__(self, conn: Transport, queue: str) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)
        self._copies: dict[bytes, Repeat] = {}
        self._declarations: dict[bytes, bytes | None] = {}
        self._generation = b""
        self._has_warned = False
        self._due_at = math.inf
        self._overdue: set[tuple[bytes, int]] = set()

    def __iter__(self) -> Iterator[Repeat]:
        return iter(self._copies.values())

    @property
    def interval_s(self) -> float:
        """The minimum time between calls of :meth:`sync`, in seconds.

        It grows with the number and size of the repeats, so that reading them does not overload the server. It is 0 if
        the queue has no repeats.
        """
        payload_bytes = sum(len(repeat.payload) for repeat in self._copies.values())
        return len(self._copies) / _REPEATS_PER_S + payload_bytes / _BYTES_PER_S

    def take_due(self) -> bool:
        """Return whether the due time of a copied repeat has arrived. Return true at most once after each :meth:`sync`.

        A worker may then have fired the repeat, while the copy still has the old due time. Restoring that copy would
        fire the same occurrence again, so the caller should call :meth:`sync` soon.
        """
        if time.monotonic() < self._due_at - _CLOCK_SLACK_S:
            return False
        self._due_at = math.inf
        return True

    async def sync(self) -> None:
        """Update the copies. If the server has lost its data since the last call, restore the repeats instead.

        Raises:
            ServerRefused, NotSent, Uncertain: the copies are unchanged, and the call can be repeated.
        """
        # Read the repeats first and the generation second. In the opposite order, the server could lose its data
        # between the two reads. The generation would look unchanged, and the empty result would replace the copies.
        current = await self._read()
        if not current and not self._copies:
            return
        declarations = await self._read_declarations(current) if current else {}
        now_ms = await self._conn.clock(self._keys.base)
        commands = [("SET", GENERATION_KEY, secrets.token_hex(8), "NX"), ("GET", GENERATION_KEY)]
        _, generation = await self._conn.pipeline(commands)
        generation = checked(generation)
        if self._copies and generation != self._generation:
            await self._restore_declarations()
            await self._restore()
            self._overdue = set()
        else:
            self._copies, self._declarations = current, declarations
        self._generation = generation
        self._note_due_times(now_ms)

    def _note_due_times(self, now_ms: int) -> None:
        """Record when the first copied repeat will be due, for :meth:`take_due`.

        A due time that had already passed at the previous sync is ignored. It may belong to a repeat that no worker can
        fire. Such a repeat stays due forever, and would make :meth:`take_due` ask for one sync after another.
        """
        times = {(name, repeat.next_ms) for name, repeat in self._copies.items()}
        soonest_ms = min((due_ms for _, due_ms in times - self._overdue), default=math.inf)
        self._due_at = time.monotonic() + (soonest_ms - now_ms) / 1_000
        self._overdue = {(name, due_ms) for name, due_ms in times if due_ms <= now_ms}

    async def _read(self) -> dict[bytes, Repeat]:
        k = self._keys
        commands = [("ZRANGE", index, 0, MAX_REPEATS, "WITHSCORES") for index in (k.cron, k.repeat)]
        cron, intervals = (parse_scores(checked(reply)) for reply in await self._conn.pipeline(commands))
        times = cron | intervals
        if not times:
            return {}
        names = await self._that_fit(sorted(times, key=times.__getitem__)[:MAX_REPEATS])
        if len(names) < len(times) and not self._has_warned:
            self._has_warned = True
            log.warning(
                "%s has more than %d repeats or %d bytes of their payloads; if the server loses its data, "
                "workers restore only some of them",
                k.queue,
                MAX_REPEATS,
                MAX_BYTES,
                extra={"event_key": "emq.repeats.not_copied"},
            )
        reads = [("HMGET", self._record(name), *REPEAT_FIELDS) for name in names]
        return {
            name: read_repeat(name, times[name], record)
            for name, record in zip(names, await self._conn.pipeline(reads) if reads else [], strict=True)
            if not isinstance(record, ServerError) and any(record)
        }

    async def _that_fit(self, names: list[bytes]) -> list[bytes]:
        """Return ``names``, leaving out each repeat whose payload would take the total size above `MAX_BYTES`."""
        sizes = await self._conn.pipeline([("HSTRLEN", self._record(name), "template") for name in names])
        fitting_names, bytes_left = [], MAX_BYTES
        for name, reply in zip(names, sizes, strict=True):
            if (size := 0 if isinstance(reply, ServerError) else reply) <= bytes_left:
                fitting_names.append(name)
                bytes_left -= size
        return fitting_names

    async def _read_declarations(self, names: Collection[bytes]) -> dict[bytes, bytes | None]:
        """Return the setting of each repeat that a task has declared, or ``None`` if its declaration has expired."""
        keys = map(self._declaration, names)
        listed, settings = await self._conn.pipeline([("SMEMBERS", self._keys.declarations), ("MGET", *keys)])
        # The account of a worker without tasks may lack these commands. It must still copy and restore the repeats.
        if isinstance(listed, ServerError) or isinstance(settings, ServerError):
            return {}
        by_name = dict(zip(names, settings, strict=True))
        return {name: by_name[name] for name in listed if name in by_name}

    async def _restore_declarations(self) -> None:
        """Declare the tasks' repeats again. Otherwise, one whose last worker has stopped would never be withdrawn."""
        commands: list[tuple[Word, ...]] = [
            ("SET", self._declaration(name), setting, "NX", "EX", DECLARATION_TTL_S)
            for name, setting in self._declarations.items()
            if setting is not None
        ]
        if self._declarations:
            await self._conn.pipeline([*commands, ("SADD", self._keys.declarations, *self._declarations)])

    async def _restore(self) -> None:
        """Register each copied repeat on the server again.

        A worker may already have registered the repeat of a periodic task again since the loss. Such a repeat keeps its
        settings, and only its next due time is restored.
        """
        calls = []
        for name, repeat in self._copies.items():
            schedule = ("every_ms", repeat.every_ms) if repeat.every_ms else ("cron", repeat.cron)
            settings = (repeat.next_ms, repeat.payload, repeat.group, int(repeat.overlap))
            calls.append(((self._keys.cron, self._keys.base), (name, *schedule, *settings, "restore")))
        if restored_count := sum(map(checked, await self._conn.flush(script("repeat_register"), calls))):
            log.warning(
                "the server has lost its data; restored %d repeats of %s",
                restored_count,
                self._keys.queue,
                extra={"event_key": "emq.repeats.restored"},
            )

    def _declaration(self, name: bytes) -> bytes:
        return self._keys.declared.encode() + name

    def _record(self, name: bytes) -> bytes:
        return self._keys.record("").encode() + name
