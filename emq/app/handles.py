"""Task handles: objects for following an enqueued call, waiting for its result or cancelling it."""

from __future__ import annotations

import logging
from collections.abc import Callable
from functools import cache
from typing import TYPE_CHECKING, Generic, Self, TypeVar

from ..durations import Duration, to_ms
from ..keys import Keyspace
from ..outbox.store import Store
from ..outbox.tracking import BlockingTracker, Tracker
from ..queue.jobs import Queue
from ..queue.validation import raise_if_refused
from ..results import Refused
from ..support.background import run_now
from .celery_hints import HANDLE_ATTRIBUTES, getattr_with
from .running_job import current_queue

if TYPE_CHECKING:
    from .. import sync
    from ..queue.views import State

R = TypeVar("R", covariant=True)

log: logging.Logger = logging.getLogger("emq.worker")


class _Handle(Generic[R]):
    """The base class of the async and blocking handles.

    Attributes:
        id: the job id. ``task.handle(id)`` creates another handle from it, in any process.
        duplicate: whether the enqueue found an existing job with this id or key, and created none.
        refused: why `emq.App.enqueue_many` could not enqueue the call, or ``None``.
    """

    refused: Refused | None = None
    _tracker: Tracker | None = None

    def __init__(
        self, queue: sync.Queue, id: str, decode: Callable[[bytes], R], duplicate: bool = False
    ) -> None:
        self._queue = queue
        self.id: str = id
        self.duplicate: bool = duplicate
        self._decode = decode

    if not TYPE_CHECKING:
        __getattr__ = getattr_with(HANDLE_ATTRIBUTES)

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.id}>"

    def _before_waiting(self, queue: str) -> None:
        if self.refused is not None:
            raise_if_refused(self.id, self.refused)
        if current_queue() == queue:
            _warn_of_deadlock(queue)


class TaskHandle(_Handle[R]):
    """An enqueued call of a task, with its ``id``. Its methods are awaited."""

    def _following(self, outbox: Store | None) -> Self:
        """Make the handle look for its job in an outbox too."""
        self._tracker = None if outbox is None else Tracker(outbox, self._queue, self.id)
        return self

    async def status(self) -> State:
        """Return the job's state. The state is ``ABSENT`` if the job finished and its result has expired."""
        if self._tracker is not None:
            return await self._tracker.status()
        return await self._queue.acall(lambda queue: queue.admin.state(self.id))

    async def progress(self) -> str | None:
        """Return the text that the job last passed to ``job.progress``.

        Return ``None`` before the first report, and once the job has completed or been cancelled.
        """
        return await self._queue.acall(lambda queue: _read_progress(queue, self.id))

    async def result(self, timeout: Duration | None = None) -> R:
        """Wait for the job to finish, and return the task's return value.

        Args:
            timeout: how long to wait; by default there is no limit.

        Raises:
            Died: the job is a dead letter; ``reason`` contains its last error.
            Cancelled: the job was cancelled.
            Gone: the job is unknown, or its result has expired.
            ServerRefused: the call was `refused`.
            ResultError: the job completed, but its return value could not be stored or decoded.
            TimeoutError: the timeout expired. The job is not affected.
        """
        within_s = _timeout_seconds(timeout)
        self._before_waiting(self._queue.name)
        if self._tracker is not None:
            return self._decode(await self._tracker.result(within_s))
        return self._decode(await self._queue.acall(lambda queue: queue.result(self.id, within_s=within_s)))

    async def cancel(self) -> None:
        """Cancel the job, whether it is waiting or running; see `emq.Queue.cancel`.

        Raises:
            Gone: the job is unknown or already completed.
            WrongState: the job is a dead letter.
        """
        await (
            self._tracker.cancel()
            if self._tracker
            else self._queue.acall(lambda queue: queue.cancel(self.id))
        )


class SyncTaskHandle(_Handle[R]):
    """A `TaskHandle` whose methods block."""

    def _following(self, outbox: Store | None) -> Self:
        self._tracker = None if outbox is None else BlockingTracker(outbox, self._queue, self.id)
        return self

    def status(self) -> State:
        """Return the job's state; see `TaskHandle.status`."""
        return run_now(self._tracker.status()) if self._tracker else self._queue.status(self.id)

    def progress(self) -> str | None:
        """Return the job's latest progress; see `TaskHandle.progress`."""
        return self._queue.call(lambda queue: _read_progress(queue, self.id))

    def result(self, timeout: Duration | None = None) -> R:
        """Wait for the job to finish, and return the task's return value; see `TaskHandle.result`."""
        self._before_waiting(self._queue.name)
        if self._tracker is not None:
            return self._decode(run_now(self._tracker.result(_timeout_seconds(timeout))))
        return self._decode(self._queue.result(self.id, within_s=_timeout_seconds(timeout)))

    def cancel(self) -> None:
        """Cancel the job; see `TaskHandle.cancel`."""
        if self._tracker is None:
            self._queue.cancel(self.id)
        else:
            run_now(self._tracker.cancel())


@cache
def _warn_of_deadlock(queue: str) -> None:
    log.warning(
        "a job in queue %s waits for the result of another job in that queue. Once every slot waits, the queue stops. "
        "Use a flow instead: parent.prepare().after(child.prepare()).enqueue()",
        queue,
        extra={"event_key": "emq.tasks.waits_in_own_queue"},
    )


async def _read_progress(queue: Queue, id: str) -> str | None:
    row = Keyspace(queue.name).job(id)
    progress, folded_into = await queue.conn.command("HMGET", row, "progress", "folded_into")
    if folded_into is not None:
        return await _read_progress(queue, folded_into.decode())
    return None if progress is None else progress.decode(errors="replace")


def _timeout_seconds(timeout: Duration | None) -> float | None:
    """Convert a timeout to seconds. Zero is rejected, because the timeout must also cover a server round trip."""
    return None if timeout is None else to_ms(timeout, "timeout", allow_zero=False) / 1_000
