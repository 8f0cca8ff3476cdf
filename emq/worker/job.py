"""The job that a handler receives, and the storage for that job's progress, log and checkpoints."""

from __future__ import annotations

import contextlib
import json
from collections.abc import AsyncIterator, Collection, Iterable, Sequence
from functools import partial
from typing import Any, NamedTuple, Protocol, TypeVar

from ..connection.resp import Call, Reply
from ..errors import EmqError, Gone, LeaseLost, NotActive, Stale
from ..keys import Keyspace
from ..limits import note
from ..queue.dead_letter_log import task_name
from ..queue.jobs import Queue
from ..queue.leases import checkpoint_call, require_checkpoint
from ..results import Children, brief
from ..scripts import script
from ..support.batcher import Batcher
from ..support.clock import now
from ..support.trace_context import without_envelope
from .leasing.lease import Lease
from .running.notes import NoteWriter

R = TypeVar("R", covariant=True)


class ChildTask(Protocol[R]):
    """What `HeldJob.results` needs of a task."""

    @property
    def name(self) -> str: ...

    def decode_result(self, stored: bytes) -> R: ...


class JobRecords:
    """Stores progress, logs and checkpoints on the server for one worker's jobs.

    The methods that write raise ``LeaseLost`` if the worker no longer holds the job.

    Args:
        queue: the worker's queue.
        lease_ms: the duration of the worker's leases, in milliseconds.
    """

    state: Any = None
    """The value that the worker's lifespan yielded."""

    is_local: bool = False
    """Whether the records belong to a job from `emq.testing.held_job`, which has no worker."""

    def __init__(self, queue: Queue, lease_ms: int) -> None:
        self._queue = queue
        self._lease_ms = lease_ms
        self._keys = Keyspace(queue.name)
        self._notes = NoteWriter()
        self._checkpoints = Batcher[Call, Reply](partial(queue.conn.flush, script("checkpoint")))

    @property
    def queue(self) -> str:
        """The queue's name."""
        return self._queue.name

    @property
    def source(self) -> Queue:
        """The queue itself."""
        return self._queue

    async def progress(self, lease: Lease, value: str) -> None:
        """Store the job's progress."""
        lease.progress_at = now()
        async with self._require_lease(lease):
            await self._notes.write(lease, partial(self._queue.admin.update_progress, lease.id, note(value)))

    async def log(self, lease: Lease, line: str) -> None:
        """Append a line to the job's log."""
        async with self._require_lease(lease):
            await self._notes.write(lease, partial(self._queue.admin.add_log, lease.id, note(line)))

    async def checkpoint(self, lease: Lease, data: str | bytes) -> None:
        """Store a checkpoint, extend the lease, and mark the job as started."""
        sent_at, lease_s = now(), self._lease_ms / 1000
        lease.progress_at = sent_at
        async with self._require_lease(lease):
            call = checkpoint_call(self._keys, lease.id, lease.token, data, self._lease_ms, marks=True)
            require_checkpoint(lease.id, await self._checkpoints.submit(call))
        lease.renew(sent_at + lease_s, sent_at + lease_s / 3)

    async def restore(self, lease: Lease) -> bytes | None:
        """Return the last checkpoint."""
        return await self._queue.restore(lease.id)

    async def children(self, lease: Lease) -> Children:
        """Return the results of the job's children."""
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


class HeldJob(NamedTuple):
    """A claimed job, as a handler receives it.

    Attributes:
        id: the JOB id.
        payload: the bytes it was enqueued with.
        token: the fencing token of this claim.
        attempt: the 1-based attempt number. Delays, releases and worker crashes caused by other jobs do not
            count as attempts.
        group: its lane, if any.
        max_attempts: the attempt limit. The job is dead-lettered if its last attempt fails.
        lease: whether the worker still holds the job: ``job.lease.held``, ``job.lease.check()``.
        records: the object that stores the job's progress, log and checkpoints.
    """

    id: str
    payload: bytes
    token: int
    attempt: int
    group: str | None
    lease: Lease
    max_attempts: int
    records: JobRecords

    @property
    def queue(self) -> str:
        """The name of the queue that the job came from."""
        return self.records.queue

    @property
    def task_name(self) -> str | None:
        """The name of the task that the job calls, or ``None`` if its payload is not a task call."""
        return task_name(self.payload)

    @property
    def is_last_attempt(self) -> bool:
        """Whether the job becomes a dead letter if this attempt fails."""
        return self.attempt >= self.max_attempts

    @property
    def source(self) -> Queue:
        """The queue that the job came from.

        Use this queue, or ``job.source.conn.queue(name)``, to enqueue follow-up jobs.
        """
        return self.records.source

    @property
    def state(self) -> Any:
        """The value that ``WorkerOptions.lifespan`` yielded, or ``None`` if the worker has no lifespan."""
        return self.records.state

    async def progress(self, value: object) -> None:
        """Store the job's progress as text, truncated at 1 MiB, and publish it as an event.

        This is best effort. If the server is unavailable, the report is dropped. If it does not reply within a second,
        this and later reports are sent in the background until it does.

        Raises:
            LeaseLost: the worker no longer holds the job. Stop working on the job, and do not write its results.
        """
        await self.records.progress(self.lease, str(value))

    async def log(self, line: str) -> None:
        """Append a line to the job's log, truncated at 1 MiB. The last 1,000 lines are kept until the job completes.

        Like :meth:`progress`, this is best effort.

        Raises:
            LeaseLost: as for :meth:`progress`.
        """
        await self.records.log(self.lease, line)

    async def checkpoint(self, data: str | bytes) -> None:
        """Replace the data that the next attempt can resume from, and extend the lease in the same step.

        This does not extend ``timeout_ms``.

        Raises:
            LeaseLost: as for :meth:`progress`.
            ServerRefused, NotSent, Uncertain: the call failed. It is safe to retry the call.
        """
        await self.records.checkpoint(self.lease, data)

    async def restore(self) -> bytes | None:
        """Return the latest checkpoint saved by any attempt, or ``None`` if there is none.

        Raises:
            ServerRefused, NotSent, Uncertain: the call failed.
        """
        return await self.records.restore(self.lease)

    async def children(self) -> Children:
        """Return the results and failures of the job's children. Both are empty if the job has no children.

        Raises:
            ServerRefused, NotSent, Uncertain: the call failed.
        """
        return await self.records.children(self.lease)

    async def results(self, task: ChildTask[R]) -> list[R]:
        """Return the results of the children that called ``task``, in the order in which they were passed to ``after``.

        A child whose failure was ignored is left out.

        Raises:
            ResultError: a result could not be stored, or does not match the task's return annotation.
            ServerRefused, NotSent, Uncertain: the call failed.
        """
        stored = (await self.records.children(self.lease)).results
        return [
            task.decode_result(stored[id])
            for id in _child_ids(self.payload, task.name, stored)
            if id in stored
        ]

    def __repr__(self) -> str:
        return f"<HeldJob {self.id}, attempt {self.attempt} of {self.max_attempts}: {brief(self.payload)}>"


def _child_ids(payload: bytes, name: str, all_ids: Collection[str]) -> Iterable[str]:
    """Return the children that call the named task. Only a prepared flow lists them; in any other, all children do.

    A raw payload may have a ``children`` member too. It is ignored, because it does not list the job's real children.
    """
    with contextlib.suppress(ValueError, TypeError, LookupError, AttributeError, RecursionError):
        listed: dict[str, list[str]] = json.loads(without_envelope(payload))["children"]
        if {id for ids in listed.values() for id in ids}.issuperset(all_ids):
            return listed.get(name, [])
    return all_ids
