"""Runs one attempt of a Django task: calls its function, sends Django's signals and records the outcome."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import inspect
import os
import socket
import time
from collections.abc import Awaitable, Callable
from typing import Any

from asgiref.sync import ThreadSensitiveContext, sync_to_async
from django.core.exceptions import ImproperlyConfigured

from ..app.definition import TaskDefinition
from ..app.job import HeldJob
from ..errors import EmqError, LeaseLost
from ..integrations.django.state import with_own_state
from ..outbox.store import RunBlocking
from ..queue.dropped_calls import call_checked
from ..results import Again, Dead, Later, Result, described, ungrouped
from ..worker.fates import Fate, fate_of
from ..worker.interruptions import was_interrupted
from ..worker.slots import start_with
from ..worker.tasks.runner import Runner
from ..worker.tasks.task_workload import cannot_run
from .calls import Call, as_stored
from .declarations import check_arguments, name_of, options_of
from .framework import InvalidTask, base, signals
from .progress import ProgressReporter
from .records import Attempt, Error, Record, load
from .results import TaskResult
from .signalling import logged_error, send, send_death

RELOAD_DELAY_MS = 1_000

_signalled_failures: set[tuple[str, int]] = set()
"""The id and token of each job whose own exception has sent ``task_finished``, until the worker dead-letters it."""


class DjangoRunner(Runner):
    """Runs the jobs of one Django task. Its emq task has a `Call` as its only argument."""

    def __init__(self, declared: Any, in_test_thread: RunBlocking | None) -> None:
        options, path = options_of(declared), name_of(declared)
        task: TaskDefinition[..., ..., Any] = TaskDefinition(
            _signature, name=path, attempts=options.attempts, timeout=options.timeout, backoff=options.backoff
        )
        task.options, task.is_async = options, inspect.iscoroutinefunction(declared.func)
        super().__init__(task, in_test_thread=in_test_thread)
        self._declared = declared
        self.is_blocking = False  # each attempt is recorded on the server before it begins

    async def outcome(self, job: HeldJob, values: Any) -> Result:
        call = values["call"]
        try:
            check_arguments(self._declared, call.args, call.kwargs)
            task = call.enqueued_task(self._declared, job.queue)
        except (TypeError, InvalidTask, ImproperlyConfigured) as error:
            raise cannot_run(str(error)) from None  # a newer worker may be able to run it
        # Without this, the ORM calls in a plain task's own event loop would share one thread with all other jobs.
        async with ThreadSensitiveContext():
            return await Execution(job, task, call).run(functools.partial(super().outcome, job))

    async def report_death(self, queue: str, job_id: str, record: Record) -> None:
        """Send ``task_finished`` for a dead letter."""
        task = record.call.enqueued_task(self._declared, queue)
        report = self.as_blocking_task(functools.partial(send_death, task, job_id, record))
        await asyncio.ensure_future(with_own_state(self.in_thread, report))  # a task has a context of its own

    def extract_for_history(self, arguments: Any, result: Any) -> tuple[object, object]:
        """Return only the task's own arguments and return value. The stored ones also have the result id's secret."""
        call = arguments.get("call") if isinstance(arguments, dict) else None
        own = (
            {"args": call.get("args", []), "kwargs": call.get("kwargs", {})}
            if isinstance(call, dict)
            else None
        )
        return own, result.get("return_value") if isinstance(result, dict) else None

    def invoke(self, job: HeldJob, values: Execution) -> Any:
        return values.run_async() if self.task.is_async else values.run_sync()


def take_signalled_failure(job_id: str, token: int) -> bool:
    """Return whether the attempt that has just died sent ``task_finished`` itself, and forget that attempt."""
    was_signalled = (job_id, token) in _signalled_failures
    _signalled_failures.discard((job_id, token))
    return was_signalled


def _signature(call: Call) -> None:
    """Tells emq how to decode the payload of a Django task."""


class Execution:
    """One attempt of a Django task.

    Args:
        task: the Django task as it was enqueued.
    """

    def __init__(self, job: HeldJob, task: Any, call: Call) -> None:
        self._job = job
        self._task = task
        self._record = Record(name_of(task), call)
        self._progress = ProgressReporter(job)
        self._is_interrupted = False

    async def run(self, call_task: Callable[[Execution], Awaitable[object]]) -> Result:
        """Record the attempt around ``call_task``, which calls `run_sync` or `run_async`. Return the job's result."""
        await start_with(self._start())
        self._job.lease.check()
        try:
            async with self._progress:
                await call_task(self)
        except asyncio.CancelledError:
            self._is_interrupted = True
            raise
        except BaseException:
            await self._save()
            raise
        return Result(self._record.to_result())

    async def _start(self) -> bool:
        """Record this attempt, and return whether the server has stored it."""
        job = self._job
        if job.token > 1:
            try:
                earlier = await load(job.source, job.id)
            except EmqError as error:  # running now would overwrite the errors of the earlier attempts
                raise Later(delay_ms=RELOAD_DELAY_MS) from error
            if earlier is not None:
                self._record.attempts, self._record.progress = earlier.attempts, earlier.progress
        self._record.add_attempt(Attempt(job.token, _worker_id(os.getpid()), _now_ms()))
        return await self._save()

    async def _save(self) -> bool:
        """Store the attempts. A server that is full or unavailable must not fail the task or replace its error."""
        with contextlib.suppress(EmqError, LeaseLost):
            await self._job.checkpoint(self._record.to_checkpoint())
            return True
        return False

    def run_sync(self) -> None:
        """Call a plain ``def`` function between Django's signals."""
        result = self._send(signals.task_started)
        try:
            self._succeed(call_checked(self._call, result))
        except BaseException as error:
            self._fail(ungrouped(error))
            raise
        finally:
            self._send_finished()

    async def run_async(self) -> None:
        """Await an async function between Django's signals."""
        result = await sync_to_async(self._send)(signals.task_started)  # receivers may use the ORM
        try:
            self._succeed(await self._call(result))
        except asyncio.CancelledError:
            raise
        except BaseException as error:
            self._fail(ungrouped(error))
            raise
        finally:
            if self._record.finished_ms is not None:
                await sync_to_async(self._send_finished)()

    def _call(self, result: TaskResult) -> Any:
        context = [base.TaskContext(task_result=result)] if self._task.takes_context else []
        return self._task.func(*context, *result.args, **result.kwargs)

    def _succeed(self, value: object) -> None:
        record = self._record
        try:
            record.return_value = as_stored(value)
        except (TypeError, ValueError, RecursionError) as error:  # the work is done, so do not retry it
            raise _InvalidReturnValue(
                f"the return value must be JSON serializable: {described(error)}"
            ) from error
        record.status, record.finished_ms = "SUCCESSFUL", _now_ms()
        record.progress = self._progress.latest or record.progress

    def _fail(self, error: BaseException) -> None:
        record, fate = self._record, fate_of(self._job, error)
        if fate is Fate.POSTPONED or was_interrupted(self._job, error):
            record.attempts.pop()
            return
        if not isinstance(error, Again | Dead):
            logged_error.set(error)
        cause = error.__cause__ if isinstance(error, _InvalidReturnValue) else None
        record.attempts[-1].error = Error.raised(cause or error)
        record.progress = self._progress.latest or record.progress
        if fate is Fate.DEAD:
            record.status, record.finished_ms = "FAILED", _now_ms()

    def _send_finished(self) -> None:
        # A thread keeps running after its attempt has timed out or lost its lease, but its outcome is discarded.
        if self._record.finished_ms is not None and not self._is_interrupted and self._job.lease.held:
            if self._record.status == "FAILED":
                _signalled_failures.add((self._job.id, self._job.token))
            self._send(signals.task_finished)

    def _send(self, signal: Any) -> TaskResult:
        return send(signal, self._task, self._job.id, self._record)


class _InvalidReturnValue(Dead):
    """The task returned a value that cannot be stored. Django reports the cause as the task's error."""


@functools.cache
def _worker_id(pid: int) -> str:
    return f"{socket.gethostname()[:50]}:{pid}"


def _now_ms() -> int:
    return time.time_ns() // 1_000_000
