"""Enqueue admitted guesses in batches, called bursts, and resend them until the queue has accepted them.

Sending a burst is called a flush. A flush does not wait for a timer or for more guesses, so a single guess is not
delayed. Guesses that arrive during one flush are sent together in the next, so heavy traffic forms large bursts. The
guesses may be spread over several queues, called shards. Each shard is flushed separately, so an unavailable shard does
not delay the others while its guesses fill at most half of the buffer.

The guesses' database rows are the durable record of what must be enqueued. This module buffers a limited number of
guesses in memory, and reads the rows again if the buffer overflows or is lost.

If it is unknown whether a burst arrived, the whole burst is resent, with the same ids in the same order, before
anything newer. The queue returns `duplicate` for jobs that it already has, so resending is idempotent. Within the
queue, each player's guesses wait in a separate lane, and the lanes are served in turn. A flood of guesses from one
player therefore does not delay the other players.
"""

from __future__ import annotations

import asyncio
import time
from collections import deque
from collections.abc import Callable, Coroutine, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from typing import Protocol

import structlog

import emq
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import Retry
from codemojex.play.admission import enqueued as enqueued_queries
from codemojex.play.admission.guesses import GuessJob
from codemojex.scoring.guess_lanes import in_queue
from codemojex.store.clock import machine_time
from codemojex.store.engine import Store, StoreDown
from codemojex.telemetry.logs import id_fields, is_tracing

log = structlog.get_logger(__name__)


class Enqueues(Protocol):
    """The only queue method that `Bursts` needs. `GuessLanes` implements it."""

    async def enqueue_many(self, jobs: Sequence[GuessJob], /) -> list[emq.Verdict]: ...


@dataclass(frozen=True, slots=True)
class BurstLimits:
    """The size limits and retry delays of a burst buffer.

    Attributes:
        held: the maximum number of guesses in memory. Further guesses wait in the database.
        flush: the maximum number of guesses per flush.
        first_wait_s, longest_wait_s: the first and the longest delay after a failed flush; see `Retry`.
        mark_after_s: seconds to wait before marking a guess as enqueued in the database. Most guesses are scored by
            then. Scoring also sets ``enqueued_at``, so those guesses need no separate update.
    """

    held: int = 10_000
    flush: int = 2_000
    first_wait_s: float = 0.05
    longest_wait_s: float = 2.0
    mark_after_s: float = 1.0


@dataclass(slots=True)
class BurstCounts:
    """The counters of a burst buffer since it started. They never decrease."""

    flushes: int = 0
    enqueued: int = 0
    duplicate: int = 0
    refused: int = 0
    resent: int = 0


@dataclass(slots=True)
class _Buffer:
    """The guesses in memory.

    A guess first waits in ``waiting``, under its shard, and is then sent. Its id then stays in ``enqueued`` until the
    database records the guess as enqueued. ``ids`` holds the ids of the guesses at all three stages.
    """

    waiting: dict[int, deque[GuessJob]] = field(default_factory=dict)
    enqueued: list[str] = field(default_factory=list)
    ids: set[str] = field(default_factory=set)
    # These members of `ids` have been scored, so they no longer need to be marked as enqueued.
    scored_ids: set[str] = field(default_factory=set)
    # This flag means that the database may have guesses that are missing from the buffer. It starts as true, because
    # an earlier run may have left some behind.
    overflowed: bool = True


_REFUSAL_WINDOW_S = 30.0


class Bursts(Part):
    """Buffers admitted guesses and enqueues them in bursts.

    Args:
        shard_of: a function that returns a guess's shard. Different shards are flushed concurrently.
    """

    def __init__(
        self,
        jobs: Enqueues,
        store: Store,
        limits: BurstLimits | None = None,
        clock: Callable[[], datetime] = machine_time,
        shard_of: Callable[[GuessJob], int] = lambda _: 0,
    ) -> None:
        super().__init__()
        self.counts = BurstCounts()
        self._jobs = jobs
        self._store = store
        self._limits = limits or BurstLimits()
        self._clock = clock
        self._shard_of = shard_of
        self._buffer = _Buffer()
        self._has_unmarked = asyncio.Event()
        self._failing_since: dict[int, float] = {}
        self._refused_at = float("-inf")

    def add(self, items: Sequence[GuessJob]) -> None:
        """Buffer guesses whose rows are committed.

        This method never blocks. Guesses that do not fit in the buffer are read from the database later.
        """
        new_jobs = [item for item in items if item.id not in self._buffer.ids]
        if self._buffer.overflowed or len(self._buffer.ids) + len(new_jobs) > self._limits.held:
            self._buffer.overflowed = True
        else:
            self._append(new_jobs)
        self._wakeup.set()

    def note_scored(self, ids: Sequence[str]) -> None:
        """Record that these guesses are scored, which saves the transaction that would mark them as enqueued."""
        self._buffer.scored_ids.update(self._buffer.ids.intersection(ids))

    def reread(self) -> None:
        """Check the database for guesses that were never passed to `add`.

        Such guesses can exist if the database committed them but its reply was lost, or if another bot process
        committed them and then died.
        """
        self._buffer.overflowed = True
        self._wakeup.set()

    def held(self) -> int:
        """Return the number of guesses in memory, which is at most `BurstLimits.held`."""
        return len(self._buffer.ids)

    def failing_s(self) -> float:
        """Return how long enqueueing has been failing, in seconds, or 0 if it is working."""
        return time.monotonic() - min(self._failing_since.values()) if self._failing_since else 0.0

    def is_troubled(self) -> bool:
        """Return whether guesses may be delayed, because enqueueing is failing or the queue recently refused some."""
        return bool(self._failing_since) or time.monotonic() - self._refused_at < _REFUSAL_WINDOW_S

    async def run(self) -> None:
        """Flush guesses until `stop` is called, then flush the remaining guesses and return.

        This method can be called again after a failure. Guesses that were buffered are then reloaded from the database.
        """
        self._buffer = _Buffer()
        self._wakeup.set()
        mark_task = self._start(self._mark_enqueued())
        flush_tasks: dict[int, asyncio.Task[None]] = {}
        try:
            while not (self._stop.is_set() and not self._buffer.waiting):
                await self._wakeup.wait()
                self._wakeup.clear()
                await self._refill()
                # Do not await between these two loops, or a flush that crashed meanwhile would be replaced unnoticed.
                for task in (mark_task, *flush_tasks.values()):
                    if task.done():
                        task.result()
                for shard in self._buffer.waiting:
                    if shard not in flush_tasks or flush_tasks[shard].done():
                        flush_tasks[shard] = self._start(self._flush(shard))
            while self._buffer.enqueued and not mark_task.done():
                await asyncio.wait([mark_task], timeout=0.02)
        finally:
            for task in (mark_task, *flush_tasks.values()):
                task.cancel()
            await asyncio.gather(mark_task, *flush_tasks.values(), return_exceptions=True)
            self._failing_since.clear()

    def _start(self, work: Coroutine[None, None, None]) -> asyncio.Task[None]:
        """Start ``work`` as a task that wakes `run` when it ends."""
        task = asyncio.create_task(work, name="bursts")
        task.add_done_callback(lambda _: self._wakeup.set())
        return task

    def _append(self, items: Sequence[GuessJob]) -> None:
        for item in items:
            self._buffer.waiting.setdefault(self._shard_of(item), deque()).append(item)
        self._buffer.ids.update(item.id for item in items)

    async def _refill(self) -> None:
        """Load the guesses that did not fit in the buffer, oldest first, once the buffer is at most half full."""
        buffer, limits = self._buffer, self._limits
        while buffer.overflowed and not self._stop.is_set() and len(buffer.ids) <= limits.held // 2:
            if (wait_s := self._refused_at + limits.longest_wait_s - time.monotonic()) > 0:
                # The query also returns refused guesses, so a large refused backlog would be resent in a busy loop.
                await self._pause(wait_s)
                continue
            # The query may miss a guess that is committed while it runs. `add` buffers guesses only while `overflowed`
            # is false, so clear that flag before the query.
            buffer.overflowed = False
            try:
                rows = await self._store.read(partial(enqueued_queries.find_unqueued, limit=limits.held))
            except StoreDown as error:
                buffer.overflowed = True
                log.warning(
                    "cannot load guesses to enqueue: database unavailable",
                    event_key="burst.database_unavailable",
                    error=str(error),
                )
                await self._pause(limits.longest_wait_s)
                # Wake `run` so that it tries the query again. Nothing else would wake it if no new guess arrives.
                self._wakeup.set()
                return
            # Measure the room only now, because `add` may have buffered guesses during the query.
            free_capacity = limits.held - len(buffer.ids)
            new_rows = [row for row in rows if row.id not in buffer.ids]
            buffer.overflowed = buffer.overflowed or len(new_rows) > free_capacity or len(rows) >= limits.held
            self._append(new_rows[:free_capacity])

    async def _flush(self, shard: int) -> None:
        """Send a shard's guesses in bursts until none are waiting."""
        waiting_jobs = self._buffer.waiting[shard]
        while waiting_jobs:
            size = min(len(waiting_jobs), self._limits.flush)
            await self._enqueue_burst([waiting_jobs.popleft() for _ in range(size)], shard)
            # Wake `run`, which may now have room to load more guesses from the database.
            self._wakeup.set()
        del self._buffer.waiting[shard]

    async def _enqueue_burst(self, burst: list[GuessJob], shard: int) -> None:
        """Send one burst, retrying until the queue has accepted or permanently refused each of its guesses."""
        retry = Retry(self._limits.first_wait_s, self._limits.longest_wait_s)
        has_logged = False
        while burst:
            try:
                verdicts = await self._jobs.enqueue_many(burst)
            except (emq.NotSent, emq.Uncertain) as error:
                if not has_logged:
                    log.warning(
                        "queue unavailable; the guesses are stored and will be resent",
                        event_key="burst.queue_unavailable",
                        error=str(error),
                    )
                    has_logged = True
            else:
                burst = self._settle(burst, verdicts)
            if not burst:
                break
            self._failing_since.setdefault(shard, time.monotonic())
            if self._stop.is_set():
                self._discard([item.id for item in burst])
                break
            self.counts.resent += len(burst)
            await self._pause(retry.next_s())
        if has_logged and not self._stop.is_set():
            log.info("queue available again", event_key="burst.queue_recovered")
        self._failing_since.pop(shard, None)
        self.counts.flushes += 1

    def _settle(self, burst: Sequence[GuessJob], verdicts: Sequence[emq.Verdict]) -> list[GuessJob]:
        """Count each verdict, and return the guesses to resend because their errors were transient."""
        jobs_to_resend: list[GuessJob] = []
        refused_ids: list[str] = []
        for item, verdict in zip(burst, verdicts, strict=True):
            if verdict == emq.ENQUEUED:
                self.counts.enqueued += 1
                self._buffer.enqueued.append(item.id)
            elif verdict == emq.DUPLICATE:
                self.counts.duplicate += 1
                self._buffer.enqueued.append(item.id)
            elif isinstance(verdict, emq.Refused) and verdict.transient:
                jobs_to_resend.append(item)
            else:
                # Resending now would not help. The guess's row is not marked as enqueued, so the sweep (the periodic
                # recovery task) tries to enqueue it later, and `codemojex audit` reports it.
                self.counts.refused += 1
                refused_ids.append(item.id)
                log.error(
                    "the queue refused a guess",
                    event_key="burst.refused",
                    guess=item.id,
                    verdict=str(verdict),
                )
        if is_tracing():
            log.debug(
                "guesses enqueued", event_key="burst.enqueued", **id_fields(guess=in_queue(burst, verdicts))
            )
        if refused_ids:
            self._refused_at = time.monotonic()
        self._discard(refused_ids)
        self._has_unmarked.set()
        return jobs_to_resend

    def _discard(self, ids: Sequence[str]) -> None:
        self._buffer.ids.difference_update(ids)
        self._buffer.scored_ids.difference_update(ids)

    async def _mark_enqueued(self) -> None:
        """Set `enqueued_at` on the enqueued guesses that are still unscored after a delay.

        Scored guesses are skipped, because scoring sets that column too.
        """
        retry = Retry(self._limits.first_wait_s, self._limits.longest_wait_s)
        while True:
            await self._has_unmarked.wait()
            await self._pause(self._limits.mark_after_s)
            self._has_unmarked.clear()
            ids = self._buffer.enqueued
            while ids:
                chunk = ids[: self._limits.flush]
                try:
                    await self._mark([id for id in chunk if id not in self._buffer.scored_ids])
                except StoreDown:
                    # It is safe to wait for the database, or to give up at a stop. At worst, an unmarked guess is
                    # enqueued again, and the queue returns `duplicate`.
                    if self._stop.is_set():
                        return
                    await retry.pause(self._stop)
                    continue
                retry.succeeded()
                del ids[: len(chunk)]
                self._discard(chunk)
            self._wakeup.set()

    async def _mark(self, ids: Sequence[str]) -> None:
        if ids:
            mark = partial(enqueued_queries.mark_enqueued, ids=ids, now=self._clock())
            # No fsync is needed. If a crash loses this update, the guesses are only enqueued again, and the queue
            # returns `duplicate`.
            await self._store.transact(mark, durable=False)

    async def _pause(self, seconds: float) -> None:
        """Wait, but return early if `stop` is called."""
        await self._sleep(seconds)
