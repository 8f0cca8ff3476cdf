"""`AppTask`: a task that knows its app and its queue."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from datetime import datetime
from typing import TYPE_CHECKING, Any, Concatenate, Generic, ParamSpec, Protocol, TypeVar, overload

from .. import sync
from ..durations import Duration
from ..errors import MalformedArgument
from ..queue.jobs import Queue
from ..queue.outgoing import send_one
from ..queue.send_options import SendOptions
from ..support.trace_context import with_trace
from ..worker.job import HeldJob
from .definition import BaseTask
from .handles import SyncTaskHandle, TaskHandle
from .options import TaskOptions
from .prepared import PreparedCall
from .sync_job import SyncJob

if TYPE_CHECKING:
    from .application import App

P = ParamSpec("P")
CallParams = ParamSpec("CallParams")
R = TypeVar("R")

# The overloads overlap on purpose: the first that matches applies, as it does at run time.
# mypy: disable-error-code="overload-overlap"
# pyright: reportOverlappingOverload=false


class AppSender(Generic[P, R]):
    """Enqueues calls of an app's task with a fixed set of options. Returned by `AppTask.using`."""

    _transaction: object = None

    def __init__(self, task: AppTask[..., P, R], options: SendOptions, transaction: object = None) -> None:
        self._task: Any = task
        self._options = options
        self._transaction = transaction

    def enqueue(self, /, *args: P.args, **kwargs: P.kwargs) -> SyncTaskHandle[R]:
        """Enqueue a call and return its handle. This blocks until the server has replied, and works in any thread.

        Raises:
            TypeError, ValueError: the function does not accept these arguments, or they cannot be sent.
            NotSent, ServerRefused: the job was not enqueued.
            Uncertain: a reply was lost and one resend failed, so the job may have been enqueued.
            OutboxError: the outbox table is missing, or the transaction belongs to another database.
        """
        if self._transaction is not None:
            return self.prepare(*args, **kwargs).enqueue()
        queue = self._task.queue
        id, duplicate = queue._enqueue(self._sending(args, kwargs))
        return SyncTaskHandle(queue, id, self._task.decode_result, duplicate)

    async def aenqueue(self, /, *args: P.args, **kwargs: P.kwargs) -> TaskHandle[R]:
        """Like `enqueue`, without blocking the event loop. The handle's methods are awaited too."""
        if self._transaction is not None:
            return await self.prepare(*args, **kwargs).aenqueue()
        id, duplicate = await self._task.queue.acall(self._sending(args, kwargs))
        return TaskHandle(self._task.queue, id, self._task.decode_result, duplicate)

    def prepare(self, /, *args: P.args, **kwargs: P.kwargs) -> PreparedCall[R]:
        """Return a call for `App.enqueue_many` or for a flow. This does not contact the server.

        Raises:
            TypeError, ValueError: the function does not accept these arguments, or they cannot be sent.
        """
        return PreparedCall(
            self._task, self._task.arguments.encode(args, kwargs), self._options, self._transaction
        )

    def _sending(self, args: object, kwargs: object) -> Callable[[Queue], Awaitable[tuple[str, bool]]]:
        payload, attempts = with_trace(self._task.arguments.encode(args, kwargs)), self._task.attempts
        return lambda queue: send_one(queue, payload, self._options, resends=True, attempts=attempts)


class AppTask(BaseTask[CallParams, P, R], AppSender[P, R]):
    """A task that knows its queue. Create one with `App.task`.

    Attributes:
        app: the app that it belongs to.
        queue_name: the name of its queue.
        scheduling: the same as ``options``.
        must_finish: whether a stopping worker waits for it.
    """

    app: App
    queue_name: str
    scheduling: TaskOptions
    must_finish: bool

    @property
    def queue(self) -> sync.Queue:
        """The task's queue, for operations such as pausing it or requeueing its dead letters."""
        return self.app.queue(self.queue_name)

    def using(
        self,
        *,
        delay: Duration | None = None,
        at: datetime | None = None,
        id: str | None = None,
        key: str | None = None,
        ttl: Duration | None = None,
        debounce: Duration | None = None,
        lane: str | None = None,
        priority: int | None = None,
        transaction: object = None,
    ) -> AppSender[P, R]:
        """Set options for an enqueue: ``send.using(delay=timedelta(hours=1)).enqueue("Ada")``.

        Args:
            delay: run the job after this delay.
            at: run the job at this time, which must include a time zone.
            id: the ``id`` of an earlier prepared call. Enqueueing it again creates no second job.
            key: a deduplication key, such as ``invoice:42``. Only one unfinished job of the queue can hold it. It
                cannot be combined with ``delay`` or ``at``.
            ttl: hold the key for this duration, whether or not its job has finished.
            debounce: run only the last call with this key, once this duration has passed without another call.
            lane: the group whose lane the job waits in, from `emq.group`.
            priority: replaces the task's priority.
            transaction: a SQLAlchemy session or connection. The job is written to the app's outbox in its transaction,
                and runs once that commits. The queue server is not needed.

        Raises:
            MalformedArgument: an option is invalid, or the job would need two lanes.
        """
        lane = self.options.lane_of_call(priority, lane)
        if transaction is not None and self.app.outbox is None:
            raise MalformedArgument(
                "transaction needs an app with an outbox: emq.App(outbox=emq.sqlalchemy.Outbox(engine, metadata))"
            )
        return AppSender(self, SendOptions.parse(delay, at, id, key, ttl, debounce, lane), transaction)

    def handle(self, id: str) -> SyncTaskHandle[R]:
        """Return a blocking handle for an existing job of this task. This does not contact the server."""
        return SyncTaskHandle(self.queue, id, self.decode_result)._following(self.app.outbox)

    def async_handle(self, id: str) -> TaskHandle[R]:
        """Like `handle`, for async code: the handle's methods are awaited."""
        return TaskHandle(self.queue, id, self.decode_result)._following(self.app.outbox)


if TYPE_CHECKING:

    class SyncAppTask(AppTask[CallParams, P, R]):
        """An app's task made from a plain ``def`` function. A direct call is not awaited."""

        def __call__(self, *args: CallParams.args, **kwargs: CallParams.kwargs) -> R: ...  # type: ignore[override]


class AppDecorator(Protocol):
    """What ``app.task(**options)`` returns."""

    @overload
    def __call__(
        self, function: Callable[Concatenate[HeldJob, P], Awaitable[R]], /
    ) -> AppTask[Concatenate[HeldJob, P], P, R]: ...
    @overload
    def __call__(self, function: Callable[P, Awaitable[R]], /) -> AppTask[P, P, R]: ...
    @overload
    def __call__(
        self, function: Callable[Concatenate[SyncJob, P], R], /
    ) -> SyncAppTask[Concatenate[HeldJob, P], P, R]: ...
    @overload
    def __call__(self, function: Callable[P, R], /) -> SyncAppTask[P, P, R]: ...
