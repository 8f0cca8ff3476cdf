"""`BatchTask`: a task whose jobs each carry one item, and whose function receives a list of them."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Sequence
from contextlib import AbstractContextManager
from typing import TYPE_CHECKING, Any, Generic, Protocol, TypeAlias, TypeVar, overload

from ..durations import Duration, to_ms
from ..errors import MalformedArgument, MalformedQueue
from ..keys import require_queue_name
from ..results import Again, Dead, Later
from ..support.digits import short_repr
from .app_task import AppTask
from .batch_signature import BatchSignature
from .context import AppContext
from .job import HeldJob
from .middleware import require_app_middleware
from .sync_job import SyncJob

if TYPE_CHECKING:
    from .application import App

T = TypeVar("T")
R = TypeVar("R")
F = TypeVar("F")

BatchMiddleware: TypeAlias = (
    Callable[[list[HeldJob], Callable[[list[HeldJob]], Awaitable[object]]], Awaitable[object]]
    | Callable[[list[SyncJob]], AbstractContextManager[object]]
)

MAX_SIZE = 10_000

REFUSED_OPTIONS = {
    "cron": "a scheduled job has no item; enqueue the items from a periodic task",
    "every": "a scheduled job has no item; enqueue the items from a periodic task",
    "limit": "it would count items; use concurrency, which counts the calls in each worker",
    "process": "a child process runs one job at a time; use a process pool inside the function",
    "rate": "it would count items, not calls; to limit the items, give the task's queue a rate",
}
"""The options of `App.task` that a batch task cannot have, each with the reason and the alternative."""

# The overloads overlap on purpose: the first that matches applies.
# mypy: disable-error-code="overload-overlap"
# pyright: reportOverlappingOverload=false


class BatchTask(AppTask[..., [T], R], Generic[T, R, F]):
    """A task that is enqueued one item at a time, and runs with many. Create one with `App.batch`.

    It has the methods of an `AppTask`, each of which takes one item. A direct call takes a list, as the function does.

    Attributes:
        size: the most items in one call.
        wait_ms: the longest time for which items wait for their batch to fill.
        concurrency: the most calls at once in each worker.
        middleware: the layers that replace the app's, or ``None`` if the task has given none.
    """

    if TYPE_CHECKING:
        __call__: F  # type: ignore[assignment]

    def __init__(
        self,
        app: App,
        context: AppContext,
        function: Any,
        *,
        size: int = 100,
        wait: Duration = 0,
        concurrency: int = 1,
        middleware: Iterable[BatchMiddleware] | None = None,
        queue: str | None = None,
        **options: Any,
    ) -> None:
        super().__init__(app, context, function, **options)
        if type(size) is not int or not 1 <= size <= MAX_SIZE:
            raise MalformedArgument(
                f"size must be a whole number from 1 to {MAX_SIZE:,}, not {short_repr(size)}"
            )
        if type(concurrency) is not int or concurrency < 1:
            raise MalformedArgument(
                f"concurrency must be a whole number of at least 1, not {short_repr(concurrency)}"
            )
        self.size: int = size
        self.wait_ms: int = to_ms(wait, "wait")
        self.concurrency: int = concurrency
        self.middleware: list[BatchMiddleware] | None = None if middleware is None else [*middleware]
        for layer in self.middleware or ():
            require_app_middleware(layer)
        self.options.queue = _own_queue(self.name, queue)
        self.queue_name: str = self.options.queue
        self._signature = BatchSignature(self.function, self.name)

    @property
    def enqueued_as(self) -> Callable[..., object]:
        """A stand-in with the signature of one job, ``(item: Item) -> Result``."""
        return self._signature.of_one_job()

    def call(self, jobs: Sequence[HeldJob], items: list[T]) -> Any:
        """Call the function with decoded items, and with their jobs if it takes them."""
        if self._signature.takes_jobs:
            return self.function(self._adapt([*jobs]), items)
        return self.function(items)

    def _adapt(self, argument: object) -> object:
        if type(argument) is list and argument and type(argument[0]) is HeldJob:
            return [*map(self._signature.job_class._make, argument)]
        return argument


def _own_queue(task: str, queue: str | None) -> str:
    try:
        require_queue_name(name := task if queue is None else queue)
    except MalformedQueue as error:
        if queue is not None:
            raise
        raise MalformedQueue(f"{error}. A batch task's queue has its name, unless you pass queue=") from None
    return name


def require_own_queue(task: AppTask[..., ..., Any], others: Iterable[AppTask[..., ..., Any]]) -> None:
    """Raise ``MalformedArgument`` if ``task`` shares its queue with one of ``others``, and either is a batch task."""
    for other in others:
        is_shared = other.queue_name == task.queue_name and other.name != task.name
        if is_shared and (isinstance(task, BatchTask) or isinstance(other, BatchTask)):
            raise MalformedArgument(
                f"tasks {other.name} and {task.name} share queue {task.queue_name}, but a batch task must have its "
                "queue to itself; give one of them another queue"
            )


# The forms of a batch task's function, and of what it returns. pyright keeps a class of exceptions out of `R` only if
# it is named here.
Answers: TypeAlias = Sequence[R | Again | Later | Dead | Exception | BaseException] | None
Short: TypeAlias = Callable[[list[T]], R]
Long: TypeAlias = Callable[[list[SyncJob], list[T]], R]
AsyncLong: TypeAlias = Callable[[list[HeldJob], list[T]], Awaitable[R]]


class BatchDecorator(Protocol):
    """What ``app.batch(**options)`` returns."""

    @overload
    def __call__(self, function: Short[T, None], /) -> BatchTask[T, None, Short[T, None]]: ...
    @overload
    def __call__(
        self, function: Short[T, Awaitable[None]], /
    ) -> BatchTask[T, None, Short[T, Awaitable[None]]]: ...
    @overload
    def __call__(self, function: Short[T, Answers[R]], /) -> BatchTask[T, R, Short[T, Answers[R]]]: ...
    @overload
    def __call__(
        self, function: Short[T, Awaitable[Answers[R]]], /
    ) -> BatchTask[T, R, Short[T, Awaitable[Answers[R]]]]: ...
    @overload
    def __call__(self, function: Long[T, None], /) -> BatchTask[T, None, Long[T, None]]: ...
    @overload
    def __call__(self, function: AsyncLong[T, None], /) -> BatchTask[T, None, AsyncLong[T, None]]: ...
    @overload
    def __call__(self, function: Long[T, Answers[R]], /) -> BatchTask[T, R, Long[T, Answers[R]]]: ...
    @overload
    def __call__(
        self, function: AsyncLong[T, Answers[R]], /
    ) -> BatchTask[T, R, AsyncLong[T, Answers[R]]]: ...
