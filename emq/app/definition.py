"""The `Task` class: a function, its options, and the methods that turn a call into a job."""

from __future__ import annotations

import contextlib
import functools
import inspect
from collections.abc import Awaitable, Callable, Mapping
from datetime import datetime
from functools import cached_property
from typing import TYPE_CHECKING, Any, Generic, ParamSpec, TypeVar, cast, overload

from ..backoff import Backoff
from ..durations import Duration
from ..errors import MalformedArgument
from ..ids import mint
from ..queue.jobs import Queue
from ..queue.send_options import SendOptions
from ..support.background import is_async
from ..support.signatures import signature
from ..support.trace_context import with_trace
from ..worker.job import HeldJob
from .arguments import Arguments
from .handles import SyncTaskHandle, TaskHandle
from .options import TaskOptions
from .returns import Returns
from .running.runner import Runner
from .sender import Sender, require_sync
from .standard_types import Parameters
from .sync_calls import call_checked, stand_in_loop
from .sync_job import SyncJob

if TYPE_CHECKING:
    from .. import sync

CallParams = ParamSpec("CallParams")
EnqueueParams = ParamSpec("EnqueueParams")
R = TypeVar("R")


class BaseTask(Generic[CallParams, EnqueueParams, R]):
    """A function whose calls can be encoded as jobs. Its subclasses differ in how they enqueue them.

    Attributes:
        function: the undecorated function.
        options: all of its options, as they were declared.
        name: identifies the task in the payloads of its jobs.
        attempts, timeout_ms, backoff: the task's own settings; ``None`` means that the worker's setting applies.
        process: whether a worker runs the task in a child process.
        strict: whether an argument that would not round-trip is rejected instead of converted.
    """

    def __init__(
        self, function: Callable[CallParams, Any], name: str | None, *options: Any, **app_options: Any
    ) -> None:
        if (
            not callable(function)
            or inspect.isgeneratorfunction(function)
            or inspect.isasyncgenfunction(function)
        ):
            raise MalformedArgument(
                f"a task must be a regular or async function, not {function!r:.80}; pass options by keyword, as in "
                "@emq.task(name='send')"
            )
        if isinstance(function, BaseTask):  # the same function under another name, or with other options
            function = function.function
        # Copy the function's attributes, except those that would hide the task's methods.
        attributes = getattr(function, "__dict__", {})
        vars(self).update({key: value for key, value in attributes.items() if not hasattr(type(self), key)})
        functools.update_wrapper(self, function, updated=())
        self.function: Callable[CallParams, Any] = function
        self.name: str = str(getattr(function, "__name__", type(function).__name__)) if name is None else name
        self.options: TaskOptions = TaskOptions(self.name, *options, **app_options)
        # A test can patch these, so they take precedence over `options`.
        self.attempts: int | None = self.options.attempts
        self.timeout_ms: int | None = self.options.timeout_ms
        self.backoff: Backoff | None = self.options.backoff
        self.process: bool = self.options.process
        self.strict: bool = self.options.strict
        self.is_async: bool = is_async(function)

    def __repr__(self) -> str:
        return f"<Task {self.name}{signature(self.function)}>"

    def __call__(self, *args: CallParams.args, **kwargs: CallParams.kwargs) -> Awaitable[R]:
        """Call the function directly, without a queue.

        A plain ``def`` task can be given a job from `emq.testing.held_job`, whichever kind of job it takes.
        """
        jobs = [value for value in (*args, *kwargs.values()) if type(value) is HeldJob]
        if self.is_async or not jobs:
            return cast("Awaitable[R]", self.function(*args, **kwargs))
        if not jobs[0].records.is_local:
            return cast("Awaitable[R]", self._call_with_job(args, kwargs))
        with stand_in_loop():
            return cast("Awaitable[R]", call_checked(lambda: self._call_with_job(args, kwargs), self.name))

    def _call_with_job(self, args: Any, kwargs: Any) -> Any:
        with contextlib.suppress(MalformedArgument):  # a direct call needs no supported annotations
            if self.arguments.takes_sync_job:
                args, kwargs = map(_as_sync_job, args), {name: _as_sync_job(kwargs[name]) for name in kwargs}
        return self.function(*args, **kwargs)

    def job(self, *args: EnqueueParams.args, **kwargs: EnqueueParams.kwargs) -> tuple[str, str]:
        """Return a call as a new ``(id, payload)`` pair, for ``enqueue_many`` and flows.

        This raises the same exceptions as `payload`.
        """
        return mint("JOB"), with_trace(self.arguments.encode(args, kwargs))

    def payload(self, /, *args: EnqueueParams.args, **kwargs: EnqueueParams.kwargs) -> str:
        """Return the payload of a call, for example to register it as a repeat. It holds no trace context.

        Raises:
            TypeError: the function does not accept these arguments, or an argument is not JSON serializable.
            ValueError: an argument does not match its annotation, or would be corrupted. A strict task also rejects
                an argument that would not round-trip.
        """
        return self.arguments.encode(args, kwargs)

    def decode_result(self, stored: bytes) -> R:
        """Decode a stored result, such as one from ``job.children()``.

        Raises:
            ResultError: the worker could not store the value, or it does not match the return annotation.
        """
        value: R = self.returns.decode(stored)
        return value

    async def run(self, job: HeldJob, arguments: Mapping[str, object]) -> object:
        """Call the function for ``job`` in this process, and return its result."""
        return await Runner(self).call(job, arguments)

    @property
    def parameters(self) -> Parameters:
        """The parameters that a caller passes, with their decoders."""
        return self.arguments.parameters

    # `arguments` and `returns` are built on first use, because an annotation may name a class that is defined later.

    @cached_property
    def arguments(self) -> Arguments:
        """The object that encodes and decodes the task's arguments."""
        return Arguments(self.function, self.name, self.strict, self.options.mark)

    @cached_property
    def returns(self) -> Returns:
        """The object that encodes and decodes the task's return value."""
        return Returns(self.function, self.name)


class Task(BaseTask[CallParams, EnqueueParams, R], Sender[EnqueueParams, R]):
    """A task that can be enqueued in any queue. Create one with `emq.task`, which lists the options."""

    def __init__(
        self,
        function: Callable[CallParams, Awaitable[R]] | Callable[CallParams, R],
        *,
        name: str | None = None,
        attempts: int | None = None,
        timeout: Duration | None = None,
        backoff: Duration | Backoff | None = None,
        process: bool = False,
        strict: bool = False,
        **app_options: Any,
    ) -> None:
        if app_options:
            raise TypeError(f"only the task of an emq.App can have the option {min(app_options)!r}")
        BaseTask.__init__(self, function, name, attempts, timeout, backoff, process, strict)
        Sender.__init__(self, self, SendOptions())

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
    ) -> Sender[EnqueueParams, R]:
        """Set options for an enqueue: ``await send.using(delay=timedelta(hours=1)).enqueue(queue, "Ada")``.

        Args:
            delay: run the job after this delay.
            at: run the job at this time, which must include a time zone.
            id: the job id, from ``emq.mint("JOB")``. Enqueueing the same id again does not create a second job.
            key: a deduplication key, such as ``invoice:42``. Only one unfinished job can hold the key at a time.
            ttl: hold the key for this duration, whether or not its job has finished.
            debounce: run only the last call with this key, once this duration has passed without another call.
            lane: the group whose lane the job waits in, from `emq.group`.

        Raises:
            MalformedArgument: an option is invalid, or ``key`` is combined with ``delay`` or ``at``.
        """
        return Sender(self, SendOptions.parse(delay, at, id, key, ttl, debounce, lane))

    @overload
    def handle(self, queue: Queue, id: str) -> TaskHandle[R]: ...

    @overload
    def handle(self, queue: sync.Queue, id: str) -> SyncTaskHandle[R]: ...

    def handle(self, queue: Queue | sync.Queue, id: str) -> TaskHandle[R] | SyncTaskHandle[R]:
        """Return a handle for an existing job of this task. This does not contact the server."""
        if isinstance(queue, Queue):
            return TaskHandle(queue, id, self.decode_result)
        return SyncTaskHandle(require_sync(queue), id, self.decode_result)


class SyncTask(Task[CallParams, EnqueueParams, R]):
    """A task made from a plain ``def`` function. Only its type hints differ: a direct call is not awaited."""

    if TYPE_CHECKING:

        def __call__(self, *args: CallParams.args, **kwargs: CallParams.kwargs) -> R: ...  # type: ignore[override]


def _as_sync_job(argument: object) -> object:
    return SyncJob.of(argument) if type(argument) is HeldJob else argument
