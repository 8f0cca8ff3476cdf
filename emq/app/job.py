"""The job that a handler receives, and what it needs from the worker."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Collection, Coroutine, Iterable, Mapping
from datetime import datetime
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol, TypeVar

from ..queue.dead_letter_log import describe_job, task_name
from ..queue.deaths import read_death
from ..queue.due_times import read_due_time
from ..queue.lane_names import read_name
from ..queue.queue import Queue
from ..results import Children, Death
from ..support.trace_context import without_envelope
from .lease import Lease

if TYPE_CHECKING:
    from .. import sync

R = TypeVar("R", covariant=True)
T = TypeVar("T")


class ChildTask(Protocol[R]):
    """What `HeldJob.results` needs of a task."""

    @property
    def name(self) -> str: ...

    def decode_result(self, stored: bytes) -> R: ...


class JobRecords(Protocol):
    """Stores the progress, logs and checkpoints of jobs. A worker keeps them on the server, and a test in memory.

    The methods that write raise ``LeaseLost`` if the worker no longer holds the job.
    """

    state: Any = None
    """The value that the worker's lifespan yielded."""

    zones: Mapping[str, str] = MappingProxyType({})
    """The time zone of each task that has a cron schedule, by the task's name."""

    @property
    def queue(self) -> str:
        """The queue's name."""

    @property
    def source(self) -> Queue:
        """The queue itself."""

    @property
    def blocking_source(self) -> sync.Queue:
        """The queue, with methods that block."""

    def run_blocking(self, coroutine: Coroutine[Any, Any, T]) -> T:
        """Run a coroutine that uses these records, and block the calling thread until it has finished."""

    async def progress(self, lease: Lease, value: str) -> None:
        """Store the job's progress."""

    async def log(self, lease: Lease, line: str) -> None:
        """Append a line to the job's log."""

    async def checkpoint(self, lease: Lease, data: str | bytes) -> None:
        """Store a checkpoint, extend the lease, and mark the job as started."""

    async def restore(self, lease: Lease) -> bytes | None:
        """Return the last checkpoint."""

    async def children(self, lease: Lease) -> Children:
        """Return the results of the job's children."""


class HeldJob(NamedTuple):
    """A claimed job, as a handler receives it.

    Attributes:
        id: the JOB id.
        payload: the bytes it was enqueued with.
        token: the fencing token of this claim.
        attempt: the 1-based attempt number. Delays, releases and worker crashes caused by other jobs do not
            count as attempts.
        group: the group id of its lane, if any.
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
    def lane(self) -> str | None:
        """The name of the job's lane, its group id if the name is unknown, or ``None`` if the job has no lane."""
        return read_name(self.group, self.payload) or self.group

    @property
    def scheduled_at(self) -> datetime:
        """When the job was first due. Retries, postponements and requeues do not change it.

        It is the occurrence of the job's schedule, or the time that ``at``, ``delay`` or ``debounce`` chose, or else
        the time of the call. If missed occurrences have become one job, it is the latest of them. The time is in the
        zone of the cron schedule that the job or its task has, or else in UTC. An ``on_dead`` task has the time of the
        job that died.
        """
        return read_due_time(self.id, self.payload, self.records.zones.get(self.task_name or "", ""))

    @property
    def death(self) -> Death | None:
        """In an ``on_dead`` task, the job that died and its error. It is ``None`` if the task was enqueued directly.

        It is also ``None`` if a worker of emq 0.12.0 recorded the death or enqueued the hook.
        """
        return read_death(self.payload)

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
        return (
            f"<HeldJob {describe_job(self.id, self.payload)}, attempt {self.attempt} of {self.max_attempts}>"
        )


def _child_ids(payload: bytes, name: str, all_ids: Collection[str]) -> Iterable[str]:
    """Return the children that call the named task. Only a prepared flow lists them; in any other, all children do.

    A raw payload may have a ``children`` member too. It is ignored, because it does not list the job's real children.
    """
    with contextlib.suppress(ValueError, TypeError, LookupError, AttributeError, RecursionError):
        listed: dict[str, list[str]] = json.loads(without_envelope(payload))["children"]
        if {id for ids in listed.values() for id in ids}.issuperset(all_ids):
            return listed.get(name, [])
    return all_ids
