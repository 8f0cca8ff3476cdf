"""Reports job outcomes to the server in batches, and retries until the server has answered."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from collections import Counter
from collections.abc import Callable, Sequence
from typing import TypeVar

from ...app.job import HeldJob
from ...app.lease import Lease
from ...errors import Closed, EmqError, ServerRefused, Uncertain
from ...queue.base import QueueBase
from ...queue.dead_letter_log import task_name
from ...queue.events import EventPublisher
from ...results import Dead, Later, Refused, Result, Settlement
from ...support.background import call_on, current_loop
from ..helper import Helper
from ..retries import Retries
from .endings import Answer, Ending, Place, Postponed, Release, answers_to, send_endings

T = TypeVar("T")

MAX_COUNTED_TASKS = 1_000
"""Each name becomes a metric's label, and any client can enqueue a job with a new one."""

_GUARD_POLL_INTERVAL_S = 0.005
_RECORDING = "recording the outcomes of jobs"

log: logging.Logger = logging.getLogger("emq.worker")

_COUNTER_NAMES: dict[Answer, str] = {
    Settlement.COMPLETED: "completed",
    Settlement.RELEASED: "released",
    Settlement.GONE: "gone",
    Settlement.STALE: "stale",
    "scheduled": "retried",
    "delayed": "delayed",
    "dead": "dead",
}

_ALREADY_SETTLED: dict[Answer, str] = {Settlement.GONE: "completed", Settlement.STALE: "retried"}
"""The answers to a request that is sent twice, with what the first one did unless it was a release."""


class Completer(Helper):
    """Sends job outcomes to the server in batches, called flushes. Jobs that end during a flush go into the next one.

    An ending that could not be sent, or whose reply was lost, is sent again. A job that turns out to be settled or
    held by another worker is dropped. Any thread may add outcomes.

    Args:
        jobs: the queue.
        retries: logs outages, and waits before a resend.
        on_settled: called after each flush with the leases of the settled jobs.
        publisher: publishes an event for each settlement.
        on_dead: called with the id and the token of each job that it has dead-lettered.

    Attributes:
        counts: the number of settled jobs, by the name of their counter in `WorkerStats`.
        task_failures: the number of failed attempts, by the name of the task.
        postponed_until: when the last postponed suspect is due, in seconds of ``time.monotonic()``.
    """

    def __init__(
        self,
        jobs: QueueBase,
        retries: Retries,
        on_settled: Callable[[Sequence[Lease]], None],
        publisher: EventPublisher,
        on_dead: Callable[[str, int], None],
    ) -> None:
        self._jobs = jobs
        self.remember_ms: int = jobs.remember_ms
        self._retries = retries
        self._on_settled = on_settled
        self._publisher = publisher
        self._on_dead = on_dead
        self._queued_endings: list[Ending] = []
        self._in_flight: list[Ending] = []
        self._done_jobs: list[HeldJob] = []
        self._done_in_flight: list[HeldJob] = []
        self._releases: list[Ending] = []
        self._releases_in_flight = 0
        self._guard_answers: dict[tuple[str, int], Answer] = {}
        self._is_guard_flushing = False
        self._wakeup = asyncio.Event()
        self._sleeping_on: asyncio.AbstractEventLoop | None = None
        self._flush_ended = asyncio.Event()
        self.counts: Counter[str] = Counter()
        self.task_failures: Counter[str] = Counter()
        self.postponed_until: float = 0.0

    def __len__(self) -> int:
        """Return the number of unsettled jobs."""
        endings = len(self._queued_endings) + len(self._in_flight) + len(self._releases)
        return endings + len(self._done_jobs) + len(self._done_in_flight)

    @property
    def releasing(self) -> int:
        """The number of releases that are pending or in flight."""
        return self._releases_in_flight + len(self._releases)

    def settle(self, endings: Sequence[Ending]) -> None:
        """Settle jobs in the next flush."""
        self._queued_endings += endings
        self._wake()

    def complete(self, jobs: Sequence[HeldJob]) -> None:
        """Complete jobs in the next flush. This is the common case, so it creates no ``Ending``."""
        self._done_jobs += jobs
        self._wake()

    def release(self, endings: Sequence[Ending]) -> None:
        """Release jobs in the next flush."""
        self._releases += endings
        self._wake()

    async def drain(self, max_flushes: float = math.inf) -> None:
        """Wait until every job is settled, or until ``max_flushes`` flushes have ended."""
        while len(self) and max_flushes > 0:
            self._flush_ended.clear()
            await self._flush_ended.wait()
            max_flushes -= 1

    async def run(self) -> None:
        """Settle jobs until cancelled."""
        while True:
            await self._wait_for_outcomes()
            releases = _take(self._releases)
            self._in_flight, self._releases_in_flight = _take(self._queued_endings) + releases, len(releases)
            self._done_in_flight = _take(self._done_jobs)
            answered = await self._send(self._done_in_flight, self._in_flight)
            # If the guard's request came first, only its reply says what became of the jobs.
            while answered and self._is_guard_flushing:  # noqa: ASYNC110
                await asyncio.sleep(_GUARD_POLL_INTERVAL_S)
            error = self._record(answered)
            self._in_flight, self._done_in_flight, self._releases_in_flight = [], [], 0
            self._flush_ended.set()
            if error is None:
                self._retries.succeeded("settling")
                await asyncio.sleep(0)
            else:
                await self._retries.pause(self._retries.failed("settling", error))

    async def flush_from_thread(self, jobs: QueueBase) -> None:
        """Settle every unsettled job from another thread, over that thread's connection, while the loop is blocked.

        When the loop resumes, it sends the same endings again, which changes nothing. It then counts the replies that
        are saved here, and publishes their events.
        """
        completions = map(Ending.done, [*self._done_in_flight, *self._done_jobs])
        unsettled_endings = [*completions, *self._in_flight, *self._queued_endings, *self._releases]
        unsent_endings = [ending for ending in unsettled_endings if ending[:2] not in self._guard_answers]
        self._is_guard_flushing = True
        try:
            for ending, answer in await send_endings(jobs, unsent_endings):
                if not isinstance(answer, Exception | Refused):
                    self._guard_answers[ending[:2]] = answer
        finally:
            self._is_guard_flushing = False

    async def _wait_for_outcomes(self) -> None:
        while True:
            self._wakeup.clear()
            self._sleeping_on = (
                asyncio.get_running_loop()
            )  # before the test, because a thread may add an outcome
            if len(self):
                self._sleeping_on = None
                return
            self._guard_answers.clear()
            await self._wakeup.wait()

    def _wake(self) -> None:
        """Start a flush. While one is in flight, this costs nothing, because the next follows its reply."""
        if (loop := self._sleeping_on) is not None:
            self._sleeping_on = None
            if current_loop() is loop:
                self._wakeup.set()
            else:
                call_on(loop, self._wakeup.set)

    async def _send(self, jobs: Sequence[HeldJob], endings: Sequence[Ending]) -> list[tuple[Ending, Answer]]:
        """Complete ``jobs`` and send ``endings``. Return the answers that remain to be recorded."""
        if endings:
            return await send_endings(self._jobs, [*map(Ending.done, jobs), *endings])
        ids = [job.id for job in jobs]
        pairs = zip(ids, [job.token for job in jobs], strict=True)
        tasks, kept_ms = [job.lease.retention.task for job in jobs], self.remember_ms
        answers = await answers_to(self._jobs._complete_many(pairs, None, kept_ms, kept_ms, tasks), len(jobs))  # noqa: SLF001
        if answers.count(Settlement.COMPLETED) < len(jobs):
            return list(zip(map(Ending.done, jobs), answers, strict=True))
        self.counts["completed"] += len(jobs)
        self._retries.steps.succeeded_for_some(_RECORDING)
        self._publisher.publish_many("completed", ids)
        self._on_settled([job.lease for job in jobs])
        return []

    def _record(self, answered: Sequence[tuple[Ending, Answer]]) -> Exception | None:
        """Act on the final answers, and queue the other endings again. Return the reason if there are any."""
        last_error: Exception | None = None
        leases: list[Lease | None] = []
        for ending, own_answer in answered:
            guard_answer = self._guard_answers.pop(ending[:2], own_answer)
            is_inconclusive = isinstance(own_answer, Exception) or own_answer in _ALREADY_SETTLED
            answer = guard_answer if is_inconclusive else own_answer
            if error := _reason_to_resend(answer):
                last_error, maybe_settled = error, ending.maybe_settled or isinstance(error, Uncertain)
                self._queued_endings.append(ending._replace(maybe_settled=maybe_settled))
            elif isinstance(answer, Refused) and answer.code == "size" and isinstance(ending.outcome, Result):
                # Another attempt would repeat the job's work, and end in the same way.
                death = Dead(f"it finished, but its result cannot be stored: {answer.message}")
                self._queued_endings.append(ending._replace(outcome=death))
            elif answer != "vacated":
                self._count(ending, answer)
                self._follow_up(ending, answer)
                leases.append(ending.lease)
        self._on_settled(list(filter(None, leases)))
        return last_error

    def _count(self, ending: Ending, answer: Answer) -> None:
        if ending.maybe_settled and answer in _ALREADY_SETTLED:
            self.counts["released" if isinstance(ending.outcome, Release) else _ALREADY_SETTLED[answer]] += 1
        elif not isinstance(answer, Exception | Refused):
            self.counts[_COUNTER_NAMES[answer]] += 1
            self._retries.steps.succeeded_for_some(_RECORDING)
        else:
            self.counts["refused"] += 1
            error = ServerRefused(answer.code, answer.message) if isinstance(answer, Refused) else answer
            self._retries.steps.failed(_RECORDING, error)
            log.error(
                "cannot settle %s, so its lease will expire: %s %s",
                ending.id,
                answer,
                getattr(answer, "message", ""),
                extra={"event_key": "emq.worker.settle_refused"},
            )

    def _follow_up(self, ending: Ending, answer: Answer) -> None:
        """Publish a job's event, or free its place in its lane if it may have been cancelled."""
        outcome = ending.outcome
        if answer is Settlement.COMPLETED:
            self._publisher.publish("completed", ending.id)
        elif answer in ("scheduled", "dead"):
            self._publisher.publish("failed", ending.id, outcome=str(answer), error=ending.reason)
            name = task_name(ending.job.payload, strict=True)
            has_room = len(self.task_failures) < MAX_COUNTED_TASKS
            if name is not None and (has_room or name in self.task_failures):
                self.task_failures[name] += 1
            if answer == "dead":
                self._on_dead(ending.id, ending.token)
        elif answer == "delayed" and isinstance(outcome, Later):
            self._publisher.publish("delayed", ending.id, delay_ms=str(outcome.delay_ms))
        elif answer is Settlement.GONE and ending.job.group:
            self._queued_endings.append(Ending.of(ending.job, Place.VACATE))
        if isinstance(outcome, Postponed):
            self.postponed_until = max(self.postponed_until, time.monotonic() + (outcome.delay_ms + 1) / 1000)


def _take(items: list[T]) -> list[T]:
    """Remove and return the items of a list that other threads may be extending."""
    taken = items.copy()
    del items[: len(taken)]
    return taken


def _reason_to_resend(answer: Answer) -> Exception | None:
    if isinstance(answer, Closed):
        raise answer  # the connector is closed, so resending cannot succeed
    if isinstance(answer, Refused) and answer.transient:
        return ServerRefused(answer.code, answer.message)
    return answer if isinstance(answer, EmqError | OSError) and not isinstance(answer, ValueError) else None
