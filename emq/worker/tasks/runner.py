"""Calls a task's function for a job. Workers, child processes and Django all use `Runner.call`."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
from collections.abc import Awaitable, Callable, Sequence
from contextvars import copy_context
from functools import partial
from typing import TYPE_CHECKING, Any, cast

from ...app.job import HeldJob
from ...app.lease import Retention
from ...app.sync_job import SyncJob
from ...integration import Handler, integrations
from ...queue.dropped_calls import call_checked
from ...results import DONE
from ...support.background import is_async
from ..handlers import with_middleware
from ..options import JobPolicy

if TYPE_CHECKING:
    from ...app.definition import TaskDefinition
    from ...outbox.store import RunBlocking


class Runner:
    """Runs the jobs of one task: middleware, then `outcome`, then `call`, then `invoke`, then the task's function.

    Args:
        in_test_thread: runs a blocking call in the only thread that sees a test's transaction.

    Attributes:
        read: decodes the task's arguments.
        policy: the options that the task has in place of the worker's, if any.

    Raises:
        MalformedArgument: the type of an argument is not supported.
    """

    def __init__(
        self,
        task: TaskDefinition[..., ..., Any],
        middleware: Sequence[Any] = (),
        in_test_thread: RunBlocking | None = None,
    ) -> None:
        self.task = task
        self._in_test_thread = in_test_thread
        self.read: Callable[[Any, Any], Any] = task.arguments.read
        policy = JobPolicy(task.attempts, task.timeout_ms, task.backoff)
        self.policy: JobPolicy | None = None if policy == JobPolicy() else policy
        self.retention = Retention(task.name.encode(), task.options.remember_ms)
        self._layers = [layer for layer in middleware if is_async(layer)]
        self._contexts = [layer for layer in middleware if not is_async(layer)]

    def run(self, job: HeldJob, values: Any) -> Awaitable[object]:
        """Return the outcome of a job with these decoded arguments, as the async middleware leaves it."""
        if not self._layers:
            return as_job(self.outcome)(job, values)
        return as_job(with_middleware(lambda job: self.outcome(job, values), self._layers))(job)

    async def outcome(self, job: HeldJob, values: Any) -> object:
        """Call the task, and encode its return value."""
        return self.task.returns.outcome(await self.call(job, values))

    def call(self, job: HeldJob, values: Any) -> Awaitable[object]:
        """Call the task, in a thread unless it is async, with its own contexts and database connections."""
        if not self.task.is_async:
            return self.in_thread(partial(self._call_blocking, job, values))
        return call_async(partial(self._call_in_contexts if self._contexts else self.invoke, job, values))

    def invoke(self, job: HeldJob, values: Any) -> Any:
        """Pass the arguments to the task's function."""
        if self.task.is_async:
            return self.task.arguments.call(job, values)
        return call_checked(self.task.arguments.call, job, values)

    def subject_of_contexts(self, job: HeldJob, values: Any) -> object:
        """Return the argument of a plain middleware."""
        return SyncJob._make(job)

    async def in_thread(self, function: Callable[[], object]) -> object:
        """Return the result of a blocking function."""
        loop, context = asyncio.get_running_loop(), copy_context()
        if self._in_test_thread is not None:
            value = await self._in_test_thread(
                partial(context.run, call_blocking, function, is_test_thread=True)
            )
        else:
            value = await loop.run_in_executor(None, context.run, call_blocking, function)
        # An async function inside a synchronous decorator looks synchronous, but returns an awaitable.
        return await call_async(lambda: value) if inspect.isawaitable(value) else value

    def _call_blocking(self, job: HeldJob, values: Any) -> object:
        try:
            if not self._contexts:
                return self.invoke(job, values)
            with self._entered(job, values):
                return self.invoke(job, values)
        except StopIteration as error:  # a future cannot raise it, so its waiter would hang
            raise RuntimeError("the task raised StopIteration") from error
        return DONE  # a middleware has suppressed the exception

    async def _call_in_contexts(self, job: HeldJob, values: Any) -> object:
        with self._entered(job, values):
            return await self.invoke(job, values)
        return DONE

    def _entered(self, job: HeldJob, values: Any) -> contextlib.ExitStack[bool]:
        with contextlib.ExitStack() as stack:
            for make_context in self._contexts:
                stack.enter_context(make_context(self.subject_of_contexts(job, values)))
            return cast("contextlib.ExitStack[bool]", stack.pop_all())


def as_job(run: Handler) -> Handler:
    """Wrap the function that runs a job, as the application's libraries need."""
    for integration in integrations():
        run = integration.wrap_job(run)
    return run


def call_async(call: Callable[[], Awaitable[object]]) -> Awaitable[object]:
    """Call an async task, as the application's libraries need."""
    for integration in integrations():
        call = integration.wrap_awaitable(call)
    return call()


def call_blocking(call: Callable[[], object], *, is_test_thread: bool = False) -> object:
    """Call a plain ``def`` task in this thread, as the application's libraries need."""
    for integration in integrations():
        call = integration.wrap_blocking(call, is_test_thread=is_test_thread)
    return call()
