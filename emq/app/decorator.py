"""The ``@emq.task`` decorator."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any, Concatenate, ParamSpec, Protocol, TypeVar, overload

from ..backoff import Backoff
from ..durations import Duration
from ..support.background import is_async
from ..worker.job import HeldJob
from .definition import SyncTask, Task
from .sync_job import SyncJob

P = ParamSpec("P")
R = TypeVar("R")

# The overloads overlap on purpose: the first that matches applies, as it does at run time.
# mypy: disable-error-code="overload-overlap"
# pyright: reportOverlappingOverload=false


class Decorator(Protocol):
    """What ``emq.task(**options)`` returns."""

    @overload
    def __call__(
        self, function: Callable[Concatenate[HeldJob, P], Awaitable[R]], /
    ) -> Task[Concatenate[HeldJob, P], P, R]: ...
    @overload
    def __call__(self, function: Callable[P, Awaitable[R]], /) -> Task[P, P, R]: ...
    @overload
    def __call__(
        self, function: Callable[Concatenate[SyncJob, P], R], /
    ) -> SyncTask[Concatenate[HeldJob, P], P, R]: ...
    @overload
    def __call__(self, function: Callable[P, R], /) -> SyncTask[P, P, R]: ...


@overload
def task(
    function: Callable[Concatenate[HeldJob, P], Awaitable[R]],
) -> Task[Concatenate[HeldJob, P], P, R]: ...
@overload
def task(function: Callable[P, Awaitable[R]]) -> Task[P, P, R]: ...
@overload
def task(function: Callable[Concatenate[SyncJob, P], R]) -> SyncTask[Concatenate[HeldJob, P], P, R]: ...
@overload
def task(function: Callable[P, R]) -> SyncTask[P, P, R]: ...
@overload
def task(
    *,
    name: str | None = None,
    attempts: int | None = None,
    timeout: Duration | None = None,
    backoff: Duration | Backoff | None = None,
    process: bool = False,
    strict: bool = False,
) -> Decorator: ...
def task(
    function: Callable[..., Any] | None = None,
    *,
    name: str | None = None,
    attempts: int | None = None,
    timeout: Duration | None = None,
    backoff: Duration | Backoff | None = None,
    process: bool = False,
    strict: bool = False,
) -> Any:
    """Turn a function into a `Task`, whose calls can be enqueued.

        @emq.task(attempts=3, timeout=timedelta(seconds=30))
        def add(a: int, b: int) -> int:
            return a + b

        handle = await add.enqueue(queue, 1, 2)
        assert await handle.result() == 3

    An ``async def`` task runs on the worker's event loop, and a plain ``def`` task in a thread. Arguments and the
    return value are serialized as JSON according to their annotations. If the first parameter is annotated with
    `emq.HeldJob`, or `emq.SyncJob` in a plain ``def`` task, it receives the job, and callers omit that argument.

    The options are ``name``, ``attempts``, ``timeout``, ``backoff``, ``process`` and ``strict``, which mean the same
    as in `emq.App.task`. Its other options, such as ``queue``, ``cron`` and ``priority``, need an app.

    Raises:
        MalformedArgument: an option is invalid, or the function is a generator.
    """

    def decorate(function: Callable[..., Any]) -> Task[..., ..., Any]:
        task_class = Task if is_async(function) else SyncTask
        return task_class(
            function,
            name=name,
            attempts=attempts,
            timeout=timeout,
            backoff=backoff,
            process=process,
            strict=strict,
        )

    return decorate if function is None else decorate(function)
