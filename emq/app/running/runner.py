"""Runs the calls of one task inside its app's middleware: on the event loop, in a thread or in a child process."""

from __future__ import annotations

import contextlib
from collections.abc import Awaitable, Mapping
from functools import partial
from typing import Any, cast

from ...background import is_async
from ...results import DONE, Again, Later
from ...worker.flask_contexts import is_inherited, own_context
from ...worker.handlers import with_middleware
from ...worker.job import HeldJob
from .. import AppTask
from ..definition import BaseTask
from ..standard_types import Parameters
from ..sync_calls import call_checked
from .django_connections import with_fresh_connections
from .processes import ProcessPool, locate
from .threads import run_in_thread
from .units import check_unit


class Runner:
    """One task of a handler. It is built when the worker starts, so that an invalid task raises an error then.

    Attributes:
        parameters: decodes the task's arguments.

    Raises:
        MalformedArgument: the type of an argument is not supported, or a child process could not import the task.
    """

    def __init__(self, task: BaseTask[..., ..., Any], processes: ProcessPool) -> None:
        self.parameters: Parameters = task.parameters
        self._task = task
        self._returns = task.returns
        self._processes = processes
        self._location = locate(task) if task.process else None
        middleware: list[Any] = task.app.middleware if isinstance(task, AppTask) else []
        self._layers = [layer for layer in middleware if is_async(layer)]
        self._contexts = [layer for layer in middleware if not is_async(layer)]
        check_unit(task.name, task.backoff)

    def run(self, job: HeldJob, values: Mapping[str, object]) -> Awaitable[object]:
        """Call the task with these decoded arguments, and return the job's outcome."""
        if not self._layers:
            return self._run(job, values)

        def call_task(job: HeldJob) -> Awaitable[object]:
            return self._run(job, values)

        return with_middleware(call_task, self._layers)(job)

    async def _run(self, job: HeldJob, values: Mapping[str, object]) -> object:
        task = self._task
        if self._location is not None:
            with self._entered(job):
                return await self._processes.run(self._location, job.payload, task.timeout_ms)
            return DONE  # a middleware has suppressed the exception
        try:
            if not task.is_async:
                value = await run_in_thread(partial(self._call_in_thread, job, values))
            elif self._contexts or is_inherited():
                value = await self._call_in_contexts(job, values)
            else:
                value = await with_fresh_connections(task.arguments.call(job, values))
        except (Again, Later) as delay:
            check_unit(task.name, delay)
            raise
        if value is not None:
            check_unit(task.name, value)
        return self._returns.outcome(value)

    def _call_in_thread(self, job: HeldJob, values: Mapping[str, object]) -> object:
        call = partial(self._task.arguments.call, job, values)
        if not self._contexts and not is_inherited():
            return call_checked(call, self._task.name)
        with self._entered(job):
            return call_checked(call, self._task.name)
        return DONE

    async def _call_in_contexts(self, job: HeldJob, values: Mapping[str, object]) -> object:
        with self._entered(job):
            return await with_fresh_connections(self._task.arguments.call(job, values))
        return DONE

    def _entered(self, job: HeldJob) -> contextlib.ExitStack[bool]:
        with contextlib.ExitStack() as stack:
            stack.enter_context(own_context())
            for make_context in self._contexts:
                stack.enter_context(make_context(job))
            return cast("contextlib.ExitStack[bool]", stack.pop_all())
