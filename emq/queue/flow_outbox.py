"""The flow outbox of a queue: signals from its jobs to their relatives in other queues.

A signal is written in the step that settles the job, and removed after the other queue has accepted it. After a crash
in between it is sent again, which is safe because delivery is idempotent.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Sequence
from typing import Any, NamedTuple

from ..connection.connector import Connector
from ..connection.migration import migration_wait
from ..connection.resp import Reply, ServerError, Word, checked
from ..errors import (
    EmqError,
    MalformedQueue,
    ServerRefused,
)
from ..ids import is_valid
from ..keys import Keyspace
from ..results import Refused
from ..scripts import script
from .batches import flush_chunks

log: logging.Logger = logging.getLogger("emq.flows")

PAGE = 100
"""Signals that are looked at together."""

POISON_KEEP = 1_000
"""Signals kept that no queue can take."""

_FAILURE = b"\0fail\0"  # begins the signal of a child that died


class Signal(NamedTuple):
    """What a child came to, on its way to its parent.

    Attributes:
        queue: the parent's.
        policy: empty for a child that is done; what its death means to the parent otherwise: ``fp`` or ``id``.
        words: its result, or why it died.
    """

    queue: str
    parent: str
    child: str
    policy: str
    words: bytes

    @classmethod
    def read(cls, raw: bytes) -> Signal | None:
        """A signal as EchoMQ and emq write it; ``None`` for anything else."""
        policy = b""
        if raw.startswith(_FAILURE):
            *link, policy, words = _split(raw.removeprefix(_FAILURE), 5)
        else:
            *link, words = _split(raw, 4)
        queue, parent, child = (part.decode(errors="replace") for part in link)
        try:
            Keyspace(queue)
        except MalformedQueue:
            return None
        if not is_valid(parent) or not is_valid(child) or policy not in (b"", b"fp", b"id"):
            return None
        return cls(queue, parent, child, policy.decode(), words)


def _split(raw: bytes, parts: int) -> list[bytes]:
    found = raw.split(b"\0", parts - 1)
    return found if len(found) == parts else [b""] * parts


class _Receipt(NamedTuple):
    """The result of sending signals to one queue. ``error`` is why some of them are still in the outbox."""

    delivered: int
    removed: int
    error: EmqError | None


class Outbox:
    """The outbox of one queue. Close it after use.

    Args:
        conn: an open connector.
        queue: the queue's name.
        patience_s: seconds to wait for a parent queue. A slower delivery continues in the background, and its queue
            is skipped until it ends. By default every delivery is awaited.

    Attributes:
        blocked: the parent queues that failed or were too slow in the last call of :meth:`deliver`.
    """

    def __init__(self, conn: Connector, queue: str, patience_s: float | None = None) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)
        self._patience_s = patience_s
        self._sending: dict[str, asyncio.Task[_Receipt]] = {}
        self.blocked: set[str] = set()

    async def deliver(self, limit: int) -> int:
        """Deliver about ``limit`` signals at most, a page at a time, and return how many were delivered.

        Signals for an unavailable queue stay in place and do not count. Those that no queue can take are quarantined.

        Raises:
            EmqError: why some signals were not delivered. The others were.

        Source: lua/flow_deliver.lua
        """
        self.blocked = set()
        receipts = self._collect()
        offset = removed = 0
        while removed < limit:
            page: list[bytes] = await self._conn.command(
                "LRANGE", self._keys.outbox, offset, offset + PAGE - 1
            )
            malformed = await self._dispatch(page)
            new = self._collect()
            receipts += new
            gone = malformed + sum(receipt.removed for receipt in new)
            offset, removed = max(0, offset + len(page) - gone), removed + gone
            # A failure that climbs a deep flow puts its next step into this outbox.
            climbing = gone and any(raw.startswith(_FAILURE) for raw in page)
            if len(page) < PAGE and not climbing:
                break
        for receipt in receipts:
            if receipt.error:
                raise receipt.error
        return sum(receipt.delivered for receipt in receipts)

    async def aclose(self) -> None:
        """Cancel the deliveries in flight. Their signals stay in the outbox."""
        for task in self._sending.values():
            task.cancel()
        await asyncio.gather(*self._sending.values(), return_exceptions=True)

    async def _dispatch(self, page: Sequence[bytes]) -> int:
        """Send a page to its parent queues concurrently. Return how many malformed signals were quarantined."""
        by_queue: dict[str, list[tuple[bytes, Signal]]] = {}
        malformed = []
        for raw in page:
            if (signal := Signal.read(raw)) is None:
                malformed.append(raw)
            elif signal.queue not in self.blocked:
                by_queue.setdefault(signal.queue, []).append((raw, signal))
        await self._remove([], malformed)
        for queue, entries in by_queue.items():
            self._sending[queue] = asyncio.create_task(self._send(queue, entries))
        if by_queue:
            await asyncio.wait([self._sending[queue] for queue in by_queue], timeout=self._patience_s)
        return len(malformed)

    def _collect(self) -> list[_Receipt]:
        """Return the receipts of finished deliveries, and block the queues of failed and unfinished ones."""
        finished = [queue for queue, task in self._sending.items() if task.done()]
        receipts = {queue: self._sending.pop(queue).result() for queue in finished}
        self.blocked.update(self._sending, (queue for queue, receipt in receipts.items() if receipt.error))
        return list(receipts.values())

    async def _send(self, queue: str, entries: Sequence[tuple[bytes, Signal]]) -> _Receipt:
        raws, signals = zip(*entries, strict=True)
        _, parents, children, policies, words = map(list, zip(*signals, strict=True))
        columns: Any = (parents, children, policies, words)
        unknown: list[Reply] = [None] * len(signals)
        k = Keyspace(queue)
        how, keys = script("flow_deliver"), (k.pending, k.base)
        try:
            with migration_wait(0):  # the outbox keeps the signals for the next pass
                replies = await flush_chunks(
                    self._conn, how, keys, columns, unknown, _as_it_is, payloads=columns[-1]
                )
        except EmqError as error:
            return _Receipt(0, 0, error)
        delivered, poison, refusal = [], [], None
        for raw, reply in zip(raws, replies, strict=True):
            if not isinstance(reply, ServerError):
                delivered.append(raw)
            elif reply.code == "NOPERM" or Refused(reply.code).transient:
                refusal = ServerRefused(reply.code, f"{reply.message} (parent queue {queue})")
            else:
                poison.append(raw)
        await self._remove(delivered, poison)
        return _Receipt(len(delivered), len(delivered) + len(poison), refusal)

    async def _remove(self, delivered: Sequence[bytes], poison: Sequence[bytes]) -> None:
        """Remove signals from the outbox. Poison is copied to its own list first, so a crash loses nothing."""
        k = self._keys
        kept: list[tuple[Word, ...]] = []
        for raw in poison:
            log.error("cannot deliver a child result to its parent; it is kept in %s: %.200r", k.poison, raw)
            kept += [("RPUSH", k.poison, raw), ("LTRIM", k.poison, -POISON_KEEP, -1)]
        for commands in (kept, [("LREM", k.outbox, 1, raw) for raw in (*delivered, *poison)]):
            for reply in await self._conn.pipeline(commands) if commands else ():
                checked(reply)


def _as_it_is(reply: Reply) -> Reply:
    return reply
