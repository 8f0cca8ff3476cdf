"""`AppTask`: a task that knows its app and its queue."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from datetime import datetime
from typing import TYPE_CHECKING, Any, Concatenate, Generic, ParamSpec, Protocol, TypeVar, overload

from .. import sync
from ..durations import Duration
from ..errors import MalformedArgument, MalformedId
from ..integration import check_send
from ..keys import Keyspace
from ..outbox.store import store_of
from ..queue.dropped_calls import watched
from ..queue.lane_names import Lane, resolve
from ..queue.outgoing import send_one
from ..queue.send_options import Key, SendOptions
from ..sync.blocking import call_directly
from .call import Call, DelayedCall, Handle
from .celery_hints import CALL_OPTIONS, TASK_ATTRIBUTES, getattr_with, refusing_options
from .context import AppContext
from .definition import TaskDefinition
from .handles import SyncTaskHandle, TaskHandle
from .job import HeldJob
from .options import TaskOptions
from .prepared import PreparedCall
from .route import DelayedRoute, Route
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

    def __init__(self, route: Route) -> None:
        self._route = route

    if not TYPE_CHECKING:
        __getattr__ = getattr_with(TASK_ATTRIBUTES)

    def enqueue(self, /, *args: P.args, **kwargs: P.kwargs) -> SyncTaskHandle[R]:
        """Enqueue a call and return its handle. This blocks until the server has replied, and works in any thread.

        Raises:
            TypeError, ValueError: the function does not accept these arguments, or they cannot be sent.
            NotSent, ServerRefused: the job was not enqueued.
            Uncertain: a reply was lost and one resend failed, so the job may have been enqueued.
            OutboxError: the outbox table is missing, or the transaction belongs to another database.
        """
        route = self._route
        if route.transaction is not None:
            return self.prepare(*args, **kwargs).enqueue()
        task, queue, payload = route.task, route.queue(), route.payload(args, kwargs)
        check_send(task.name)
        id, duplicate = call_directly(queue, send_one, payload, route.options, attempts=task.attempts)
        return SyncTaskHandle(queue, id, task, duplicate)

    @watched
    async def aenqueue(self, /, *args: P.args, **kwargs: P.kwargs) -> TaskHandle[R]:
        """Like `enqueue`, without blocking the event loop. The handle's methods are awaited too."""
        route = self._route
        if route.transaction is not None:
            return await self.prepare(*args, **kwargs).aenqueue()
        task, queue, payload = route.task, route.queue(), route.payload(args, kwargs)
        id, duplicate = await queue.acall(
            lambda queue: send_one(queue, payload, route.options, attempts=task.attempts)
        )
        return TaskHandle(queue, id, task, duplicate)

    def prepare(self, /, *args: P.args, **kwargs: P.kwargs) -> PreparedCall[R]:
        """Return a call for `App.enqueue_many` or for a flow. This does not contact the server.

        Raises:
            TypeError, ValueError: the function does not accept these arguments, or they cannot be sent.
        """
        return Call(self._route, args, kwargs)


class _DelayedSender(AppSender[P, R]):
    """Enqueues the calls of a `DelayedRoute`."""

    def prepare(self, /, *args: P.args, **kwargs: P.kwargs) -> PreparedCall[R]:
        return DelayedCall(self._route, args, kwargs)


class AppTask(TaskDefinition[CallParams, P, R], AppSender[P, R]):
    """A task that knows its queue. Create one with `App.task`.

    Attributes:
        app: the app that it belongs to.
        queue_name: the name of its queue.
        scheduling: the same as ``options``.
        must_finish: whether a stopping worker waits for it.
    """

    def __init__(
        self, app: App, context: AppContext, function: Callable[CallParams, Any], **options: Any
    ) -> None:
        TaskDefinition.__init__(self, function, **options)
        AppSender.__init__(self, Route(self, context, SendOptions(lane=self.options.lane)))
        self.app: App = app
        self._context = context
        self.queue_name: str = self.options.queue
        self.scheduling: TaskOptions = self.options
        self.must_finish: bool = self.options.finish

    @property
    def queue(self) -> sync.Queue:
        """The task's queue, for operations such as pausing it or requeueing its dead letters."""
        return self._context.queue(self.queue_name)

    @refusing_options("using()", CALL_OPTIONS)
    def using(
        self,
        *,
        delay: Duration | None = None,
        at: datetime | None = None,
        id: str | None = None,
        key: Key | None = None,
        ttl: Duration | None = None,
        debounce: Duration | None = None,
        lane: Lane | None = None,
        priority: int | None = None,
        transaction: object = None,
        queue: str | None = None,
    ) -> AppSender[P, R]:
        """Set options for an enqueue: ``send.using(delay=timedelta(hours=1)).enqueue("Ada")``.

        Args:
            delay: run the job after this delay, or at once if it is negative.
            at: run the job at this time, which must include a time zone. Like ``delay``, it follows the server's clock.
            id: the ``id`` of an earlier prepared call. Enqueueing it again creates no second job.
            key: a deduplication key, such as an order's number. It can be text, an integer or a UUID, and ``7`` and
                ``"7"`` are the same key. Only one unfinished job of this task in the queue can hold it. With ``delay``
                or ``at``, the first call's time stands. Cancelling a job frees its key at once, even while the job is
                still stopping. A requeued dead letter takes its key again, unless another job has it.
            ttl: hold the key until this long after the job is due, whether or not the job has finished.
            debounce: run only the last call with this key, once this duration has passed without another call. A job
                that waits for a retry keeps its count of attempts, so a key that keeps failing still dies. A handle
                from a transaction has the call's own id, which leads to the job that runs for only five minutes.
            lane: the name of the lane that the job waits in, such as a customer's. It can be text of up to 200
                characters, an integer or a UUID. An id from `emq.group` also works. Names are compared exactly,
                including capitals and Unicode forms, but ``7`` and ``"7"`` are the same lane.
            priority: replaces the task's priority.
            transaction: a SQLAlchemy session or connection. The job is written to the app's outbox in its transaction,
                and runs once that commits. The queue server is not needed.
            queue: replaces the task's queue. If no task uses that queue, a worker serves it only if it is named, as in
                ``emq work MODULE:app default urgent``.

        Raises:
            MalformedArgument: an option is invalid, the job would need two lanes, or a task with a ``limit`` or
                ``rate`` is given another queue.
            MalformedQueue: the queue's name is invalid.
        """
        try:
            group, lane_name = (None, "") if lane is None else resolve(lane)
        except MalformedId as error:
            raise MalformedArgument(str(error)) from None
        group = self.options.lane_of_call(priority, group)
        if transaction is not None and self.app.outbox is None:
            raise MalformedArgument(
                "transaction needs an app with an outbox: emq.App(outbox=emq.sqlalchemy.Outbox(engine, metadata))"
            )
        options = SendOptions.parse(self.name, delay, at, id, key, ttl, debounce, group)
        if queue is not None and queue != self.queue_name:
            Keyspace(queue)
            self.options.require_no_limits(queue)
            self._context.chosen_names.add(queue)
        if options.is_delayed or options.debounce_ms is not None:
            return _DelayedSender(DelayedRoute(self, self._context, options, transaction, queue, lane_name))
        return AppSender(Route(self, self._context, options, transaction, queue, lane_name))

    def handle(self, id: str, *, queue: str | None = None) -> SyncTaskHandle[R]:
        """Return a blocking handle for an existing job of this task. This does not contact the server.

        Args:
            queue: the only queue to look in. By default, a handle that does not find the job in the task's queue also
                looks in the queues of the app's other tasks, and in those that `App.queue` has named.
        """
        return self._handle(SyncTaskHandle, id, queue)

    def async_handle(self, id: str, *, queue: str | None = None) -> TaskHandle[R]:
        """Like `handle`, for async code: the handle's methods are awaited."""
        return self._handle(TaskHandle, id, queue)

    def _with_stamp(self, payload: str) -> str:
        return self._context.with_stamp(payload, self._context.stamp)

    def _handle(self, kind: type[Handle], id: str, queue: str | None) -> Handle:
        store = None if self.app.outbox is None else store_of(self.app.outbox)
        if queue is None:
            return kind(self.queue, id, self, False, store, self._context)
        return kind(self._context.queue(queue), id, self, False, store)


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
