"""`App`: a server's URL and a set of tasks, each of which knows its queue."""

from __future__ import annotations

import os
from collections.abc import Awaitable, Callable, Mapping
from datetime import datetime
from functools import cached_property
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, Concatenate, Generic, ParamSpec, Protocol, TypeVar, overload

from .. import sync
from ..backoff import Backoff
from ..connection.urls import DEFAULT_URL, parse_url
from ..durations import Duration
from ..errors import MalformedArgument
from ..keys import Keyspace
from ..trace_context import with_trace
from ..worker.job import HeldJob
from .definition import BaseTask
from .handles import SyncTaskHandle, TaskHandle
from .sender import SendOptions

P = ParamSpec("P")
CallParams = ParamSpec("CallParams")
R = TypeVar("R")

# The overloads overlap on purpose: the first that matches applies, as it does at run time.
# mypy: disable-error-code="overload-overlap"
# pyright: reportOverlappingOverload=false


class AppSender(Generic[P, R]):
    """Enqueues calls of an app's task with a fixed set of options. Returned by `AppTask.using`."""

    def __init__(self, task: AppTask[..., P, R], options: SendOptions) -> None:
        self._task: Any = task
        self._options = options

    def enqueue(self, /, *args: P.args, **kwargs: P.kwargs) -> SyncTaskHandle[R]:
        """Enqueue a call and return its handle. This blocks until the server has replied, and works in any thread.

        Raises:
            TypeError, ValueError: the function does not accept these arguments, or they cannot be sent.
            NotSent, ServerRefused: the job was not enqueued.
            Uncertain: a reply was lost and one resend failed, so the job may have been enqueued.
        """
        task, payload = self._task, with_trace(self._task.payload(*args, **kwargs))
        sync_queue = task.queue
        id, duplicate = sync_queue._enqueue(
            lambda queue: self._options.send_with_retry(queue, payload, task.attempts)
        )
        return SyncTaskHandle(sync_queue, id, task.decode_result, duplicate)

    async def aenqueue(self, /, *args: P.args, **kwargs: P.kwargs) -> TaskHandle[R]:
        """Like `enqueue`, without blocking the event loop. The handle's methods are awaited too."""
        task, payload = self._task, with_trace(self._task.payload(*args, **kwargs))
        id, duplicate = await task.queue.acall(
            lambda queue: self._options.send_with_retry(queue, payload, task.attempts)
        )
        return TaskHandle(task.queue, id, task.decode_result, duplicate)


class AppTask(BaseTask[CallParams, P, R], AppSender[P, R]):
    """A task that knows its queue. Create one with `App.task`.

    Attributes:
        app: the app that it belongs to.
        queue_name: the name of its queue.
    """

    app: App
    queue_name: str

    @property
    def queue(self) -> sync.Queue:
        """The task's queue, for batches, repeats, lanes and flows."""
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
    ) -> AppSender[P, R]:
        """Set options for an enqueue: ``send.using(delay=timedelta(hours=1)).enqueue("Ada")``; see `emq.Task.using`."""
        return AppSender(self, SendOptions.parse(delay, at, id, key, ttl, debounce, lane))

    def handle(self, id: str) -> SyncTaskHandle[R]:
        """Return a blocking handle for an existing job of this task. This does not contact the server."""
        return SyncTaskHandle(self.queue, id, self.decode_result)

    def async_handle(self, id: str) -> TaskHandle[R]:
        """Like `handle`, for async code: the handle's methods are awaited."""
        return TaskHandle(self.queue, id, self.decode_result)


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
        self, function: Callable[Concatenate[HeldJob, P], R], /
    ) -> SyncAppTask[Concatenate[HeldJob, P], P, R]: ...
    @overload
    def __call__(self, function: Callable[P, R], /) -> SyncAppTask[P, P, R]: ...


class App:
    """A set of tasks and the server that holds their queues. Run them with ``emq work MODULE:app``.

        app = emq.App()

        @app.task(queue="mail", attempts=3)
        def send(to: str) -> str: ...

        send.enqueue("ada@example.org")
        await send.aenqueue("ada@example.org")

    An app connects on first use. Threads and event loops can share it, and it reconnects after a fork.

    Args:
        url: the queue server, as for `emq.connect`. The default is ``$REDIS_URL`` at first use, or else the local
            server.

    Raises:
        MalformedUrl: the URL is invalid.
    """

    def __init__(self, url: str | None = None) -> None:
        if url is not None:
            parse_url(url)
        self._url = url
        self._tasks: dict[str, AppTask[..., ..., Any]] = {}
        self._queues: dict[str, sync.Queue] = {}

    def __repr__(self) -> str:
        return f"<App with {len(self._tasks)} tasks>"

    @property
    def url(self) -> str:
        """The queue server's URL, including any credentials."""
        return self._url or os.environ.get("REDIS_URL") or DEFAULT_URL

    @property
    def tasks(self) -> Mapping[str, AppTask[..., ..., Any]]:
        """The tasks by name. A task is added when its module is imported."""
        return MappingProxyType(self._tasks)

    @property
    def queue_names(self) -> list[str]:
        """The names of the tasks' queues, sorted."""
        return sorted({task.queue_name for task in self._tasks.values()})

    def queue(self, name: str) -> sync.Queue:
        """Return the queue with this name. This does not connect."""
        return self._queues.get(name) or self._queues.setdefault(name, self._producer.queue(name))

    @cached_property
    def _producer(self) -> sync.Producer:
        return sync.Producer(self.url)

    @overload
    def task(
        self, function: Callable[Concatenate[HeldJob, P], Awaitable[R]]
    ) -> AppTask[Concatenate[HeldJob, P], P, R]: ...
    @overload
    def task(self, function: Callable[P, Awaitable[R]]) -> AppTask[P, P, R]: ...
    @overload
    def task(
        self, function: Callable[Concatenate[HeldJob, P], R]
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
    ) -> AppDecorator: ...
    def task(
        self, function: Callable[..., Any] | None = None, *, queue: str = "default", **options: Any
    ) -> Any:
        """Turn a function into an `AppTask` of this app.

        Args:
            queue: the name of the task's queue.
            options: as for `emq.task`.

        Raises:
            MalformedArgument: an option is invalid, or another of the app's tasks has the same name.
            MalformedQueue: the queue's name is invalid.
        """
        Keyspace(queue)

        def decorate(function: Callable[..., Any]) -> AppTask[..., ..., Any]:
            task: AppTask[..., ..., Any] = AppTask(function, **options)
            task.app, task.queue_name = self, queue
            # A module that is imported again replaces its own tasks.
            if (known := self._tasks.get(task.name)) and _origin(known) != _origin(task):
                raise MalformedArgument(
                    f"{_origin(known)} and {_origin(task)} are both named {task.name!r}; "
                    "rename one with @app.task(name=...)"
                )
            self._tasks[task.name] = task
            return task

        return decorate if function is None else decorate(function)


def _origin(task: AppTask[..., ..., Any]) -> str:
    return f"{task.function.__module__}.{getattr(task.function, '__qualname__', task.name)}"
