"""A queue's pending flow signals: results for parent jobs, and cancellations for child jobs.

The script that ends a job appends the signal to a list in the job's own queue, in the same atomic step. The signal is
removed from that list after the destination queue has accepted it. If the sender crashes before removing the signal,
it is sent again, which is safe because delivery is idempotent.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import sys
from collections.abc import Sequence
from typing import Any, NamedTuple

from ..connection.migration import migration_wait
from ..connection.resp import Reply, ServerError, checked, is_error
from ..connection.transport import Transport
from ..errors import (
    EmqError,
    MalformedQueue,
    ServerRefused,
)
from ..ids import is_valid
from ..keys import Keyspace
from ..results import Refused, details_in, with_details
from ..scripts import script
from ..support.background import start_task
from .batches import flush_chunks
from .dead_letter_log import log_failed_parents

log: logging.Logger = logging.getLogger("emq.flows")

PAGE_SIZE = 100
"""The number of signals that are read from a list at a time."""

MAX_POISON_SIGNALS = 1_000
"""How many undeliverable signals are kept."""

# The signal for a failed child starts with this prefix.
_FAILURE_PREFIX = b"\0fail\0"


class Signal(NamedTuple):
    """One signal. It reports a child's outcome to its parent, or asks for a child to be cancelled.

    Attributes:
        queue: the destination.
        policy: ``fp`` (fail the parent) or ``id`` (ignore) for a child that did not succeed; otherwise empty.
        text: the child's result or its reason for failing. For a cancellation, it is the number of milliseconds for
            which the cancelled child's id stays reserved.
    """

    queue: str
    parent: str
    child: str
    policy: str
    text: bytes

    @classmethod
    def read(cls, raw: bytes) -> Signal | None:
        """Parse a list entry. Return ``None`` if it is malformed."""
        policy = b""
        if raw.startswith(_FAILURE_PREFIX):
            *link, policy, text = _split(raw.removeprefix(_FAILURE_PREFIX), 5)
        else:
            *link, text = _split(raw, 4)
        queue, parent, child = (part.decode(errors="replace") for part in link)
        try:
            Keyspace(queue)
        except MalformedQueue:
            return None
        if not is_valid(parent) or not is_valid(child) or policy not in (b"", b"fp", b"id"):
            return None
        return cls(queue, parent, child, policy.decode(), text)


def _split(raw: bytes, parts: int) -> list[bytes]:
    fields = raw.split(b"\0", parts - 1)
    return fields if len(fields) == parts else [b""] * parts


class _Receipt(NamedTuple):
    """The result of sending signals to one queue. ``error`` explains why any signals remain in the list."""

    delivered: int
    removed: int
    error: EmqError | None


class FlowSignals:
    """Delivers the signals from a queue's jobs to their parent jobs. Call :meth:`aclose` after use.

    Args:
        conn: an open connector.
        queue: the queue's name.
        max_wait_s: seconds to wait for a parent's queue to accept signals. A slower delivery continues in the
            background, and no more signals are sent to that queue until the delivery ends. By default, there is no
            time limit.

    Attributes:
        blocked: the parent queues that failed or were too slow in the last call of :meth:`deliver`.
        reached: the queues that have accepted a signal.
    """

    _script = "flow_deliver"

    def __init__(self, conn: Transport, queue: str, max_wait_s: float | None = None) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)
        self._max_wait_s = max_wait_s
        self._send_tasks: dict[str, asyncio.Task[_Receipt]] = {}
        self.blocked: set[str] = set()
        self.reached: set[str] = set()

    @property
    def _key(self) -> str:
        return self._keys.outbox

    def _may_add_signals(self, page: Sequence[bytes]) -> bool:
        """Return whether delivering a page can add entries to this list, as when a failure propagates up a flow."""
        return any(raw.startswith(_FAILURE_PREFIX) for raw in page)

    async def deliver(self, limit: int) -> int:
        """Deliver up to roughly ``limit`` signals, one page at a time, and return the number delivered.

        Signals for an unavailable queue stay in the list and are not counted. A signal that is malformed or permanently
        refused is quarantined, that is, moved to a separate list for inspection.

        Raises:
            EmqError: some outcomes could not be delivered; the error explains why. All other outcomes were delivered.

        Source: lua/flow_deliver.lua
        """
        self.blocked = set()
        receipts = self._collect_receipts()
        offset = removed_count = 0
        while removed_count < limit:
            page, has_details = await self._read_page(offset)
            malformed_count = await self._dispatch(page, has_details)
            page_receipts = self._collect_receipts()
            receipts += page_receipts
            removed_from_page = malformed_count + sum(receipt.removed for receipt in page_receipts)
            offset = max(0, offset + len(page) - removed_from_page)
            removed_count += removed_from_page
            if len(page) < PAGE_SIZE and not (removed_from_page and self._may_add_signals(page)):
                break
        for receipt in receipts:
            if receipt.error:
                raise receipt.error
        return sum(receipt.delivered for receipt in receipts)

    async def aclose(self) -> None:
        """Cancel the deliveries in flight. Their signals stay in the list."""
        for task in self._send_tasks.values():
            task.cancel()
        await asyncio.gather(*self._send_tasks.values(), return_exceptions=True)

    async def _read_page(self, offset: int) -> tuple[list[bytes], bool]:
        """Return a page of the list, and whether the results in any signals have details."""
        read = ("LRANGE", self._key, offset, offset + PAGE_SIZE - 1)
        page, key_count = await self._conn.pipeline([read, ("EXISTS", self._keys.signal_details)])
        return checked(page), key_count == 1

    async def _add_details(self, signals: Sequence[Signal]) -> list[Signal]:
        """Attach to each result the details that were stored beside its signal."""
        stored = await self._conn.command(
            "HMGET", self._keys.signal_details, *(each.child for each in signals)
        )
        return [
            signal._replace(text=with_details(signal.text, details))
            for signal, details in zip(signals, stored, strict=True)
        ]

    def _arguments_of(self, signal: Signal) -> tuple[str | bytes, ...]:
        """Return the script's arguments for one signal."""
        return signal.parent, signal.child, signal.policy, signal.text, details_in(signal.text)

    async def _dispatch(self, page: Sequence[bytes], has_details: bool) -> int:
        """Send a page to its parent queues concurrently. Return how many malformed signals were quarantined."""
        by_queue: dict[str, list[tuple[bytes, Signal]]] = {}
        malformed_entries = []
        for raw in page:
            if (signal := Signal.read(raw)) is None:
                malformed_entries.append(raw)
            elif signal.queue not in self.blocked:
                by_queue.setdefault(signal.queue, []).append((raw, signal))
        quarantined_count = await self._remove([], malformed_entries)
        for queue, entries in by_queue.items():
            self._send_tasks[queue] = start_task(self._send(queue, entries, has_details))
        if by_queue:
            await asyncio.wait([self._send_tasks[queue] for queue in by_queue], timeout=self._max_wait_s)
        return quarantined_count

    def _collect_receipts(self) -> list[_Receipt]:
        """Return the receipts of the finished deliveries.

        Any queue whose delivery has failed or is still in flight is added to ``blocked``.
        """
        finished_queues = [queue for queue, task in self._send_tasks.items() if task.done()]
        receipts = {queue: self._send_tasks.pop(queue).result() for queue in finished_queues}
        self.blocked.update(self._send_tasks, (queue for queue, receipt in receipts.items() if receipt.error))
        return list(receipts.values())

    async def _send(self, queue: str, entries: Sequence[tuple[bytes, Signal]], has_details: bool) -> _Receipt:
        raw_signals, signals = [raw for raw, _ in entries], [signal for _, signal in entries]
        outcomes: list[Reply] = [None] * len(signals)
        k = Keyspace(queue)
        deliver_script, keys = script(self._script), (k.pending, k.base)
        try:
            if has_details:
                signals = await self._add_details(signals)
            columns: Any = list(map(list, zip(*map(self._arguments_of, signals), strict=True)))
            # If the queue's cluster slot is being migrated, fail at once. The signals stay in the list, and the next
            # pass sends them again.
            with migration_wait(0):
                replies = await flush_chunks(
                    self._conn,
                    deliver_script,
                    keys,
                    columns,
                    outcomes,
                    _identity,
                    payloads=[signal.text for signal in signals],
                    leading_args=(self._conn.link.database,),
                )
        except EmqError as error:
            return _Receipt(0, 0, error)
        delivered_signals, poison_signals, refusal = [], [], None
        for raw, reply in zip(raw_signals, replies, strict=True):
            if isinstance(reply, list):
                log_failed_parents(queue, reply)
            if not isinstance(reply, ServerError):
                delivered_signals.append(raw)
            elif reply.code == "NOPERM" or Refused(reply.code).transient:
                refusal = ServerRefused(reply.code, f"{reply.message} (queue {queue})")
            else:
                poison_signals.append(raw)
        removed_count = await self._remove(delivered_signals, poison_signals)
        if has_details and not refusal:  # a refused signal is sent again, and still needs its details
            await self._conn.command("HDEL", self._keys.signal_details, *(each.child for each in signals))
        if delivered_signals:
            self.reached.add(queue)
        return _Receipt(len(delivered_signals), removed_count, refusal)

    async def _remove(self, delivered_signals: Sequence[bytes], poison_signals: Sequence[bytes]) -> int:
        """Remove signals from the list, and return their number.

        The undeliverable ones are first copied to quarantine, so that a crash loses none. If a full server refuses the
        copy, they stay in the list.
        """
        k, removable = self._keys, [*delivered_signals]
        for raw in poison_signals:
            replies = await self._conn.pipeline(
                [("RPUSH", k.poison, raw), ("LTRIM", k.poison, -MAX_POISON_SIGNALS, -1)]
            )
            if not is_error(replies[0], "OOM"):
                for reply in replies:
                    checked(reply)
                removable.append(raw)
                log.error(
                    "cannot deliver a flow signal; it is kept in %s: %.200r",
                    k.poison,
                    raw,
                    extra={"event_key": "emq.flows.delivery_failed"},
                )
        commands = [("LREM", self._key, 1, raw) for raw in removable]
        for reply in await self._conn.pipeline(commands) if commands else ():
            checked(reply)
        return len(removable)


class CancelSignals(FlowSignals):
    """Delivers pending cancellations to the descendants of a queue's cancelled jobs.

    Cancellations have a list of their own. EchoMQ also reads the list of results, and would mistake them for results.
    A descendant may start before its cancellation arrives. One that is already dead stays dead, and cannot be requeued.
    """

    _script = "flow_cancel"

    @property
    def _key(self) -> str:
        return self._keys.cancels

    def _may_add_signals(self, page: Sequence[bytes]) -> bool:
        return True

    async def _read_page(self, offset: int) -> tuple[list[bytes], bool]:
        return await self._conn.command("LRANGE", self._key, offset, offset + PAGE_SIZE - 1), False

    def _arguments_of(self, signal: Signal) -> tuple[str | bytes, ...]:
        return signal.parent, signal.child, signal.policy, signal.text


async def finish_cancellations(conn: Transport, queue: str) -> None:
    """Deliver a queue's pending cancellations, and then those of every queue that the cancellations propagate to.

    Raises:
        EmqError: a queue could not be reached. All other queues were processed, and workers deliver what remains.

    Source: lua/flow_cancel.lua
    """
    pending_queues, errors = {queue}, []
    while pending_queues:
        async with contextlib.aclosing(CancelSignals(conn, pending_queues.pop())) as signals:
            try:
                await signals.deliver(sys.maxsize)
            except EmqError as error:
                errors.append(error)
        pending_queues |= signals.reached
    if errors:
        raise errors[0]


async def deliver_signals(conn: Transport, queue: str) -> None:
    """Deliver all of a queue's pending signals: first the outcomes for parents, then the cancellations."""
    async with contextlib.aclosing(FlowSignals(conn, queue)) as signals:
        await signals.deliver(sys.maxsize)
    await finish_cancellations(conn, queue)


def _identity(reply: Reply) -> Reply:
    return reply
