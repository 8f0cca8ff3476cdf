"""The scoring worker: claim guesses, commit their results and complete their jobs.

A batch is scored in one transaction, which skips the guesses that already have a score. A job may run again after a
crash, an expired lease or a resent burst. If its guess already has a score, the job leaves that score unchanged, and is
completed. So is a job whose guess a restore has discarded.
A job's payload names the game and never contains its secret.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial

import structlog
from sqlalchemy import Connection
from structlog.contextvars import bound_contextvars

import emq
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import Retry, should_log
from codemojex.play.admission.guesses import is_guess_payload
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.outbox import outbox
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store.clock import machine_time
from codemojex.store.engine import Store, StoreDown, StoreLocked
from codemojex.store.statements import chunks
from codemojex.telemetry.histogram import Histogram
from codemojex.telemetry.logs import id_fields, is_tracing
from emq import WorkerStats, mint

log = structlog.get_logger(__name__)

_INITIAL_BACKOFF_S = 0.1
_MAX_BACKOFF_S = 3.0
# If another transaction has locked a guess's rows, the guess is retried after this delay.
_LOCKED_RETRY_MS = 5_000
# One transaction ends at most this many games, because their rows stay locked until it commits.
_SETTLE_BATCH_SIZE = 25

Announce = Callable[[Sequence[outbox.NoticeRef]], None]


class _LeaseLost(Exception):
    """A job's lease was lost during the transaction. The transaction is rolled back and retried without that job."""


@dataclass(slots=True)
class ScoreCounts:
    """The counters of a worker since it started. They never decrease."""

    scored: int = 0
    already: int = 0
    missing: int = 0
    settled: int = 0


class RestartableWorker(Part):
    """Runs a queue worker, and replaces it with a new one if it fails, so that `run` can be called again.

    Args:
        make_worker: a function that creates a new worker.

    Attributes:
        worker: the current queue worker, which holds the counters.
    """

    def __init__(self, make_worker: Callable[[], emq.Worker]) -> None:
        super().__init__()
        self._make_worker = make_worker
        self.worker = make_worker()

    async def run(self) -> None:
        """Process jobs until `stop` is called. The worker keeps running through queue outages."""
        try:
            await self.worker.run()
        except Exception:
            self.worker = self._make_worker()
            raise

    def stop(self) -> None:
        """Stop claiming jobs. `run` returns once the claimed jobs are settled."""
        self.worker.stop()


class ScoreWorker(Part):
    """Claims guesses in batches, round-robin across players, and scores them while extending their leases.

    The guesses may be spread over several queues, called shards. Each shard has its own batch in flight, so a backlog
    in one shard does not delay the others.

    Args:
        lanes: the queues in which guesses wait. Shards that are discovered later are also served.
        on_scored: receives the ids of the guesses whose scores were just committed. It must not block or raise.

    Attributes:
        queue_wait: the time from the admission of a guess to the start of its scoring.
        scoring: the time from the start of a guess's scoring to the commit of its score.
    """

    def __init__(
        self,
        lanes: GuessLanes,
        store: Store,
        announce: Announce,
        options: emq.WorkerOptions,
        clock: Callable[[], datetime] = machine_time,
        tz: str = "UTC",
        *,
        on_scored: Callable[[Sequence[str]], None] = lambda _: None,
    ) -> None:
        super().__init__()
        self.counts = ScoreCounts()
        self.queue_wait, self.scoring = Histogram(), Histogram()
        self._lanes = lanes
        self._store = store
        self._announce = announce
        self._on_scored = on_scored
        self._clock = clock
        self._tz = tz
        self._make_worker = partial(emq.Worker, batch=self._score, options=options)
        self._workers: dict[str, emq.Worker] = {}
        lanes.signal_changes(self._wakeup)

    @property
    def stats(self) -> dict[str, WorkerStats]:
        """The counters of the underlying queue workers, by queue name."""
        return {name: worker.stats for name, worker in self._workers.items()}

    async def run(self) -> None:
        """Score guesses until `stop` is called. The worker keeps running through queue and database outages."""
        self._workers.clear()
        async with asyncio.TaskGroup() as task_group:
            while not self._stop.is_set():
                self._wakeup.clear()
                queues = {queue.name: queue for queue in self._lanes.queues}
                for name in self._workers.keys() - queues.keys():
                    self._workers.pop(name).stop()
                for name in queues.keys() - self._workers.keys():
                    self._workers[name] = self._make_worker(queues[name])
                    task_group.create_task(self._workers[name].run(), name=f"score {name}")
                await self._wakeup.wait()

    def stop(self) -> None:
        """Stop claiming guesses. `run` returns once the batches in flight are settled."""
        super().stop()
        for worker in self._workers.values():
            worker.stop()

    async def _score(self, jobs: Sequence[emq.HeldJob]) -> Mapping[str, emq.Outcome]:
        """Score a batch. If that fails, score each guess separately, so that a bad guess does not block the others."""
        ids = [job.id for job in jobs]
        with bound_contextvars(**id_fields(job=ids, guess=ids)):
            return await self._score_or_split(jobs)

    async def _score_or_split(self, jobs: Sequence[emq.HeldJob]) -> Mapping[str, emq.Outcome]:
        try:
            return await self._score_all(jobs)
        except Exception as error:
            if len(jobs) > 1:
                log.warning(
                    "scoring batch failed; scoring its guesses one at a time",
                    event_key="scoring.batch_split",
                    guesses=len(jobs),
                    error=type(error).__name__,
                )
                return {id: outcome for job in jobs for id, outcome in (await self._score([job])).items()}
            if isinstance(error, StoreLocked):
                return {jobs[0].id: emq.Later(delay_ms=_LOCKED_RETRY_MS)}
            return {jobs[0].id: emq.Again(error=f"{type(error).__name__}: {error}")}

    async def _score_all(self, jobs: Sequence[emq.HeldJob]) -> Mapping[str, emq.Outcome]:
        """Score a batch atomically, retrying during an outage.

        Raises:
            StoreLocked: another transaction holds a lock on a row that the batch needs.
        """
        retry = Retry(_INITIAL_BACKOFF_S, _MAX_BACKOFF_S)
        started_unix_s, started_at = time.time(), time.monotonic()
        while True:
            held_jobs = [job for job in jobs if job.lease.held]
            try:
                # SQLite needs no fsync: a result is shown only after a later one, and if a crash loses the score, the
                # sweep enqueues the guess again. On PostgreSQL, the Mini App reads a score as soon as it is committed,
                # so the commit must wait for the disk and for a synchronous standby.
                batch = await self._store.transact(
                    lambda tx, held_jobs=held_jobs: self._write(tx, held_jobs),  # type: ignore[misc]
                    durable=self._store.file is None,
                )
                self._on_scored(batch.scored)
                self.scoring.add(time.monotonic() - started_at, len(batch.scored))
                for id in batch.scored:
                    self.queue_wait.add(started_unix_s - emq.parse(id).unix_ms / 1_000)
                try:
                    for game_ids in chunks(sorted(batch.to_settle), _SETTLE_BATCH_SIZE):
                        await self._settle(game_ids)
                finally:
                    self._count(batch)
                    self._announce(batch.notices)
                return {
                    job.id: emq.Dead("not a guess job")
                    for job in jobs
                    if job.id in batch.missing and not is_guess_payload(job.payload)
                }
            except _LeaseLost:
                continue
            except StoreLocked:
                raise
            except StoreDown as error:
                # Retry here, because failing the jobs would use up their attempts during the outage.
                delay_s = retry.next_s()
                if should_log(retry.failures):
                    log.warning(
                        "scoring delayed: database unavailable",
                        event_key="scoring.database_unavailable",
                        error=str(error),
                    )
                await asyncio.sleep(delay_s)

    def _write(self, tx: Connection, held_jobs: Sequence[emq.HeldJob]) -> scores.ScoredBatch:
        batch = scores.score(tx, [job.id for job in held_jobs], self._clock(), mint, self._tz)
        if not all(job.lease.held for job in held_jobs):
            # Another worker may hold the job by now, so do not commit work done under an expired lease.
            raise _LeaseLost
        return batch

    async def _settle(self, game_ids: Sequence[int]) -> None:
        settlements = await self._store.transact(
            lambda tx: settlement.settle_all(tx, game_ids, self._clock(), mint, tz=self._tz)
        )
        self.counts.settled += len(settlements.causes)
        self._announce(settlements.notices)

    def _count(self, batch: scores.ScoredBatch) -> None:
        if is_tracing():
            notices = [notice.id for notice in batch.notices]
            log.debug(
                "guesses scored", event_key="scoring.scored", **id_fields(guess=batch.scored, notice=notices)
            )
        self.counts.scored += len(batch.scored)
        self.counts.already += len(batch.already_scored)
        self.counts.missing += len(batch.missing)
        if batch.missing:
            log.warning(
                "skipped jobs whose guesses are not in the database",
                event_key="scoring.guess_missing",
                jobs=batch.missing,
            )
