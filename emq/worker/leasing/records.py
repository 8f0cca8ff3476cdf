"""Stores the progress, logs and checkpoints of a worker's jobs on the server."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator, Coroutine, Sequence
from functools import cached_property, partial
from typing import Any, TypeVar

from ... import sync
from ...app.job import JobRecords
from ...app.lease import Lease
from ...connection.resp import Reply
from ...errors import EmqError, Gone, LeaseLost, NotActive, Stale
from ...limits import note
from ...queue.leases import Checkpoint, require_checkpoint
from ...queue.queue import Queue
from ...results import Children
from ...support.background import current_loop
from ...support.batcher import Batcher
from ...support.clock import now
from .notes import NoteWriter

T = TypeVar("T")


class ServerRecords(JobRecords):
    """The records of one worker's jobs.

    Args:
        queue: the worker's queue.
        lease_ms: the duration of the worker's leases, in milliseconds.
    """

    def __init__(self, queue: Queue, lease_ms: int) -> None:
        self._queue = queue
        self._loop = queue.conn.link.loop
        self._producer = sync.Producer(
            queue.conn.url, remember_ms=queue.conn.remember_ms
        )  # connects on first use
        self._lease_ms = lease_ms
        self._notes = NoteWriter()
        self._checkpoints = Batcher[Checkpoint, Reply](
            partial(queue._store_checkpoints, lease_ms=lease_ms, marks=True)  # noqa: SLF001
        )

    @property
    def queue(self) -> str:
        return self._queue.name

    @property
    def source(self) -> Queue:
        return self._queue

    @cached_property
    def blocking_source(self) -> sync.Queue:
        return self._producer.queue(self._queue.name)

    def close(self) -> None:
        """Close the connection of `blocking_source`, if a job has used it."""
        self._producer.close()

    def run_blocking(self, coroutine: Coroutine[Any, Any, T]) -> T:
        if current_loop() is self._loop:
            coroutine.close()
            raise EmqError(
                "the methods of an emq.SyncJob block, so they cannot be called on the worker's event loop"
            )
        return asyncio.run_coroutine_threadsafe(coroutine, self._loop).result()

    async def progress(self, lease: Lease, value: str) -> None:
        lease.progress_at = now()
        async with self._require_lease(lease):
            await self._notes.write(lease, partial(self._queue.admin.update_progress, lease.id, note(value)))

    async def log(self, lease: Lease, line: str) -> None:
        async with self._require_lease(lease):
            await self._notes.write(lease, partial(self._queue.admin.add_log, lease.id, note(line)))

    async def checkpoint(self, lease: Lease, data: str | bytes) -> None:
        sent_at, lease_s = now(), self._lease_ms / 1000
        lease.progress_at = sent_at
        async with self._require_lease(lease):
            reply = await self._checkpoints.submit(Checkpoint.of(lease.id, lease.token, data))
            require_checkpoint(lease.id, reply)
        lease.renew(sent_at + lease_s, sent_at + lease_s / 3)

    async def restore(self, lease: Lease) -> bytes | None:
        return await self._queue.restore(lease.id)

    async def children(self, lease: Lease) -> Children:
        return await self._queue.flows.children(lease.id)

    @contextlib.asynccontextmanager
    async def _require_lease(self, lease: Lease) -> AsyncIterator[None]:
        lease.check()
        try:
            yield
        except (Gone, Stale, NotActive) as error:
            await mark_cancelled(self._queue, [lease])
            lease.lose()
            reason = f"{lease.id} was cancelled" if lease.cancelled else str(error)
            raise LeaseLost(f"{reason}; stop, and write nothing for it") from error


async def mark_cancelled(queue: Queue, leases: Sequence[Lease]) -> None:
    """Set ``cancelled`` on each lease whose job was cancelled. Do nothing if the server is unavailable."""
    with contextlib.suppress(EmqError, OSError):
        states = await queue.admin.states([lease.id for lease in leases])
        for lease, state in zip(leases, states, strict=True):
            lease.cancelled = state == "cancelled"
