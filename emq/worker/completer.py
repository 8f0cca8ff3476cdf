"""Reports job outcomes to the server in batches, and retries until the server has answered."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import random
import time
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from enum import Enum
from typing import Literal, NamedTuple, TypeAlias

from ..backoff import Outage
from ..errors import Closed, EmqError, Gone, NotSent, ServerRefused, Stale, Uncertain
from ..keys import Keyspace
from ..queue.dead_letter_log import log_dead_letter
from ..queue.events import EventPublisher
from ..queue.verbs import QueueBase
from ..results import (
    DONE,
    Again,
    Claim,
    Dead,
    Done,
    Later,
    Outcome,
    Refused,
    Result,
    Settlement,
    Unrunnable,
    shortened,
)
from .job import HeldJob
from .lease import Lease

MAX_CONCURRENT_RETRIES = 8

UNRUNNABLE_DELAY_MS = (500, 1_500)
"""The range of the first delay of a job that this worker cannot run. It is random, so that such jobs spread out."""

log: logging.Logger = logging.getLogger("emq.worker")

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
        max_attempts: for ``Again``, the attempt after which the job is dead.
        lease: the job's lease, which the worker keeps extending until the server has answered this request.
        maybe_settled: the ending was sent before and the reply was lost, so the job may already be settled.
    """

    id: str
    token: int
    outcome: Outcome | Release | Place
    job: Claim | HeldJob
    delay_ms: int = 0
    max_attempts: int = 1
    lease: Lease | None = None
    maybe_settled: bool = False

    @classmethod
    def of(cls, job: Claim | HeldJob, outcome: Outcome | Release | Place) -> Ending:
        """Return the request for a job whose lease is not being extended."""
        return cls(job.id, job.token, outcome, job)

    @property
    def is_fatal(self) -> bool:
        """Whether this request is certain to dead-letter the job."""
        if isinstance(self.outcome, Again) and not isinstance(self.outcome, Unrunnable):
            return self.job.attempt >= self.max_attempts
        return isinstance(self.outcome, Dead)


@dataclass(slots=True)
class SettlementCounts:
    """Counts of settled jobs, by result."""

    completed: int = 0
    retried: int = 0
    delayed: int = 0
    released: int = 0
    dead: int = 0
    gone: int = 0
    stale: int = 0
    refused: int = 0


async def settle_unfinished(jobs: QueueBase, ending: Ending) -> Literal["scheduled", "delayed", "dead"]:
    """Retry, delay or dead-letter one job. Log an error if it becomes a dead letter.

    Raises:
        Gone, Stale, ServerRefused, NotSent, Uncertain: as for :meth:`emq.Queue.retry`.
    """
    outcome = ending.outcome
    assert isinstance(outcome, Again | Later | Dead)  # noqa: S101
    if isinstance(outcome, Later):
        postpone = jobs.defer if isinstance(outcome, Postponed) else jobs.delay
        await postpone(ending.id, ending.token, delay_ms=outcome.delay_ms)
        return "delayed"
    try:
        result = await _fail(jobs, ending, outcome)
    except Stale:
        if not ending.maybe_settled or not await _was_dead_lettered(jobs, ending):
            raise
        result = "dead"
    if result == "dead":
        log_dead_letter(jobs.name, ending.id, ending.job.payload, _final_reason(outcome))
    return result


async def _fail(
    jobs: QueueBase, ending: Ending, outcome: Again | Dead
) -> Literal["scheduled", "delayed", "dead"]:
    if isinstance(outcome, Unrunnable) and await jobs.defer(
        ending.id,
        ending.token,
        delay_ms=random.randint(*UNRUNNABLE_DELAY_MS),
        wait_ms=outcome.wait_ms,
        reason=shortened(outcome.error),
    ):
        return "delayed"
    return await jobs.retry(
        ending.id,
        ending.token,
        delay_ms=ending.delay_ms,
        max_attempts=1 if isinstance(outcome, Dead | Unrunnable) else ending.max_attempts,
        error=_final_reason(outcome),
        traceback=outcome.traceback,
    )


def _final_reason(outcome: Again | Dead) -> str:
    if isinstance(outcome, Unrunnable):
        return shortened(f"no worker could run it within {outcome.wait_ms / 1000:g} s: {outcome.error}")
    return shortened(outcome.error)


async def _was_dead_lettered(jobs: QueueBase, ending: Ending) -> bool:
    """Return whether an earlier request with this token, whose reply was lost, dead-lettered the job."""
    state, spent = await jobs.conn.command("HMGET", Keyspace(jobs.name).job(ending.id), "state", "spent")
    return (state, spent) == (b"dead", b"%d" % ending.token)


async def _send(jobs: QueueBase, endings: Sequence[Ending]) -> list[tuple[Ending, Answer]]:
    """Send completions, releases and retries. Return each ending paired with the server's reply or an error."""
    answers: list[tuple[Ending, Answer]] = []
    if completions := [ending for ending in endings if isinstance(ending.outcome, Done | Result)]:
        results = {
            ending.id: ending.outcome.value for ending in completions if isinstance(ending.outcome, Result)
        }
        answers += zip(
            completions,
            await _await_answers(jobs.complete_many(_id_token_pairs(completions), results), len(completions)),
            strict=True,
        )
    if len(completions) == len(endings):
        return answers
    for kind in Release:
        if releases := [ending for ending in endings if ending.outcome is kind]:
            request = jobs.release_many(_id_token_pairs(releases), started=kind is Release.INTERRUPTED)
            answers += zip(releases, await _await_answers(request, len(releases)), strict=True)
    if vacated := [ending for ending in endings if ending.outcome is Place.VACATE]:
        answer = await _vacate(jobs, vacated)
        answers += [(ending, answer) for ending in vacated]
    unfinished_endings = [ending for ending in endings if isinstance(ending.outcome, Again | Later | Dead)]
    semaphore = asyncio.Semaphore(MAX_CONCURRENT_RETRIES)
    return [
        *answers,
        *await asyncio.gather(*(_send_one(jobs, ending, semaphore) for ending in unfinished_endings)),
    ]


async def _vacate(jobs: QueueBase, endings: Sequence[Ending]) -> Answer:
    try:
        await jobs.vacate((ending.id, ending.token, ending.job.group or "") for ending in endings)
    except Exception as error:
        return _answer_for(error)
    return "vacated"


def _answer_for(error: Exception) -> Answer:
    if isinstance(error, Gone):
        return Settlement.GONE
    if isinstance(error, Stale):
        return Settlement.STALE
    if isinstance(error, ServerRefused) and not isinstance(error, NotSent):  # HandshakeRefused is both
        return Refused(error.code, error.message)
    return error


def _id_token_pairs(jobs: Sequence[Ending] | Sequence[HeldJob]) -> list[tuple[str, int]]:
    return [(job.id, job.token) for job in jobs]


async def _await_answers(request: Awaitable[list[Settlement | Refused]], count: int) -> list[Answer]:
    try:
        return list(await request)
    except Uncertain as error:
        return [error if settlement is None else settlement for settlement in error.settlements]
    except Exception as error:
        return [error] * count


async def _send_one(jobs: QueueBase, ending: Ending, semaphore: asyncio.Semaphore) -> tuple[Ending, Answer]:
    async with semaphore:
        try:
            return ending, await settle_unfinished(jobs, ending)
        except Exception as error:
            return ending, _answer_for(error)


def _done_ending(job: HeldJob) -> Ending:
    return Ending(job.id, job.token, DONE, job, lease=job.lease)


class Completer:
    """Sends job outcomes to the server in batches, called flushes. Jobs that end during a flush go into the next one.

    An ending that could not be sent, or whose reply was lost, is sent again. A job that turns out to be settled or
    held by another worker is dropped.

    Args:
        jobs: the queue.
        outage: logs outages and chooses the retry delay.
        pause: sleeps for some seconds, or less if the worker is stopping.
        on_settled: called after each flush with the leases of the settled jobs.
        publisher: publishes an event for each settlement.

    Attributes:
        postponed_until: when the last postponed suspect is due, in seconds of ``time.monotonic()``.
    """

    def __init__(
        self,
        jobs: QueueBase,
        outage: Outage,
        pause: Callable[[float], Awaitable[None]],
        on_settled: Callable[[Sequence[Lease]], None],
        publisher: EventPublisher,
    ) -> None:
        self._jobs = jobs
        self._outage = outage
        self._pause = pause
        self._on_settled = on_settled
        self._publisher = publisher
        self._queued_endings: list[Ending] = []
        self._in_flight: list[Ending] = []
        self._done_jobs: list[HeldJob] = []
        self._done_in_flight: list[HeldJob] = []
        self._releases: deque[Ending] = deque()  # another thread may append
        self._releases_in_flight = False
        self._guard_answers: dict[tuple[str, int], Answer] = {}
        self._loop: asyncio.AbstractEventLoop | None = None
        self._wakeup = asyncio.Event()
        self._flushed = asyncio.Event()
        self.counts: SettlementCounts = SettlementCounts()
        self.postponed_until: float = 0.0

    def __len__(self) -> int:
        """Return the number of unsettled jobs."""
        endings = len(self._queued_endings) + len(self._in_flight) + len(self._releases)
        return endings + len(self._done_jobs) + len(self._done_in_flight)

    @property
    def releasing(self) -> bool:
        """Whether any release is pending or in flight."""
        return self._releases_in_flight or bool(self._releases)

    @property
    def postponing(self) -> bool:
        """Whether the postponement of a suspect is pending or in flight."""
        return any(type(ending.outcome) is Postponed for ending in (*self._in_flight, *self._queued_endings))

    def settle(self, endings: Sequence[Ending]) -> None:
        """Settle jobs in the next flush."""
        self._queued_endings += endings
        self._wakeup.set()

    def complete(self, jobs: Sequence[HeldJob]) -> None:
        """Complete jobs in the next flush. This is the common case, so it creates no ``Ending``."""
        if not self._done_jobs:
            self._wakeup.set()
        self._done_jobs += jobs

    def release(self, endings: Sequence[Ending]) -> None:
        """Release jobs in the next flush. Thread-safe."""
        self._releases += endings
        if endings and self._loop is not None:
            with contextlib.suppress(RuntimeError):  # the loop is closed
                self._loop.call_soon_threadsafe(self._wakeup.set)

    async def drained(self) -> None:
        """Wait until every job is settled."""
        while len(self):
            self._flushed.clear()
            await self._flushed.wait()

    async def run(self) -> None:
        """Settle jobs until cancelled."""
        self._loop = asyncio.get_running_loop()
        while True:
            if not len(self):
                self._guard_answers.clear()
                self._wakeup.clear()
                await self._wakeup.wait()
                continue
            releases = [self._releases.popleft() for _ in range(len(self._releases))]
            self._releases_in_flight = bool(releases)
            self._in_flight, self._queued_endings = self._queued_endings + releases, []
            self._done_in_flight, self._done_jobs = self._done_jobs, []
            to_resend, delay_s = await self._flush(self._done_in_flight, self._in_flight)
            self._queued_endings = to_resend + self._queued_endings
            self._in_flight, self._done_in_flight, self._releases_in_flight = [], [], False
            self._flushed.set()
            if to_resend:
                await self._pause(delay_s)
            else:
                await asyncio.sleep(0)

    async def flush_from_thread(self, jobs: QueueBase) -> None:
        """Settle every unsettled job from another thread, over that thread's connection, while the loop is blocked.

        The replies are saved, so that the worker's loop can count them and publish their events when it resumes.
        """
        completions = map(_done_ending, [*self._done_in_flight, *self._done_jobs])
        unsettled_endings = [*completions, *self._in_flight, *self._queued_endings, *self._releases]
        unsent_endings = [ending for ending in unsettled_endings if ending[:2] not in self._guard_answers]
        for ending, answer in await _send(jobs, unsent_endings):
            if not isinstance(answer, Exception | Refused):
                self._guard_answers[ending[:2]] = answer

    async def _flush(self, jobs: Sequence[HeldJob], endings: Sequence[Ending]) -> tuple[list[Ending], float]:
        """Complete ``jobs`` and send ``endings``. Return the endings to resend, and the seconds to wait first."""
        guard_answers = self._guard_answers
        answered_endings: list[tuple[Ending, Answer]]
        if endings or guard_answers:
            endings = [*map(_done_ending, jobs), *endings]
            answered_endings = [
                (ending, Settlement.GONE)
                for ending in endings
                if guard_answers and ending[:2] in guard_answers
            ]
            unsent_endings = (
                [ending for ending in endings if ending[:2] not in guard_answers]
                if answered_endings
                else endings
            )
            answered_endings += await _send(self._jobs, unsent_endings)
        else:
            answers = await _await_answers(self._jobs.complete_many(_id_token_pairs(jobs)), len(jobs))
            if answers.count(Settlement.COMPLETED) == len(jobs):
                return self._record_all_completed(jobs)
            answered_endings = list(zip(map(_done_ending, jobs), answers, strict=True))
        first_error: Exception | None = None
        to_resend: list[Ending] = []
        leases: list[Lease] = []
        for ending, own_answer in answered_endings:
            answer = self._best_answer(ending, own_answer) if guard_answers else own_answer
            reason = self._count(ending, answer)
            if reason is not None:
                first_error = first_error or reason
                maybe_settled = ending.maybe_settled or isinstance(reason, Uncertain)
                to_resend.append(ending._replace(maybe_settled=maybe_settled))
                continue
            if ending.lease is not None:
                leases.append(ending.lease)
            self._follow_up(ending, answer)
            self._publish(ending, answer)
        self._on_settled(leases)
        if first_error is None:
            self._outage.succeeded("settling")
            return [], 0.0
        return to_resend, self._outage.failed("settling", first_error)

    def _best_answer(self, ending: Ending, own_answer: Answer) -> Answer:
        """Return the server's decisive reply, if both the worker and the loop guard reported this job's outcome.

        The request that reached the server second gets ``GONE`` or ``STALE``, so the other reply is the real result.
        """
        guard_answer = self._guard_answers.pop(ending[:2], own_answer)
        return (
            guard_answer
            if own_answer in (Settlement.GONE, Settlement.STALE) or isinstance(own_answer, Exception)
            else own_answer
        )

    def _record_all_completed(self, jobs: Sequence[HeldJob]) -> tuple[list[Ending], float]:
        self.counts.completed += len(jobs)
        self._publisher.publish_many("completed", [job.id for job in jobs])
        self._on_settled([job.lease for job in jobs])
        self._outage.succeeded("settling")
        return [], 0.0

    def _follow_up(self, ending: Ending, answer: Answer) -> None:
        if answer is Settlement.GONE and ending.job.group and ending.outcome is not Place.VACATE:
            self._queued_endings.append(Ending.of(ending.job, Place.VACATE))  # it may have been cancelled
        elif isinstance(ending.outcome, Postponed):
            due_at = time.monotonic() + (ending.outcome.delay_ms + 1) / 1000
            self.postponed_until = max(self.postponed_until, due_at)

    def _publish(self, ending: Ending, answer: Answer) -> None:
        if answer is Settlement.COMPLETED:
            self._publisher.publish("completed", ending.id)
        elif answer in ("scheduled", "dead") and isinstance(ending.outcome, Again | Dead):
            self._publisher.publish(
                "failed", ending.id, outcome=str(answer), error=_final_reason(ending.outcome)
            )
        elif answer == "delayed" and isinstance(ending.outcome, Later):
            self._publisher.publish("delayed", ending.id, delay_ms=str(ending.outcome.delay_ms))

    def _count(self, ending: Ending, answer: Answer) -> Exception | None:
        """Add a final reply to the counters. If the ending must be resent, return the reason instead."""
        counts = self.counts
        if answer is Settlement.COMPLETED:
            counts.completed += 1
            return None
        if answer == "vacated":
            return None
        if isinstance(answer, Closed):
            raise answer  # the connector is closed, so resending cannot succeed
        if isinstance(answer, Refused) and answer.transient:
            return ServerRefused(answer.code, answer.message)
        if isinstance(answer, EmqError | OSError) and not isinstance(answer, ValueError):
            return answer
        already_settled = ending.maybe_settled and answer in (Settlement.GONE, Settlement.STALE)
        if answer is Settlement.RELEASED or (already_settled and isinstance(ending.outcome, Release)):
            counts.released += 1
        elif already_settled and answer is Settlement.GONE:
            counts.completed += 1
        elif already_settled or answer == "scheduled":
            counts.retried += 1
        elif answer == "delayed":
            counts.delayed += 1
        elif answer == "dead":
            counts.dead += 1
        elif answer is Settlement.GONE:
            counts.gone += 1
        elif answer is Settlement.STALE:
            counts.stale += 1
        else:
            counts.refused += 1
            message = getattr(answer, "message", "")
            log.error(
                "cannot settle %s, so its lease will expire: %s %s",
                ending.id,
                answer,
                message,
                extra={"event_key": "emq.worker.settle_refused"},
            )
        return None
