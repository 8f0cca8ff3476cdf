"""`App`: a server's URL and a set of tasks, each of which knows its queue."""

from __future__ import annotations

import sys
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import fields
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, Concatenate, ParamSpec, TypeVar, overload
from zoneinfo import ZoneInfo

from .. import sync
from ..backoff import Backoff
from ..connection.urls import parse_url
from ..durations import Duration, optional_ms
from ..errors import MalformedArgument
from ..keys import Keyspace
from ..outbox.store import AppOutbox
from ..queue.completed_job import HISTORY_BYTES
from ..queue.dropped_calls import watched
from ..support.stamps import module_stamp
from .app_task import AppDecorator, AppTask
from .batch_task import (
    REFUSED_OPTIONS,
    Answers,
    AsyncLong,
    BatchDecorator,
    BatchMiddleware,
    BatchTask,
    Long,
    Short,
    require_own_queue,
)
from .call import aenqueue_calls, enqueue_calls, require_calls
from .carry import Carrier
from .celery_hints import APP_ATTRIBUTES, TASK_OPTIONS, advice_for, getattr_with
from .context import AppContext
from .handles import SyncTaskHandle, TaskHandle
from .hooks import require_same_parameters
from .job import HeldJob
from .lifespan import Lifespan, require_lifespan
from .middleware import AppMiddleware, require_app_middleware
from .names import TaskNames
from .options import TaskOptions
from .prepared import PreparedCall
from .sync_job import SyncJob

if TYPE_CHECKING:
    from .app_task import SyncAppTask
    from .buffer.blocks import BufferBlock

P = ParamSpec("P")
R = TypeVar("R")
T = TypeVar("T")

_OPTIONS = [field.name for field in fields(TaskOptions)]
_BATCH_OPTIONS = [
    *("size", "wait", "concurrency", "middleware"),
    *(name for name in _OPTIONS if name not in (*REFUSED_OPTIONS, "tz", "overlap")),
]

# The overloads overlap on purpose: the first that matches applies, as it does at run time.
# mypy: disable-error-code="overload-overlap"
# pyright: reportOverlappingOverload=false


class App:
    """A set of tasks and the server that holds their queues. Run them with ``emq work MODULE:app``.

        app = emq.App()

        @app.task(queue="mail", attempts=3)
        def send(to: str) -> str: ...

        send.enqueue("ada@example.org")
        await send.aenqueue("ada@example.org")

    An app connects on first use. Threads and event loops can share it, and it reconnects after a fork. It works under
    gevent, but not under eventlet.

    Args:
        url: the queue server, such as ``redis://host:6379/0``. The default is ``$REDIS_URL`` at first use, or else
            the local server.
        lifespan: a function that returns an async context manager. Each worker process enters it before its first job,
            and exits it after its last. Tasks read the yielded value as ``job.state``. Each job starts with its own
            copy of the ``decimal`` context that the imports and the lifespan left.
        middleware: functions that wrap each job, outermost first. An ``async (job, call_next)`` function runs on the
            worker's event loop, and what it returns or raises is the job's outcome. A plain ``(job)`` function returns
            a context manager, which is entered after those, in the thread that runs the task. It receives a `SyncJob`.
        outbox: an `emq.sqlalchemy.Outbox`, which lets tasks be enqueued in a transaction.
        carry: context variables, such as a request's id. The values that they have when a call is enqueued or prepared
            are set again in its job, its middleware and its ``on_dead`` task, but not in a batch task. A value must be
            JSON or a UUID, of at most 1 KB. Any other is left out, with one warning for each variable.

    An app factory can assign all of these but ``carry`` later: the URL until first use, and the others until a worker
    starts.

    Raises:
        MalformedUrl: the URL is invalid.
        MalformedArgument: the lifespan, a middleware, the outbox or ``carry`` has another form.
    """

    def __init__(
        self,
        url: str | None = None,
        *,
        lifespan: Lifespan | None = None,
        middleware: Iterable[AppMiddleware] = (),
        outbox: AppOutbox | None = None,
        carry: Iterable[ContextVar[Any]] = (),
    ) -> None:
        if url is not None:
            parse_url(url)
        self._tasks: dict[str, AppTask[..., ..., Any]] = {}
        self._names = TaskNames()
        self._context = AppContext(url, module_stamp(sys._getframe(1).f_globals), self._tasks, Carrier(carry))
        self.lifespan: Lifespan | None = lifespan
        self.middleware: list[AppMiddleware] = list(middleware)
        self.outbox: AppOutbox | None = outbox
        check_app(self)

    if not TYPE_CHECKING:
        __getattr__ = getattr_with(APP_ATTRIBUTES)

    def __repr__(self) -> str:
        return f"<App with {len(self._tasks)} tasks>"

    @property
    def url(self) -> str:
        """The queue server's URL, including any credentials. Changing it after first use raises `emq.EmqError`."""
        return self._context.url

    @url.setter
    def url(self, url: str | None) -> None:
        if url is not None:
            parse_url(url)
        self._context.set_url(url)

    @property
    def carry(self) -> tuple[ContextVar[Any], ...]:
        """The context variables that follow a call into its job."""
        return tuple(self._context.carrier.variables.values())

    @property
    def tasks(self) -> Mapping[str, AppTask[..., ..., Any]]:
        """The tasks by name. A task is added when its module is imported."""
        return MappingProxyType(self._tasks)

    @property
    def queue_names(self) -> list[str]:
        """The names of the tasks' queues, sorted."""
        return sorted({task.queue_name for task in self._tasks.values()})

    def queue(self, name: str) -> sync.Queue:
        """Return the queue with this name. This does not connect.

        Calling this at import tells ``emq work`` that a queue which no task uses is not a misspelling, and tells
        the tasks' handles to look for their jobs in that queue too.
        """
        return self._context.declare(name)

    @property
    def _producer(self) -> sync.Producer:
        return self._context.producer

    def enqueue_many(self, calls: Iterable[PreparedCall[R]]) -> list[SyncTaskHandle[R]]:
        """Enqueue prepared calls, up to 200 small ones per round trip, and return their handles in order.

        The calls may differ in task, queue and options, and may be flows. All have the same ``transaction``, or none.

        Raises:
            MalformedArgument: an item is not a prepared call of this app; nothing was sent.
            NotSent: nothing was sent.
            ServerRefused: some calls were refused, and the others were enqueued. The error has all the ``handles``.
            Uncertain: a reply was lost and one resend failed. Enqueueing the same calls again adds the missing jobs.
        """
        batch = require_calls(self._context, calls, "enqueue_many")
        return enqueue_calls(batch) if batch else []

    @watched
    async def aenqueue_many(self, calls: Iterable[PreparedCall[R]]) -> list[TaskHandle[R]]:
        """Like `enqueue_many`, without blocking the event loop. The handles' methods are awaited too."""
        batch = require_calls(self._context, calls, "aenqueue_many")
        return await aenqueue_calls(batch) if batch else []

    def buffer(self, *, timeout: Duration | None = 30) -> BufferBlock:
        """Return a context manager that enqueues any number of calls, and resends them until they have landed.

            with app.buffer() as buffer:
                for row in rows:
                    buffer.add(record.prepare(row))

        ``with`` yields a `SyncBuffer`, and ``async with`` a `Buffer`. The calls may differ in task, queue and options,
        and may be flows. A background thread sends them in order, in bursts of up to 1,000. It resends a burst after a
        lost reply, and while the server is unreachable or full.

        Like a file, the buffer confirms nothing before a flush. Leaving the block flushes it, even after an exception.
        After Ctrl-C, a cancellation or the start of the interpreter's exit, it keeps sending for only a second, and
        then logs how many calls remain. For calls that must survive a crash, use the outbox.

        The buffer stops if a burst times out, or if the server refuses a call permanently. It then logs an error, and
        every later ``add`` or ``flush``, and the end of the block, raise `emq.NotLanded`, with the remaining calls.

        Args:
            timeout: how long each burst may take, including its resends. ``None`` means no limit. If a call has a
                single attempt and its reply was lost, the buffer stops rather than resend it after 30 seconds.

        Raises:
            MalformedArgument: the timeout is not a positive duration.
        """
        # These imports are deferred, because most producers use no buffer.
        from .buffer.blocks import BufferBlock
        from .buffer.pending import PendingCalls

        timeout_ms = optional_ms(timeout, "timeout", allow_zero=False)
        return BufferBlock(self._context, PendingCalls(self._producer, timeout_ms and timeout_ms / 1_000))

    @overload
    def task(
        self, function: Callable[Concatenate[HeldJob, P], Awaitable[R]]
    ) -> AppTask[Concatenate[HeldJob, P], P, R]: ...
    @overload
    def task(self, function: Callable[P, Awaitable[R]]) -> AppTask[P, P, R]: ...
    @overload
    def task(
        self, function: Callable[Concatenate[SyncJob, P], R]
    ) -> SyncAppTask[Concatenate[HeldJob, P], P, R]: ...
    @overload
    def task(self, function: Callable[P, R]) -> SyncAppTask[P, P, R]: ...
    @overload
    def task(
        self,
        *,
        queue: str = "default",
        name: str | None = None,
        attempts: int | None = None,
        timeout: Duration | None = None,
        backoff: Duration | Backoff | None = None,
        process: bool = False,
        strict: bool = False,
        finish: bool = False,
        cron: str | None = None,
        tz: str | ZoneInfo | None = None,
        every: Duration | None = None,
        overlap: bool = True,
        priority: int = 0,
        limit: int | None = None,
        rate: tuple[int, Duration] | None = None,
        on_dead: AppTask[..., ..., Any] | None = None,
        remember: Duration | None = None,
        history: Duration | None = None,
        history_bytes: int = HISTORY_BYTES,
    ) -> AppDecorator: ...
    def task(
        self,
        function: Callable[..., Any] | None = None,
        *,
        queue: str = "default",
        **options: Any,
    ) -> Any:
        """Turn a function into an `AppTask` of this app.

        Args:
            queue: the name of the task's queue.
            name: identifies the task in its jobs; by default, the function's name without its module.
            attempts: how many times a job may run, including the first time. The default is the worker's, 20.
            timeout: the time limit of one attempt. The default is the worker's, none.
            backoff: the delay before a retry: a fixed duration, or a function such as `emq.exponential`. The default
                is the worker's, which doubles from a second to a minute.
            process: run each job in a child process, which is killed on timeout or cancellation. The child imports the
                task's module, so define the task at its top level, and guard a script with ``__name__ == "__main__"``.
            strict: refuse even the conversions that an annotation asks for, such as a tuple for a ``list``.
            finish: a stopping worker waits for a running job, instead of interrupting it after the grace period.
            cron: enqueue a call without arguments on this schedule, such as ``0 9 * * 1-5``.
            tz: the time zone of ``cron``, such as ``Europe/Berlin``. The default is UTC.
            every: enqueue such a call at this interval.
            overlap: if false, skip an occurrence while the previous one is waiting, running or being retried.
            priority: from -100 to 100. Among the waiting jobs of a queue, the highest priority starts first.
            limit: how many of the task's jobs may run at once, across all workers.
            rate: how many may start in a period, across all workers: ``(100, timedelta(minutes=1))``.
            on_dead: a task of this app with the same parameters. Whenever a job becomes a dead letter, a worker
                enqueues that task with the job's arguments, at least once.
            remember: how long the result and the id of a completed job are kept. The default is the worker's, five
                minutes. A shorter time hides the result sooner, but the id stays taken for five minutes, or for the
                worker's time if that is less. With 0, no result is stored, except for a flow's parent. The worker that
                completes a job applies the value in its own code, so a new value also holds for waiting jobs.
            history: keep a record of each completed job for this long, with its arguments, result and log, for the
                console and `emq.Admin.completed`. By default, a completed job leaves none.
            history_bytes: the server memory that those records may take. The oldest ones make room for new ones.

        Workers register a schedule, a limit or a rate when they start. They withdraw it about a minute after the last
        worker that declares it has stopped.

        Raises:
            MalformedArgument: an option is invalid, a priority is combined with a limit or rate, another of the
                app's tasks has the same name, or ``on_dead`` has other parameters.
            MalformedQueue: the queue's name is invalid.
        """
        Keyspace(queue)
        self._check_options(options, _OPTIONS, "a task")

        def decorate(function: Callable[..., Any]) -> AppTask[..., ..., Any]:
            return self._add(AppTask(self, self._context, function, queue=queue, **options))

        return decorate if function is None else decorate(function)

    @overload
    def batch(self, function: Short[T, None], /) -> BatchTask[T, None, Short[T, None]]: ...
    @overload
    def batch(
        self, function: Short[T, Awaitable[None]], /
    ) -> BatchTask[T, None, Short[T, Awaitable[None]]]: ...
    @overload
    def batch(self, function: Short[T, Answers[R]], /) -> BatchTask[T, R, Short[T, Answers[R]]]: ...
    @overload
    def batch(
        self, function: Short[T, Awaitable[Answers[R]]], /
    ) -> BatchTask[T, R, Short[T, Awaitable[Answers[R]]]]: ...
    @overload
    def batch(self, function: Long[T, None], /) -> BatchTask[T, None, Long[T, None]]: ...
    @overload
    def batch(self, function: AsyncLong[T, None], /) -> BatchTask[T, None, AsyncLong[T, None]]: ...
    @overload
    def batch(self, function: Long[T, Answers[R]], /) -> BatchTask[T, R, Long[T, Answers[R]]]: ...
    @overload
    def batch(self, function: AsyncLong[T, Answers[R]], /) -> BatchTask[T, R, AsyncLong[T, Answers[R]]]: ...
    @overload
    def batch(
        self,
        *,
        size: int = 100,
        wait: Duration = 0,
        concurrency: int = 1,
        middleware: Iterable[BatchMiddleware] | None = None,
        queue: str | None = None,
        name: str | None = None,
        attempts: int | None = None,
        timeout: Duration | None = None,
        backoff: Duration | Backoff | None = None,
        strict: bool = False,
        finish: bool = False,
        priority: int = 0,
        on_dead: AppTask[..., ..., Any] | None = None,
        remember: Duration | None = None,
        history: Duration | None = None,
        history_bytes: int = HISTORY_BYTES,
    ) -> BatchDecorator: ...
    def batch(self, function: Callable[..., Any] | None = None, **options: Any) -> Any:
        """Turn a function that takes a list of items into a `BatchTask`, whose jobs each carry one item.

            @app.batch(size=100, wait=timedelta(seconds=1))
            def record(clicks: list[Click]) -> None: ...

            record.enqueue(click)

        The function may take the list of its jobs first, as in ``(jobs: list[emq.SyncJob], clicks: list[Click])``. It
        returns ``None``, or a list with a value for each item, in the order in which it received them. A value is
        the item's result, an outcome such as `emq.Dead`, or an exception that fails only that item. A single outcome
        applies to every item, and any other return value dead-letters them all.

        If the function raises an exception, the worker calls it again with parts of the batch, to find the items that
        cause it. So an item can run several times in one attempt. A batch is not split after a timeout, or if its
        jobs run at most once.

        The other options are those of `task`. They apply to each item, except ``timeout``, which limits each call.

        Args:
            size: the most items in one call, up to 10,000. A call has fewer if their payloads exceed 8 MiB.
            wait: how long items wait on the server for their batch to fill. With 0, a call gets the items that are
                already waiting. The time starts when a worker notices the first item, or takes the previous batch.
            concurrency: the most calls at once in each worker. The worker's own concurrency can only lower it.
            middleware: replaces the app's middleware, apart from `emq.opentelemetry.trace_jobs`. It has the same two
                forms, but receives the list of jobs. ``call_next`` takes any of them, and returns a dict of their
                outcomes by job id, which stand unless the middleware returns others. If the app has middleware, a
                worker requires this option.
            queue: the name of a queue that no other task has; by default, the task's name. A job that waits in any
                other queue runs as a batch of one.
            on_dead: a task whose only parameter is ``item``, or another batch task with the same type of item.

        Raises:
            MalformedArgument: as for `task`, or the function has other parameters, or another task has its queue.
                ``cron``, ``every``, ``limit``, ``process`` and ``rate`` are refused.
            MalformedQueue: the queue's name is invalid.
        """
        if refused := min(options.keys() & REFUSED_OPTIONS.keys(), default=None):
            raise MalformedArgument(f"a batch task cannot have {refused}, because {REFUSED_OPTIONS[refused]}")
        self._check_options(options, _BATCH_OPTIONS, "a batch task")

        def decorate(function: Callable[..., Any]) -> AppTask[..., ..., Any]:
            return self._add(BatchTask(self, self._context, function, **options))

        return decorate if function is None else decorate(function)

    def _check_options(self, options: Mapping[str, Any], names: Sequence[str], subject: str) -> None:
        if unknown := options.keys() - names:
            cure = advice_for(TASK_OPTIONS, [min(unknown)]) or f"; the options are {', '.join(names)}"
            raise TypeError(f"{subject} has no option {min(unknown)!r}{cure}")
        if (hook := options.get("on_dead")) is not None and not (
            isinstance(hook, AppTask) and hook.app is self
        ):
            raise MalformedArgument(
                f"on_dead must be a task of the same app, not {hook!r:.80}; "
                "define it above this task, with @app.task"
            )

    def _add(self, task: AppTask[..., ..., Any]) -> AppTask[..., ..., Any]:
        if (hook := task.options.on_dead) is not None:
            require_same_parameters(task, hook)
        require_own_queue(task, self._tasks.values())
        self._names.claim(task.function, task.options)
        self._tasks[task.name] = task
        return task


def context_of(app: App) -> AppContext:
    """Return an app's context. This is a function, so that the context is no part of `App`'s interface."""
    return app._context  # noqa: SLF001


def check_app(app: App) -> None:
    """Raise ``MalformedArgument`` unless a worker can use the lifespan, the middleware and the outbox."""
    if not isinstance(app.outbox, AppOutbox | None):
        raise MalformedArgument(
            f"outbox must be emq.sqlalchemy.Outbox(engine, metadata), not {app.outbox!r:.60}"
        )
    if app.lifespan is not None:
        require_lifespan(app.lifespan)
    for layer in app.middleware:
        require_app_middleware(layer)
