"""Calls a task's function for a job. Workers, child processes and Django all use `Runner`."""

from __future__ import annotations

import contextlib
import inspect
from collections.abc import Awaitable, Callable, Sequence
from contextvars import copy_context
from functools import partial
from typing import TYPE_CHECKING, Any, cast

from ...app.job import HeldJob
from ...app.lease import HistoryOptions, Retention
from ...app.sync_job import SyncJob
from ...integration import Handler, Integration, integrations
from ...queue.dropped_calls import call_checked
from ...results import DONE
from ...support.background import is_async
from ..handlers import needs_loop, with_middleware
from ..options import JobPolicy
from ..slots import on_loop, run_blocking

if TYPE_CHECKING:
    from ...app.definition import TaskDefinition
    from ...outbox.store import RunBlocking


class Runner:
    """Runs the jobs of one task: middleware, then `outcome`, then `invoke`, then the task's function.

    Args:
        in_test_thread: runs a blocking call in the only thread that sees a test's transaction.

    Attributes:
        read: decodes the task's arguments.
        policy: the options that the task has in place of the worker's, if any.
        is_blocking: whether a job can normally run from start to end without the event loop.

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
        keep_ms, max_bytes = task.options.history_ms, task.options.history_bytes
        history = None if keep_ms is None else HistoryOptions(keep_ms, max_bytes, self.extract_for_history)
        self.retention: Retention = Retention(task.name.encode(), task.options.remember_ms, history)
        self._layers = [layer for layer in middleware if is_async(layer)]
        self._contexts = [layer for layer in middleware if not is_async(layer)]
        self.is_blocking: bool = not (
            task.is_async or task.process or in_test_thread or any(map(needs_loop, self._layers))
        )
        self._integrations: Sequence[Integration] | None = None

    def run(self, job: HeldJob, values: Any) -> Awaitable[object]:
        """Return the outcome of a job with these decoded arguments, as the async middleware leaves it."""
        if integrations() != self._integrations:
            self._wrap_functions()
        return self._run(job, values)

    async def outcome(self, job: HeldJob, values: Any) -> object:
        """Call the task with its own contexts and database connections, and encode its return value."""
        return self.task.returns.outcome(await self._call(job, values))

    def invoke(self, job: HeldJob, values: Any) -> Any:
        """Pass the arguments to the task's function."""
        if self.task.is_async:
            return self.task.arguments.call(job, values)
        return call_checked(self.task.arguments.call, job, values)

    def extract_for_history(self, arguments: Any, result: Any) -> tuple[object, object]:
        """Return what a record holds of a job's stored arguments and result. Either may be None."""
        return arguments, result

    def subject_of_contexts(self, job: HeldJob, values: Any) -> object:
        """Return the argument of a plain middleware."""
        return SyncJob._make(job)

    async def in_thread(self, function: Callable[..., object], *args: object) -> object:
        """Return the result of a blocking function, which `as_blocking_task` has wrapped."""
        if self._in_test_thread is None:
            value = await run_blocking(function, *args)
        else:
            value = await self._in_test_thread(partial(copy_context().run, function, *args))
        if value is None or not inspect.isawaitable(value):
            return value
        # An async function inside a synchronous decorator looks synchronous, but returns an awaitable.
        await on_loop()
        return await as_async_task(lambda: value)()

    def as_blocking_task(self, call: Callable[..., object]) -> Callable[..., object]:
        """Wrap the call of a plain ``def`` task, as the application's libraries need."""
        for integration in integrations():
            call = integration.wrap_blocking(call, is_test_thread=self._in_test_thread is not None)
        return call

    def _wrap_functions(self) -> None:
        """Prepare what each job calls. This is repeated if the application imports another supported library."""
        active = integrations()
        self._call: Handler
        if self.task.is_async:
            self._call = as_async_task(self._call_in_contexts if self._contexts else self.invoke)
        else:
            self._call = partial(self.in_thread, self.as_blocking_task(self._call_blocking))
        self._run = as_job(self._through_layers if self._layers else self.outcome)
        self._integrations = active  # only now, because another thread may be running a job of this task

    def _through_layers(self, job: HeldJob, values: Any) -> Awaitable[object]:
        return with_middleware(lambda job: self.outcome(job, values), self._layers)(job)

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


def as_async_task(call: Handler) -> Handler:
    """Wrap the call of an async task, as the application's libraries need."""
    for integration in integrations():
        call = integration.wrap_awaitable(call)
    return call
