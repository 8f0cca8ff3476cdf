"""Enqueues the calls of a task in a queue that the caller names."""

from __future__ import annotations

from collections.abc import Coroutine
from typing import TYPE_CHECKING, Any, Generic, ParamSpec, TypeVar, overload

from ..errors import MalformedArgument
from ..queue.jobs import Queue
from ..queue.outgoing import send_one
from ..queue.send_options import SendOptions
from ..support.trace_context import with_trace
from .handles import SyncTaskHandle, TaskHandle
from .sync_calls import watched

if TYPE_CHECKING:
    from .. import sync
    from .definition import BaseTask

EnqueueParams = ParamSpec("EnqueueParams")
R = TypeVar("R")


class Sender(Generic[EnqueueParams, R]):
    """Enqueues calls of a task with a fixed set of options. Returned by `Task.using`."""

    def __init__(self, task: BaseTask[..., EnqueueParams, R], options: SendOptions) -> None:
        self._task = task
        self._options = options

    @overload
    def enqueue(
        self, queue: Queue, /, *args: EnqueueParams.args, **kwargs: EnqueueParams.kwargs
    ) -> Coroutine[Any, Any, TaskHandle[R]]: ...

    @overload
    def enqueue(
        self, queue: sync.Queue, /, *args: EnqueueParams.args, **kwargs: EnqueueParams.kwargs
    ) -> SyncTaskHandle[R]: ...

    def enqueue(
        self, queue: Queue | sync.Queue, /, *args: EnqueueParams.args, **kwargs: EnqueueParams.kwargs
    ) -> Coroutine[Any, Any, TaskHandle[R]] | SyncTaskHandle[R]:
        """Enqueue a call and return its handle.

        With an `emq.Queue`, await this method; with an `emq.sync.Queue`, it blocks.

        Raises:
            TypeError: the function does not accept these arguments, or an argument is not JSON serializable.
            ValueError: an argument does not match its annotation, or cannot be sent; see `Task.payload`.
            NotSent, ServerRefused: the job was not enqueued.
            Uncertain: the job may have been enqueued. Retrying with the same ``id`` or ``key`` is safe.
        """
        if isinstance(queue, Queue):
            payload = with_trace(self._task.payload(*args, **kwargs))
            return watched(lambda: self._enqueue(queue, payload), payload)
        sync_queue, payload = require_sync(queue), with_trace(self._task.payload(*args, **kwargs))
        id, duplicate = sync_queue._enqueue(send_one, payload, self._options)
        return SyncTaskHandle(sync_queue, id, self._task.decode_result, duplicate)

    async def _enqueue(self, queue: Queue, payload: str) -> TaskHandle[R]:
        id, duplicate = await send_one(queue, payload, self._options)
        return TaskHandle(queue, id, self._task.decode_result, duplicate)


def require_sync(queue: object) -> sync.Queue:
    """Return ``queue`` if it is a blocking queue, and raise ``MalformedArgument`` otherwise."""
    from .. import sync  # imported here, because async programs do not need it

    if not isinstance(queue, sync.Queue):
        raise MalformedArgument(
            f"the first argument must be a queue from conn.queue(name) or producer.queue(name), not {queue!r:.60}"
        )
    return queue
