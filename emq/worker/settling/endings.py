"""The requests that settle claimed jobs, and how they are sent to the server."""

from __future__ import annotations

import asyncio
import random
from collections import defaultdict
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from enum import Enum
from functools import partial
from typing import Literal, NamedTuple, TypeAlias, cast

from ...app.job import HeldJob
from ...app.lease import Lease
from ...connection.transport import REMEMBER_MS
from ...errors import Gone, NotSent, ServerRefused, Stale, Uncertain
from ...keys import Keyspace
from ...queue.base import QueueBase
from ...queue.dead_letter_log import log_dead_letter
from ...results import (
    DONE,
    Again,
    Claim,
    Dead,
    Later,
    Outcome,
    Refused,
    Result,
    Settlement,
    Unrunnable,
    cause_of,
    error_text,
    shortened,
)
from ..carrying import about_job
from ..fates import Fate, fate_of

MAX_CONCURRENT_RETRIES = 8

UNRUNNABLE_DELAY_MS = (500, 1_500)
"""The range of the first delay of a job that this worker cannot run. It is random, so that such jobs spread out."""

Answer: TypeAlias = Settlement | Refused | Literal["scheduled", "delayed", "dead", "vacated"] | Exception


class Release(Enum):
    """Why a job goes back to the queue without using up an attempt."""

    UNSTARTED = "unstarted"
    INTERRUPTED = "interrupted"


class Place(Enum):
    """A request about the place in its lane that a job keeps if it is cancelled while a worker holds it."""

    VACATE = "vacate"


class Postponed(Later):
    """A suspect that has not started waits for its trial."""


class Ending(NamedTuple):
    """A request to settle one claimed job: to complete, retry, delay, release or dead-letter it.

    Attributes:
        delay_ms: for ``Again``, the milliseconds until the next attempt.
        lease: the job's lease, which the worker keeps extending until the server has answered this request.
        maybe_settled: the ending was sent before and the reply was lost, so the job may already be settled.
        record: what a job that completes leaves in its task's history, if anything.
    """

    id: str
    token: int
    outcome: Outcome | Release | Place
    job: Claim | HeldJob
    delay_ms: int = 0
    lease: Lease | None = None
    maybe_settled: bool = False
    record: bytes = b""

    @classmethod
    def of(cls, job: Claim | HeldJob, outcome: Outcome | Release | Place) -> Ending:
        """Return the request for a job whose lease is not being extended."""
        return cls(job.id, job.token, outcome, job)

    @classmethod
    def done(cls, job: HeldJob) -> Ending:
        """Return the request that completes a job without a result."""
        return cls(job.id, job.token, DONE, job, lease=job.lease)

    @property
    def is_fatal(self) -> bool:
        """Whether this request is certain to dead-letter the job."""
        if isinstance(self.job, HeldJob) and isinstance(self.outcome, BaseException):
            return fate_of(self.job, self.outcome) is Fate.DEAD
        return isinstance(self.outcome, Dead)

    @property
    def reason(self) -> str:
        """For ``Again`` and ``Dead``, the error that is stored with the job."""
        outcome = cast("Again | Dead", self.outcome)
        if isinstance(outcome, Unrunnable):
            return shortened(f"no worker could run it within {outcome.wait_ms / 1000:g} s: {outcome.error}")
        return shortened(error_text(outcome))


async def send_endings(jobs: QueueBase, endings: Sequence[Ending]) -> list[tuple[Ending, Answer]]:
    """Send endings, those of one kind together. Return each with the server's reply or an error."""
    batches: defaultdict[_Sender, list[Ending]] = defaultdict(list)
    for ending in endings:
        batches[_sender_for(jobs, ending)].append(ending)
    answered: list[tuple[Ending, Answer]] = []
    for send, batch in batches.items():
        answered += zip(batch, await answers_to(send(jobs, batch), len(batch)), strict=True)
    return answered


async def answers_to(request: Awaitable[Sequence[Answer]], count: int) -> Sequence[Answer]:
    """Return the answers to a request about ``count`` jobs. If it fails, its error answers for the unknown ones."""
    try:
        return await request
    except Uncertain as error:
        return [settlement or error for settlement in error.settlements] or [error] * count
    except Gone:
        return [Settlement.GONE] * count
    except Stale:
        return [Settlement.STALE] * count
    except Exception as error:
        if isinstance(error, ServerRefused) and not isinstance(error, NotSent):  # HandshakeRefused is both
            return [Refused(error.code, error.message)] * count
        return [error] * count


def _sender_for(jobs: QueueBase, ending: Ending) -> _Sender:
    outcome, lease = ending.outcome, ending.lease
    if outcome is DONE or isinstance(outcome, Result):
        if lease is None or (lease.retention.result_ms is None and lease.kept_id_ms <= jobs.remember_ms):
            return _complete
        result_ms = jobs.remember_ms if lease.retention.result_ms is None else lease.retention.result_ms
        # However briefly a task keeps its results, a resent enqueue must still be recognized as a duplicate.
        return _CompleteAndKeep(
            result_ms, max(result_ms, lease.kept_id_ms, min(jobs.remember_ms, REMEMBER_MS))
        )
    return _SENDERS[outcome] if isinstance(outcome, Enum) else _settle_each


async def _complete(jobs: QueueBase, endings: Sequence[Ending]) -> Sequence[Answer]:
    return await _CompleteAndKeep(jobs.remember_ms, jobs.remember_ms)(jobs, endings)


@dataclass(frozen=True, slots=True)
class _CompleteAndKeep:
    """Completes jobs, and keeps their results and their ids for these times. Equal senders share a batch."""

    result_ms: int
    id_ms: int

    async def __call__(self, jobs: QueueBase, endings: Sequence[Ending]) -> Sequence[Answer]:
        tasks = [b"" if ending.lease is None else ending.lease.retention.task for ending in endings]
        records = [ending.record for ending in endings]
        return await jobs._complete_many(  # noqa: SLF001
            endings, _results_of(endings), self.result_ms, self.id_ms, tasks, records if any(records) else ()
        )


def _results_of(endings: Sequence[Ending]) -> dict[str, str | bytes]:
    return {ending.id: ending.outcome.value for ending in endings if isinstance(ending.outcome, Result)}


async def _release(jobs: QueueBase, endings: Sequence[Ending], started: bool) -> Sequence[Answer]:
    return await jobs.release_many(endings, started=started)


async def _vacate(jobs: QueueBase, endings: Sequence[Ending]) -> Sequence[Answer]:
    await jobs.vacate((ending.id, ending.token, cast(str, ending.job.group)) for ending in endings)
    return ["vacated"] * len(endings)


async def _settle_each(jobs: QueueBase, endings: Sequence[Ending]) -> Sequence[Answer]:
    """Retry, delay or dead-letter jobs, with one request for each."""
    semaphore = asyncio.Semaphore(MAX_CONCURRENT_RETRIES)

    async def settle(ending: Ending) -> Answer:
        async with semaphore:
            (answer,) = await answers_to(_settle(jobs, ending), 1)
        if answer == "dead":
            cause = cause_of(cast("Again | Dead", ending.outcome))
            with about_job(ending.job.payload):
                log_dead_letter(jobs.name, ending.id, ending.job.payload, ending.reason, cause)
        return answer

    return await asyncio.gather(*map(settle, endings))


async def _settle(jobs: QueueBase, ending: Ending) -> tuple[Answer]:
    id, token, outcome = ending.id, ending.token, cast("Again | Later | Dead", ending.outcome)
    if isinstance(outcome, Later):
        postpone = jobs.defer if isinstance(outcome, Postponed) else jobs.delay
        await postpone(id, token, delay_ms=outcome.delay_ms)
        return ("delayed",)
    try:
        if isinstance(outcome, Unrunnable) and await jobs.defer(
            id,
            token,
            delay_ms=random.randint(*UNRUNNABLE_DELAY_MS),
            wait_ms=outcome.wait_ms,
            reason=shortened(outcome.error),
        ):
            return ("delayed",)
        is_final = ending.is_fatal or isinstance(outcome, Unrunnable)  # it has waited long enough
        answer = await jobs.retry(
            id,
            token,
            delay_ms=ending.delay_ms,
            max_attempts=1 if is_final else cast(HeldJob, ending.job).max_attempts,
            error=ending.reason,
            traceback=outcome.traceback,
        )
    except Stale:
        if not (ending.maybe_settled and await _was_dead_lettered(jobs, ending)):
            raise
        answer = "dead"
    return (answer,)


async def _was_dead_lettered(jobs: QueueBase, ending: Ending) -> bool:
    """Return whether an earlier request with this token, whose reply was lost, dead-lettered the job."""
    state, spent = await jobs.conn.command("HMGET", Keyspace(jobs.name).job(ending.id), "state", "spent")
    return (state, spent) == (b"dead", b"%d" % ending.token)


_Sender: TypeAlias = Callable[[QueueBase, Sequence[Ending]], Awaitable[Sequence[Answer]]]

_SENDERS: dict[Enum, _Sender] = {
    Release.UNSTARTED: partial(_release, started=False),
    Release.INTERRUPTED: partial(_release, started=True),
    Place.VACATE: _vacate,
}
