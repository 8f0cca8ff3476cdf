"""Task handles: objects for following an enqueued call, waiting for its result or cancelling it."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, ClassVar, Generic, TypeVar

from ..durations import Duration, to_ms
from ..outbox.store import Store
from ..outbox.tracking import OtherQueues, Tracker
from ..queue.dropped_calls import watched
from ..queue.validation import raise_if_refused
from ..results import Refused
from ..support.background import run_now
from .celery_hints import HANDLE_ATTRIBUTES, getattr_with
from .job import ChildTask

if TYPE_CHECKING:
    from .. import sync
    from ..queue.views import State
    from .context import AppContext

R = TypeVar("R", covariant=True)


class _Handle(Generic[R]):
    """The base class of the async and blocking handles. To a handle, the job of another task is absent.

    Attributes:
        id: the job id. ``task.handle(id)`` creates another handle from it, in any process.
        duplicate: whether the enqueue found an existing job with this id or key, and created none.
        refused: why `emq.App.enqueue_many` could not enqueue the call, or ``None``.
    """

    refused: Refused | None = None
    _is_blocking: ClassVar[bool] = False

    def __init__(
        self,
        queue: sync.Queue,
        id: str,
        task: ChildTask[R],
        duplicate: bool = False,
        outbox: Store | None = None,
        context: AppContext | None = None,
    ) -> None:
        self._queue = queue
        self.id: str = id
        self.duplicate: bool = duplicate
        self._task = task
        self._outbox = outbox
        self._context = context  # if it is given, the handle searches the app's other queues too

    if not TYPE_CHECKING:
        __getattr__ = getattr_with(HANDLE_ATTRIBUTES)

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.id}>"

    def _tracker(self) -> Tracker:
        context = self._context
        others = (
            None if context is None else OtherQueues(context.searched_names, partial(self._move_to, context))
        )
        return Tracker(
            self._queue, self.id, self._task.name, self._outbox, is_blocking=self._is_blocking, others=others
        )

    def _move_to(self, context: AppContext, name: str) -> sync.Queue:
        self._queue = queue = context.queue(name)
        return queue

    async def _result(self, timeout: Duration | None) -> R:
        # Zero is rejected, because the timeout must also cover a server round trip.
        within_s = None if timeout is None else to_ms(timeout, "timeout", allow_zero=False) / 1_000
        if self.refused is not None:
            raise_if_refused(self.id, self.refused)
        return self._task.decode_result(await self._tracker().result(within_s))


class TaskHandle(_Handle[R]):
    """An enqueued call of a task, with its ``id``. Its methods are awaited.

    To a handle, the job of another task is absent. It accepts a job whose task is unknown: a raw job, one that
    middleware completed without running its task, or one that a release before 0.12.0 completed or cancelled.

    A handle from ``task.async_handle(id)`` also finds a call of its task in the app's other queues; see
    `AppTask.handle`.
    """

    async def status(self) -> State:
        """Return the job's state, which is ``ABSENT`` if its result has expired or it belongs to another task."""
        return await self._tracker().status()

    async def progress(self) -> str | None:
        """Return the text that the job last passed to ``job.progress``.

        Return ``None`` before the first report, and once the job has completed or been cancelled.
        """
        return await self._tracker().progress()

    async def result(self, timeout: Duration | None = None) -> R:
        """Wait for the job to finish, and return the task's return value.

        Args:
            timeout: how long to wait; by default there is no limit.

        Raises:
            Died: the job is a dead letter; ``reason`` contains its last error.
            Cancelled: the job was cancelled.
            Gone: the job is unknown or belongs to another task, or its result has expired.
            ServerRefused: the call was `refused`.
            ResultError: the job completed, but its return value could not be stored or decoded.
            TimeoutError: the timeout expired. The job is not affected.
            Dead: the job is unfinished, and the caller is a task that is running in the same queue.
        """
        return await self._result(timeout)

    @watched
    async def cancel(self) -> None:
        """Cancel the job, whether it is waiting or running; see `emq.Queue.cancel`.

        Raises:
            Gone: the job is unknown, belongs to another task, or has already completed.
            WrongState: the job is a dead letter.
        """
        await self._tracker().cancel()


class SyncTaskHandle(_Handle[R]):
    """A `TaskHandle` whose methods block."""

    _is_blocking = True

    def status(self) -> State:
        """Return the job's state; see `TaskHandle.status`."""
        return run_now(self._tracker().status())

    def progress(self) -> str | None:
        """Return the job's latest progress; see `TaskHandle.progress`."""
        return run_now(self._tracker().progress())

    def result(self, timeout: Duration | None = None) -> R:
        """Wait for the job to finish, and return the task's return value; see `TaskHandle.result`."""
        return run_now(self._result(timeout))

    def cancel(self) -> None:
        """Cancel the job; see `TaskHandle.cancel`."""
        run_now(self._tracker().cancel())
