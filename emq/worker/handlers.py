"""Runs a handler and turns what it returns or raises into one outcome for each job."""

from __future__ import annotations

import asyncio
import logging
import signal
import threading
import traceback
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial
from types import FrameType
from typing import Any, TypeAlias

from ..app.job import HeldJob
from ..errors import MalformedArgument
from ..integration import Handler, integrations
from ..queue.dead_letter_log import describe_job
from ..results import (
    DONE,
    Again,
    Dead,
    Done,
    Later,
    Outcome,
    Result,
    described,
    format_traceback,
    ungrouped,
)
from ..support.background import is_async
from ..support.escaping import sanitize_record
from ..support.signatures import accepts
from .fates import Fate, fate_of
from .interruptions import Interrupted, was_interrupted
from .options import Middleware
from .slots import is_cancelled

log: logging.Logger = logging.getLogger("emq.worker")
log.addFilter(sanitize_record)  # a handler's error often quotes its payload

EachHandler: TypeAlias = Callable[[HeldJob], Awaitable[object]]
BatchHandler: TypeAlias = Callable[[Sequence[HeldJob]], Awaitable[object]]
Outcomes: TypeAlias = dict[str, Outcome]
Work: TypeAlias = Callable[[Sequence[HeldJob]], Awaitable[Outcomes]]

_OUTCOME_TYPES = (Done, Result, Again, Later, Dead)

_WORKER_MODULES = (
    "emq.worker.",
    "emq.app.",
    "emq.cli.",
    "emq.django.",
    "emq.integrations.",
    "asyncio.threads",
    "concurrent.futures.thread",
)
"""The modules through which a worker calls a task."""


class _OutcomeReader:
    """Interprets a handler's return value. A value that is neither an outcome nor a failure means "done"."""

    def __init__(self) -> None:
        self._has_warned = False

    def outcome(self, job: HeldJob, answer: object) -> Outcome:
        """Return the outcome of one job."""
        if isinstance(answer, _OUTCOME_TYPES):
            return answer
        if _has_failure(answer):  # a retry would return the same, and repeat the rest of a batch
            return Dead(
                f"the handler returned a failure that is not an outcome ({type(answer).__name__}); raise the error, "
                "or return emq.Again() or emq.Dead(reason), in a dict by job id if the handler takes a batch"
            )
        if answer is not None and not self._has_warned:
            self._has_warned = True
            log.warning(
                "the handler returned a value that is not an outcome (%s), so its jobs are done; the outcomes are "
                "emq.DONE, emq.Result, emq.Again, emq.Later and emq.Dead",
                type(answer).__name__,
                extra={"event_key": "emq.worker.unknown_outcome"},
            )
        return DONE

    def outcomes(self, jobs: Sequence[HeldJob], answer: object) -> Outcomes:
        """Return the outcome of each job in a batch."""
        if not isinstance(answer, Mapping):
            return dict.fromkeys([job.id for job in jobs], self.outcome(jobs[0], answer))
        if not any(isinstance(value, _OUTCOME_TYPES) or _is_failure(value) for value in answer.values()):
            return dict.fromkeys([job.id for job in jobs], self.outcome(jobs[0], answer or None))
        job_ids = {job.id for job in jobs}
        default: Outcome = DONE
        if unknown_ids := [id for id in answer if id not in job_ids]:
            # An unknown id may be a misspelling of a real one, so retry the jobs that are missing from the result.
            message = (
                f"the handler returned {len(unknown_ids)} ids that it was not given, such as {unknown_ids[0]!r:.80}; "
                "the jobs missing from its result are retried"
            )
            log.error("invalid batch result: %s", message, extra={"event_key": "emq.worker.unknown_ids"})
            default = Again(error=message)
        return {job.id: self.outcome(job, answer.get(job.id, default)) for job in jobs}


def _is_failure(value: object) -> bool:
    """Return whether a value is an exception or the class of one. `Again`, `Later` and `Dead` are exceptions too."""
    return issubclass(value if isinstance(value, type) else type(value), BaseException)


def _has_failure(answer: object) -> bool:
    """Return whether a value is a failure, or a collection that contains one, as `asyncio.gather` can return."""
    if isinstance(answer, Mapping):
        return any(map(_is_failure, answer.values()))
    return any(map(_is_failure, answer)) if isinstance(answer, list | tuple | set) else _is_failure(answer)


def each(handler: EachHandler, middleware: Sequence[Middleware], delay_of: Callable[[HeldJob], int]) -> Work:
    """Wrap a handler that takes one job at a time.

    Args:
        delay_of: returns the milliseconds until the next attempt of a job that failed.

    Raises:
        MalformedArgument: the handler or a middleware is not async, or a middleware takes other arguments.
    """
    require_async(handler, "handler")
    for layer in middleware:
        require_middleware(layer, "middleware")
    handler = with_middleware(handler, middleware)
    outcome_reader = _OutcomeReader()

    async def run(jobs: Sequence[HeldJob]) -> Outcomes:
        (job,) = jobs
        try:
            answer = await handler(job)
            return {job.id: DONE if answer is DONE or answer is None else outcome_reader.outcome(job, answer)}
        except BaseException as error:
            return {job.id: outcome_for_error(_as_failure(error, jobs), jobs, delay_of)}

    return run


class BatchFailed(Exception):
    """A batch handler has raised ``error``. That is not yet the outcome of ``jobs``, because they may be split."""

    def __init__(
        self, error: BaseException, jobs: Sequence[HeldJob], delay_of: Callable[[HeldJob], int]
    ) -> None:
        self.error = error
        self.jobs = jobs
        self._delay_of = delay_of

    def outcomes(self, jobs: Sequence[HeldJob]) -> Outcomes:
        """Log the error as the failure of these jobs, and return their outcomes."""
        return dict.fromkeys([job.id for job in jobs], outcome_for_error(self.error, jobs, self._delay_of))


def batch(
    handler: BatchHandler, middleware: Sequence[Middleware], delay_of: Callable[[HeldJob], int]
) -> Work:
    """Wrap a batch handler. Jobs missing from its result are done, and an exception becomes `BatchFailed`.

    Raises:
        MalformedArgument: as for `each`.
    """
    require_async(handler, "batch")
    for layer in middleware:
        require_middleware(layer, "middleware")
    handler = with_middleware(handler, middleware)
    outcome_reader = _OutcomeReader()

    async def run(jobs: Sequence[HeldJob]) -> Outcomes:
        try:
            return outcome_reader.outcomes(jobs, await handler([*jobs]))  # the handler may change its list
        except BaseException as error:
            raise BatchFailed(_as_failure(error, jobs), jobs, delay_of) from None

    return run


def with_middleware(
    handler: Callable[[Any], Awaitable[object]], middleware: Sequence[Middleware]
) -> Callable[[Any], Awaitable[object]]:
    """Wrap the handler in its middleware. The first middleware is the outermost."""
    handler = _integrated(handler)
    for layer in reversed(middleware):
        handler = partial(_call_middleware, _integrated(layer), handler)
    return handler


def _integrated(function: Handler) -> Handler:
    """Wrap an application's handler or middleware for its libraries. emq's own functions need no such wrapper."""
    if not is_builtin(function):
        for integration in integrations():
            function = integration.wrap_handler(function)
    return function


def is_builtin(function: object) -> bool:
    """Return whether a handler or a middleware is emq's own. Each such middleware takes one job or a list of jobs."""
    return str(getattr(function, "__module__", "")).startswith("emq.")


def needs_loop(middleware: object) -> bool:
    """Return whether an async middleware may suspend. emq's own await `emq.worker.slots.on_loop` before they do."""
    # Unlike a function's `__module__`, its globals are not copied to a wrapper by `functools.wraps`.
    return not getattr(middleware, "__globals__", {}).get("__name__", "").startswith("emq.")


def _call_middleware(
    middleware: Middleware, call_next: Callable[[Any], Awaitable[object]], job_or_jobs: Any
) -> Awaitable[object]:
    return middleware(job_or_jobs, partial(_call_ungrouped, call_next))


async def _call_ungrouped(call_next: Handler, /, *args: object, **kwargs: object) -> object:
    """Call the next layer, so that a middleware can catch an outcome even if it was raised in a group."""
    try:
        return await call_next(*args, **kwargs)
    except BaseExceptionGroup as group:
        error = ungrouped(group)
    raise error  # inside the except block, the group would replace the outcome's own context


def require_async(function: object, name: str) -> None:
    """Raise ``MalformedArgument`` unless ``function`` is async.

    A handler's parameters are not checked, because a middleware may pass further arguments to it.
    """
    if not is_async(function):
        for_apps = ". To run an app's tasks, pass emq.tasks(app)" if name == "handler" else ""
        raise MalformedArgument(
            f"{name} must be an async function, not {function!r:.80}: define it with `async def`, "
            f"and run blocking code with `await asyncio.to_thread(...)`{for_apps}"
        )


def require_middleware(middleware: object, name: str) -> None:
    """Raise ``MalformedArgument`` unless this is a `Middleware`. Any other object would fail every job."""
    require_async(middleware, name)
    if not accepts(middleware, 2):
        raise MalformedArgument(
            f"{name} must be an async function of (job, call_next), but {middleware!r:.80} takes other arguments"
        )


def _as_failure(error: BaseException, jobs: Sequence[HeldJob]) -> BaseException:
    """Return a handler's exception if it counts against its jobs. Re-raise a Ctrl-C or a cancellation of the task.

    Raises:
        Interrupted: the worker's shutdown may have caused the exception.
    """
    _strip_worker_frames(error := ungrouped(error))
    if _must_propagate(error):
        raise error
    if any(was_interrupted(job, error) for job in jobs):
        log.warning(
            "the handler of %s raised an exception, which a stop signal or a closed terminal may have caused; "
            "releasing it without using an attempt",
            describe_jobs(jobs),
            exc_info=error,
            extra={"event_key": "emq.worker.handler_interrupted"},
        )
        raise Interrupted
    return error


def outcome_for_error(
    error: BaseException, jobs: Sequence[HeldJob], delay_of: Callable[[HeldJob], int] | None = None
) -> Outcome:
    """Log a handler's exception, unless it is an outcome already, and return the outcome of these jobs."""
    if isinstance(error, Again | Dead) and (error.__cause__ or error.__context__):
        error.traceback = error.traceback or format_traceback(error)
    if isinstance(error, Again | Later | Dead):
        return error
    if not isinstance(error, Exception):
        log.error(
            "the handler of %s raised %s, which does not stop the worker",
            describe_jobs(jobs),
            type(error).__name__,
            extra={"event_key": "emq.worker.base_exception"},
        )
    job, delay_ms, next_step = jobs[0], None, ""
    if is_final := fate_of(job, error) is Fate.DEAD:
        next_step = "; dead-lettering it"
    elif delay_of is not None and len(jobs) == 1:  # in a batch, each job has its own delay
        delay_ms = delay_of(job)
        next_step = f"; retrying in {delay_ms / 1000:.1f} s"
    log.warning(
        "the handler of %s failed in attempt %d of %d%s",
        describe_jobs(jobs),
        job.attempt,
        job.max_attempts,
        next_step,
        exc_info=error,
        extra={"event_key": "emq.worker.handler_failed"},
    )
    if is_final and len(jobs) == 1:  # the other jobs of a batch may have attempts left
        return Dead(described(error), traceback=format_traceback(error))
    return Again(delay_ms=delay_ms, error=described(error), traceback=format_traceback(error))


def _must_propagate(error: BaseException) -> bool:
    """Return whether this may be a Ctrl-C or the worker's own cancellation, rather than a failure of the handler."""
    if isinstance(error, asyncio.CancelledError):
        return is_cancelled()
    # `asyncio.run` and `emq work` replace the default handler, so that SIGINT raises no KeyboardInterrupt.
    return (
        isinstance(error, KeyboardInterrupt)
        and threading.current_thread() is threading.main_thread()
        and signal.getsignal(signal.SIGINT) is signal.default_int_handler
    )


def _strip_worker_frames(error: BaseException) -> None:
    """Remove the worker's own frames from the start of the traceback."""
    trace = error.__traceback__
    while trace is not None and trace.tb_frame.f_globals.get("__name__", "").startswith(_WORKER_MODULES):
        trace = trace.tb_next
    if trace is not None:  # if every frame is the worker's, keep the whole traceback
        error.__traceback__ = trace


def describe_jobs(jobs: Sequence[HeldJob]) -> str:
    """Describe the jobs of one handler call, for a log message."""
    first = jobs[0]
    return describe_job(first.id, first.payload) if len(jobs) == 1 else f"{len(jobs)} jobs from {first.id} on"


def format_task_stack(task: asyncio.Task[Any]) -> str:
    """Format the stack of a suspended task as a traceback."""
    frames: list[tuple[FrameType, int]] = []
    awaitable: object = task.get_coro()
    while (frame := getattr(awaitable, "cr_frame", None)) is not None:
        frames.append((frame, frame.f_lineno))
        awaitable = getattr(awaitable, "cr_await", None)
    return "".join(traceback.StackSummary.extract(frames).format())
