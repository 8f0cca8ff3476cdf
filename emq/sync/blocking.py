"""Turns the async methods of a queue and its parts into blocking methods."""

from __future__ import annotations

import functools
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Concatenate, Generic, ParamSpec, TypeVar

from ..durations import Duration
from ..queue import flows, lanes, queue
from ..queue.connector import Connector
from ..queue.dropped_calls import watched
from ..queue.resending import Enqueues, send_until_landed
from ..results import Verdict
from ..support.background import run_now
from .loop_thread import LoopThread

if TYPE_CHECKING:
    from .producer import Producer

P = ParamSpec("P")
T = TypeVar("T")
Item = TypeVar("Item")
Side = TypeVar("Side", bound="queue.Queue | lanes.Lanes | flows.Flows")
Target = TypeVar("Target")
Target_co = TypeVar("Target_co", covariant=True)


class Blocking(Generic[Target_co]):
    """A blocking wrapper around an async object. The ``side`` function returns that object for a connector."""

    def __init__(self, producer: Producer, name: str, side: Callable[[Connector], Target_co]) -> None:
        self._producer = producer
        self._resolve = side
        self.name = name

    def __repr__(self) -> str:
        return f"<{type(self).__name__} of {self.name} on {self._producer.address}>"

    def call(self, operation: Callable[[Target_co], Awaitable[T]]) -> T:
        """Run any async operation and return its result: ``mail.call(lambda queue: queue.reap())``."""
        thread = self._producer.line()
        return thread.run(self._run(thread, operation))

    @watched
    async def acall(self, operation: Callable[[Target_co], Awaitable[T]]) -> T:
        """Like `call`, but await it on any event loop."""
        thread = self._producer.line()
        return await thread.arun(self._run(thread, operation))

    async def _run(self, thread: LoopThread, operation: Callable[[Target_co], Awaitable[T]]) -> T:
        return await operation(self._resolve(await self._producer.reached(thread)))


class BlockingEnqueuer(Blocking[Side], Generic[Side, Item]):
    """The base class of the blocking `Queue`, `Lanes` and `Flows`, which provides ``send_until_landed``."""

    def send_until_landed(self, items: Iterable[Item], *, within_s: Duration | None = None) -> list[Verdict]:
        """Enqueue a batch with `emq.send_until_landed`. The initial connection is also retried."""
        thread = self._producer.line()
        target: Enqueues[Item] = _ConnectingQueue(thread, self._resolve)
        return thread.run(send_until_landed(target, list(items), within_s=within_s))


class _ConnectingQueue:
    """A queue proxy that connects, if necessary, on each enqueue attempt, so that connecting is retried too."""

    def __init__(self, thread: LoopThread, resolve: Callable[[Connector], Enqueues[Any]]) -> None:
        self._thread = thread
        self._resolve = resolve

    async def enqueue_many(self, items: Sequence[Any], /) -> list[Verdict]:
        return await self._resolve(await self._thread.conn()).enqueue_many(items)


def call_directly(
    target: Blocking[Target],
    operation: Callable[Concatenate[Target, P], Coroutine[Any, Any, T]],
    /,
    *args: P.args,
    **kwargs: P.kwargs,
) -> T:
    """Like `Blocking.call`, for an operation that only enqueues one job, and can therefore run in this thread."""
    direct: Any = target._producer.line().direct  # noqa: SLF001
    if direct is None:
        return target.call(lambda side: operation(side, *args, **kwargs))
    return run_now(operation(target._resolve(direct), *args, **kwargs))  # noqa: SLF001


def blocking(
    method: Callable[Concatenate[Target, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate[Blocking[Target], P], T]:
    """Return the blocking form of an async method."""

    @functools.wraps(method)
    def call(self: Blocking[Target], /, *args: P.args, **kwargs: P.kwargs) -> T:
        call_args: Any = [_materialize(value) for value in args]
        call_kwargs: Any = {name: _materialize(value) for name, value in kwargs.items()}
        return self.call(lambda target: method(target, *call_args, **call_kwargs))

    return call


def enqueueing(
    method: Callable[Concatenate[Target, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate[Blocking[Target], P], T]:
    """Return the blocking form of an async method that enqueues one job."""

    @functools.wraps(method)
    def call(self: Blocking[Target], /, *args: P.args, **kwargs: P.kwargs) -> T:
        return call_directly(self, method, *args, **kwargs)

    return call


def _materialize(value: object) -> object:
    """Read a lazy iterable in the caller's thread. A generator over a QuerySet must not run on the event loop."""
    return list(value) if isinstance(value, Iterable) and not isinstance(value, Sequence | Mapping) else value
