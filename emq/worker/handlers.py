"""Running a handler, and turning whatever it does into one outcome for each of its jobs.

What handlers keep about the jobs in their hands, for whoever looks at them and for the next attempt.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import sys
import traceback
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from functools import partial
from types import FrameType
from typing import Any, NamedTuple, TypeAlias

from ..errors import EmqError, Gone, LeaseLost, MalformedArgument, NotActive, Stale
from ..escaping import sanitize_record
from ..queue.jobs import Queue
from ..results import DONE, Again, Children, Dead, Later, Outcome, Result, brief, described
from .lease import Lease, now

if sys.version_info >= (3, 14):
    from inspect import iscoroutinefunction
else:
    from asyncio import iscoroutinefunction  # also recognizes autospec mocks on 3.11; deprecated in 3.14

log: logging.Logger = logging.getLogger("emq.worker")
log.addFilter(sanitize_record)  # a handler's error often quotes its payload


class JobRecords:
    """Keeps it in the rows of the jobs, as long as they are ours; one for a worker.

    Each verb raises ``LeaseLost`` when the job is not ours any more, and the errors of the queue's own verbs.

    Args:
        queue: the worker's.
        lease_ms: the length of the worker's leases.
    """

    def __init__(self, queue: Queue, lease_ms: int) -> None:
        self._queue = queue
        self._lease_ms = lease_ms

    @property
    def queue(self) -> str:
        """The queue's name."""
        return self._queue.name

    async def progress(self, lease: Lease, value: str) -> None:
        """How far the job has come."""
        async with self._holding(lease):
            await self._queue.admin.update_progress(lease.id, value)

    async def log(self, lease: Lease, line: str) -> None:
        """One more line of its log."""
        async with self._holding(lease):
            await self._queue.admin.add_log(lease.id, line)

    async def checkpoint(self, lease: Lease, data: str | bytes) -> None:
        """What the next attempt may go on from; the lease ends a whole lease from now."""
        sent_at, lease_s = now(), self._lease_ms / 1000
        async with self._holding(lease):
            await self._queue.checkpoint(lease.id, lease.token, data, self._lease_ms)
        lease.renew(sent_at + lease_s, sent_at + lease_s / 3)

    async def restore(self, lease: Lease) -> bytes | None:
        """The last of these."""
        return await self._queue.restore(lease.id)

    async def children(self, lease: Lease) -> Children:
        """What its children came to."""
        return await self._queue.flows.children(lease.id)

    @contextlib.asynccontextmanager
    async def _holding(self, lease: Lease) -> AsyncIterator[None]:
        lease.check()
        try:
            yield
        except (Gone, Stale, NotActive) as error:
            await note_cancelled(self._queue, [lease])
            lease.lose()
            reason = f"{lease.id} was cancelled" if lease.cancelled else str(error)
            raise LeaseLost(f"{reason}; stop, and write nothing for it") from error


async def note_cancelled(queue: Queue, leases: Sequence[Lease]) -> None:
    """Have leases that are about to be lost say whether their jobs were cancelled, if that can be learned now."""
    with contextlib.suppress(EmqError, OSError):
        states = await queue.admin.states([lease.id for lease in leases])
        for lease, state in zip(leases, states, strict=True):
            lease.cancelled = state == "cancelled"


class _NoRecords(JobRecords):
    """The records of a `HeldJob` that was constructed without any."""

    def __init__(self) -> None:
        pass

    def __getattr__(self, name: str) -> Any:
        raise AttributeError("this HeldJob belongs to no queue; create it with emq.testing.held_job()")


class HeldJob(NamedTuple):
    """A claimed job in the hands of a handler.

    Attributes:
        id: the JOB id.
        payload: the bytes it was enqueued with.
        token: the fencing token of this claim.
        attempt: which attempt this is, from 1; lapsed leases count, delays do not.
        group: the lane it belongs to, if any.
        max_attempts: the job is dead when it fails in this attempt.
        lease: asks whether the job is still ours: ``job.lease.held``, ``job.lease.check()``.
        records: where the verbs below keep things.
    """

    id: str
    payload: bytes
    token: int
    attempt: int
    group: str | None
    lease: Lease
    max_attempts: int
    records: JobRecords = _NoRecords()

    @property
    def queue(self) -> str:
        """The name of the queue that it came from."""
        return self.records.queue

    async def progress(self, value: object) -> None:
        """Store the job's progress as text, truncated at 1 MiB, and publish it as an event.

        Raises:
            LeaseLost: the job is not ours any more: stop, and write nothing for it.
            ServerRefused, NotSent, Uncertain: as their names say; repeating is safe.
        """
        await self.records.progress(self.lease, str(value))

    async def log(self, line: str) -> None:
        """Append a line to the job's log, truncated at 1 MiB. The last 1,000 are kept until the job is done.

        Raises:
            LeaseLost, ServerRefused, NotSent, Uncertain: as for :meth:`progress`.
        """
        await self.records.log(self.lease, line)

    async def checkpoint(self, data: str | bytes) -> None:
        """Keep what the next attempt may go on from, in place of what was kept before, and the job for a lease more.

        Both happen in one step, and only while the job is ours. It does not move ``timeout_ms``.

        Raises:
            LeaseLost, ServerRefused, NotSent, Uncertain: as for :meth:`progress`.
        """
        await self.records.checkpoint(self.lease, data)

    async def restore(self) -> bytes | None:
        """What the last checkpoint kept, in whichever attempt; ``None`` when there was none.

        Raises:
            ServerRefused, NotSent, Uncertain: as their names say.
        """
        return await self.records.restore(self.lease)

    async def children(self) -> Children:
        """What the children of the job came to; of one that is no parent of a flow, nothing.

        Raises:
            ServerRefused, NotSent, Uncertain: as their names say.
        """
        return await self.records.children(self.lease)

    def __repr__(self) -> str:
        return f"<HeldJob {self.id}, attempt {self.attempt} of {self.max_attempts}: {brief(self.payload)}>"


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
    handler: EachHandler, middleware: Sequence[Middleware], delay_of: Callable[[int], int]
) -> Callable[[Sequence[HeldJob]], Awaitable[Outcomes]]:
    """Run ``handler`` for one job: returning means done, raising means again or dead.

    Args:
        delay_of: from the attempt that failed to milliseconds until the next.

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
    error: BaseException, jobs: Sequence[HeldJob], delay_of: Callable[[int], int] | None = None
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
        delay_ms = delay_of(job.attempt)
        then = f", again in {delay_ms / 1000:.1f} s"
    log.warning(
        "the handler of %s failed in attempt %d of %d%s",
        named(jobs), job.attempt, job.max_attempts, then, exc_info=error,
    )  # fmt: skip
    return Again(delay_ms, error=described(error), traceback=_traceback(error))


def _begin_with_the_handler(error: BaseException) -> None:
    """Leave out of its traceback how a worker calls a handler, which is the same each time."""
    trace = error.__traceback__
    while trace is not None and trace.tb_frame.f_globals.get("__package__") == __package__:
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
