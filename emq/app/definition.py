"""`TaskDefinition`: a function, its options, and the methods that turn a call into a payload."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Awaitable, Callable
from functools import cached_property
from itertools import islice
from types import MethodType
from typing import Any, Generic, ParamSpec, TypeVar, cast

from ..backoff import Backoff
from ..errors import MalformedArgument
from ..ids import mint
from ..support.background import is_async
from ..support.signatures import signature
from ..support.trace_context import with_trace
from .arguments import Arguments
from .job import HeldJob
from .options import TaskOptions
from .returns import Returns
from .sync_job import job_class, require_usable_job

CallParams = ParamSpec("CallParams")
EnqueueParams = ParamSpec("EnqueueParams")
R = TypeVar("R")


class TaskDefinition(Generic[CallParams, EnqueueParams, R]):
    """A function whose calls can be encoded as jobs. `emq.AppTask` adds the methods that enqueue them.

    Attributes:
        function: the undecorated function.
        options: all of its options, as they were declared.
        name: identifies the task in the payloads of its jobs.
        attempts, timeout_ms, backoff: the task's own settings; ``None`` means that the worker's setting applies.
        process: whether a worker runs the task in a child process.
        strict: whether an argument is refused instead of converted to its annotated type.
    """

    def __init__(self, function: Callable[CallParams, Any], name: str | None = None, **options: Any) -> None:
        if isinstance(function, TaskDefinition):  # the same function with another name or other options
            function = function.function
        _refuse_method(function)
        if (
            not callable(function)
            or inspect.isgeneratorfunction(function)
            or inspect.isasyncgenfunction(function)
        ):
            raise MalformedArgument(
                f"a task must be a regular or async function, not {function!r:.80}; pass options by keyword, as in "
                "@app.task(name='send') or @app.batch(size=500)"
            )
        # Copy the function's attributes, except those that would hide the task's methods.
        attributes = getattr(function, "__dict__", {})
        vars(self).update({key: value for key, value in attributes.items() if not hasattr(type(self), key)})
        functools.update_wrapper(self, function, updated=())
        self.function: Callable[CallParams, Any] = function
        self.name: str = str(getattr(function, "__name__", type(function).__name__)) if name is None else name
        self.options: TaskOptions = TaskOptions(self.name, **options)
        # A test can patch these, so they take precedence over `options`.
        self.attempts: int | None = self.options.attempts
        self.timeout_ms: int | None = self.options.timeout_ms
        self.backoff: Backoff | None = self.options.backoff
        self.process: bool = self.options.process
        self.strict: bool = self.options.strict
        self.is_async: bool = is_async(function)
        require_usable_job(function, self.name)

    def __repr__(self) -> str:
        return f"<Task {self.name}{signature(self.function)}>"

    def __call__(self, *args: CallParams.args, **kwargs: CallParams.kwargs) -> Awaitable[R]:
        """Call the function directly, without a queue.

        A plain ``def`` task that is given a job from `emq.testing.held_job` receives it as an `emq.SyncJob`.
        """
        call_args: Any = map(self._adapt, args)
        call_kwargs: Any = {name: self._adapt(value) for name, value in kwargs.items()}
        return cast("Awaitable[R]", self.function(*call_args, **call_kwargs))

    def _adapt(self, argument: object) -> object:
        return job_class(self.function)._make(argument) if type(argument) is HeldJob else argument

    def job(self, *args: EnqueueParams.args, **kwargs: EnqueueParams.kwargs) -> tuple[str, str]:
        """Return a call as a new ``(id, payload)`` pair, for ``enqueue_many`` and flows.

        This raises the same exceptions as `payload`.
        """
        return mint("JOB"), with_trace(self._with_stamp(self.arguments.encode(args, kwargs)))

    def _with_stamp(self, payload: str) -> str:
        """Add what the task's app adds to each call, if it has an app."""
        return payload

    def payload(self, /, *args: EnqueueParams.args, **kwargs: EnqueueParams.kwargs) -> str:
        """Return the payload of a call, for example to register it as a repeat. Any project's worker may run it.

        Raises:
            TypeError: the function does not accept these arguments, or an argument is not JSON serializable.
            ValueError: an argument would arrive neither as it is nor converted as its annotation asks.
        """
        return self.arguments.encode(args, kwargs)

    def decode_result(self, stored: bytes) -> R:
        """Decode a stored result, such as one from ``job.children()``.

        Raises:
            ResultError: the worker could not store the value, or it does not match the return annotation.
        """
        value: R = self.returns.decode(stored)
        return value

    @property
    def enqueued_as(self) -> Callable[..., object]:
        """The function whose signature describes one job: its arguments and its result."""
        return self.function

    # `arguments` and `returns` are built on first use, because an annotation may name a class that is defined later.

    @cached_property
    def arguments(self) -> Arguments:
        """The object that encodes and decodes the task's arguments."""
        return Arguments(self.enqueued_as, self.name, self.strict, self.options.hook_address)

    @cached_property
    def returns(self) -> Returns:
        """The object that encodes and decodes the task's return value."""
        return Returns(self.enqueued_as, self.name)


def _refuse_method(function: Any) -> None:
    """Raise ``MalformedArgument`` for a method that is not bound, whose ``self`` would receive a call's first argument.

    An annotated ``self`` is allowed, because `enqueue` checks that the argument is an instance.
    """
    scope = getattr(function, "__qualname__", "").rpartition(".")[0]
    if not scope or scope.endswith("<locals>") or isinstance(function, staticmethod | MethodType):
        return
    if isinstance(function, classmethod) or any(
        first.name in ("self", "cls") and first.annotation is first.empty
        for first in islice(signature(function).parameters.values(), 1)
    ):
        raise MalformedArgument(
            f"{function.__qualname__} is a method, and a job carries no instance or class; make the task a function "
            "that takes an id, or put @staticmethod below @app.task and remove the first parameter"
        )
