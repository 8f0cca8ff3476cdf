"""Runs a handler and turns what it returns or raises into one outcome for each job."""

from __future__ import annotations

import asyncio
import logging
import sys
import traceback
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial
from types import FrameType
from typing import Any, TypeAlias

from ..errors import MalformedArgument
from ..escaping import sanitize_record
from ..results import DONE, Again, Dead, Later, Outcome, Result, described
from .job import HeldJob as HeldJob  # also a public import path
from .job import JobRecords as JobRecords

if sys.version_info >= (3, 14):
    from inspect import iscoroutinefunction
else:
    from asyncio import iscoroutinefunction  # also recognizes autospec mocks on 3.11; deprecated in 3.14

log: logging.Logger = logging.getLogger("emq.worker")
log.addFilter(sanitize_record)  # a handler's error often quotes its payload

EachHandler: TypeAlias = Callable[[HeldJob], Awaitable[object]]
BatchHandler: TypeAlias = Callable[[Sequence[HeldJob]], Awaitable[object]]
Outcomes: TypeAlias = dict[str, Outcome]
Middleware: TypeAlias = Callable[[Any, Callable[[Any], Awaitable[object]]], Awaitable[object]]
"""``async (job, call_next) -> answer``, around a handler; a batch handler's is given its jobs."""


class _Answers:
    """Reads what a handler answers. A value that is no outcome, as in ``return await send()``, means done."""

    def __init__(self) -> None:
        self._told = False

    def outcome(self, answer: object) -> Outcome:
        """What ``answer`` says about a job."""
        if isinstance(answer, Result | Again | Later | Dead):
            return answer
        if answer is not DONE and answer is not None:
            self._tell(answer)
        return DONE

    def outcomes(self, jobs: Sequence[HeldJob], answer: object) -> Outcomes:
        """What ``answer`` says about each of many jobs."""
        if not isinstance(answer, Mapping):
            return dict.fromkeys([job.id for job in jobs], self.outcome(answer))
        if not any(map(_is_outcome, answer.values())):
            return dict.fromkeys([job.id for job in jobs], self.outcome(answer or None))
        given = {job.id for job in jobs}
        unnamed: Outcome = DONE
        if unknown := [id for id in answer if id not in given]:
            # One of them may be a job of these, misspelt: silence about a job no longer means that it is done.
            sentence = (
                f"the handler answered for {len(unknown)} jobs that it was not given, such as {unknown[0]!r:.80}; "
                "those of which it said nothing are tried again. It must answer with the ids that it was given"
            )
            log.error(sentence)
            unnamed = Again(error=sentence)
        return {job.id: self.outcome(answer.get(job.id, unnamed)) for job in jobs}

    def _tell(self, answer: object) -> None:
        if not self._told:
            self._told = True
            log.warning(
                "the handler answers with a value of its own (%s), so its jobs are done; an outcome is emq.DONE, "
                "emq.Result, emq.Again, emq.Later or emq.Dead",
                type(answer).__name__,
            )


def _is_outcome(answer: object) -> bool:
    return isinstance(answer, Result | Again | Later | Dead) or answer is DONE


def each(
    handler: EachHandler, middleware: Sequence[Middleware], delay_of: Callable[[HeldJob], int]
) -> Callable[[Sequence[HeldJob]], Awaitable[Outcomes]]:
    """Run ``handler`` for one job: returning means done, raising means again or dead.

    Args:
        delay_of: returns the milliseconds until the next attempt of a job that failed.

    Raises:
        MalformedArgument: it is a plain function, or some middleware is.
    """
    require_async(handler, "handler")
    handler = _surrounded(handler, middleware)
    answers = _Answers()

    async def run(jobs: Sequence[HeldJob]) -> Outcomes:
        (job,) = jobs
        try:
            return {job.id: answers.outcome(await handler(job))}
        except BaseException as error:
            return {job.id: _failure(error, jobs, delay_of)}

    return run


def batch(
    handler: BatchHandler, middleware: Sequence[Middleware] = ()
) -> Callable[[Sequence[HeldJob]], Awaitable[Outcomes]]:
    """Run ``handler`` for many jobs: what it does not name is done; raising is the outcome of all.

    Raises:
        MalformedArgument: it is a plain function, or some middleware is.
    """
    require_async(handler, "batch")
    handler = _surrounded(handler, middleware)
    answers = _Answers()

    async def run(jobs: Sequence[HeldJob]) -> Outcomes:
        try:
            return answers.outcomes(jobs, await handler(jobs))
        except BaseException as error:
            outcome = _failure(error, jobs)
            return {job.id: outcome for job in jobs}

    return run


def _surrounded(
    handler: Callable[[Any], Awaitable[object]], middleware: Sequence[Middleware]
) -> Callable[[Any], Awaitable[object]]:
    """The handler with all middleware around it, the first outermost; the handler itself where there is none."""
    for outer in reversed(middleware):
        require_async(outer, "middleware")
        handler = partial(_call, outer, handler)
    return handler


def _call(outer: Middleware, inner: Callable[[Any], Awaitable[object]], given: Any) -> Awaitable[object]:
    return outer(given, inner)


def require_async(handler: object, name: str) -> None:
    called = handler
    while isinstance(called, partial):
        called = called.func
    calls_async = callable(called) and iscoroutinefunction(type(called).__call__)
    if not calls_async and not iscoroutinefunction(called):
        raise MalformedArgument(
            f"{name}={handler!r:.80} is no async function: begin it with `async def`, and call what blocks in it "
            "with `await asyncio.to_thread(...)`"
        )


def _failure(
    error: BaseException, jobs: Sequence[HeldJob], delay_of: Callable[[HeldJob], int] | None = None
) -> Outcome:
    """The outcome of a handler that raised; what is not the handler's own doing goes on up."""
    _begin_with_the_handler(error)
    if isinstance(error, Again | Dead) and (error.__cause__ or error.__context__):
        error.traceback = error.traceback or _traceback(error)
    if isinstance(error, Again | Later | Dead):
        return error
    if isinstance(error, KeyboardInterrupt):
        raise error
    if isinstance(error, asyncio.CancelledError):
        task = asyncio.current_task()
        if task is None or task.cancelling():
            raise error
    if not isinstance(error, Exception):
        log.error(
            "the handler of %s raised %s, which does not end a worker", named(jobs), type(error).__name__
        )
    job, delay_ms, then = jobs[0], None, ""
    if job.attempt >= job.max_attempts:
        then = ", the last: it is a dead letter"
    elif delay_of is not None:  # else each of many jobs has its own
        delay_ms = delay_of(job)
        then = f", again in {delay_ms / 1000:.1f} s"
    log.warning(
        "the handler of %s failed in attempt %d of %d%s",
        named(jobs), job.attempt, job.max_attempts, then, exc_info=error,
    )  # fmt: skip
    return Again(delay_ms, error=described(error), traceback=_traceback(error))


def _begin_with_the_handler(error: BaseException) -> None:
    """Leave out of its traceback how a worker calls a handler, which is the same each time."""
    trace = error.__traceback__
    while trace is not None and trace.tb_frame.f_globals.get("__name__", "").startswith("emq.worker."):
        trace = trace.tb_next
    if trace is not None:  # else it is a fault of a worker's own
        error.__traceback__ = trace


def named(jobs: Sequence[HeldJob]) -> str:
    """The jobs of one call, for the log."""
    return jobs[0].id if len(jobs) == 1 else f"{len(jobs)} jobs from {jobs[0].id} on"


def stack_of(task: asyncio.Task[Outcomes]) -> str:
    """Where a task waits, in the form of a traceback."""
    frames: list[tuple[FrameType, int]] = []
    awaited: object = task.get_coro()
    while (frame := getattr(awaited, "cr_frame", None)) is not None:
        frames.append((frame, frame.f_lineno))
        awaited = getattr(awaited, "cr_await", None)
    return "".join(traceback.StackSummary.extract(frames).format())


def _traceback(error: BaseException) -> str:
    """What Python prints of it, at most 20 calls of each exception."""
    return "".join(traceback.format_exception(error, limit=-20))
