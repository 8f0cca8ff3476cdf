"""Run the scoring parts on their own, and stand in for the parts that a test leaves out."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Sequence
from contextlib import AbstractAsyncContextManager
from datetime import datetime, timedelta

import pytest

import emq
from codemojex.play.admission import enqueued
from codemojex.play.admission.guesses import GuessJob, Limits
from codemojex.scoring.bursts import BurstLimits
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store.engine import Store
from codemojex.upkeep.reconciler import Reconciler
from tests.play.makers import ADA, T0, WRONG, Table
from tests.support.timers import NEVER_S
from tests.support.waiting import running

LATER = T0 + timedelta(hours=1)
FAST_RETRIES = BurstLimits(first_wait_s=0.01, longest_wait_s=0.05, mark_after_s=0.01)
NO_RETRIES = BurstLimits(first_wait_s=NEVER_S, longest_wait_s=NEVER_S, mark_after_s=0)


async def admit_and_enqueue(table: Table, lanes: GuessLanes, *people: object) -> list[str]:
    """Admit and enqueue one guess for each of ``people``, and return the verdicts."""
    fresh = WRONG[len(await table.guesses()) :]
    items = [(await table.guess(six, person)).item for person, six in zip(people, fresh, strict=False)]  # type: ignore[arg-type]
    verdicts = await lanes.enqueue_many(items)
    await table.store.transact(lambda tx: enqueued.mark_enqueued(tx, [job.id for job in items], table.at(1)))
    return [str(verdict) for verdict in verdicts]


def running_worker(lanes: GuessLanes, store: Store) -> AbstractAsyncContextManager[ScoreWorker]:
    return running(ScoreWorker(lanes, store, lambda refs: None, emq.WorkerOptions(beat_ms=100)))


class NoOpReconciler(Reconciler):
    """A reconciler that repairs nothing."""

    def __init__(self) -> None:
        pass

    async def repair_notices(self, now: datetime) -> None:
        pass

    async def repair_jobs(self, now: datetime) -> None:
        pass

    async def remove_orphans(self, jobs: Sequence[GuessJob]) -> list[GuessJob]:
        return []


class UnreachableLanes(GuessLanes):
    """Guess lanes on an unreachable queue server."""

    def __init__(self) -> None:
        pass

    async def paused(self) -> list[int]:
        raise emq.NotSent("the queue server is unreachable")


class FakeQueue:
    """A queue that records each burst, and accepts it unless its game is among ``unreachable_games``."""

    def __init__(self, *unreachable_games: int) -> None:
        self.unreachable_games = set(unreachable_games)
        self.sent: list[list[str]] = []

    async def enqueue_many(self, jobs: Sequence[GuessJob]) -> list[emq.Verdict]:
        await asyncio.sleep(0)
        self.sent.append([str(job.id) for job in jobs])
        if jobs[0].game_id in self.unreachable_games:
            raise emq.NotSent("the queue server is unreachable")
        return [emq.ENQUEUED] * len(jobs)


def fail_calls(
    monkeypatch: pytest.MonkeyPatch, store: Store, method: str, error: Exception, times: int
) -> list[float]:
    """Make the next calls of a store's method raise ``error``. Return a list that receives the time of each call."""
    original, calls = getattr(store, method), []

    async def call(work, **options):
        await asyncio.sleep(0)
        calls.append(time.monotonic())
        if len(calls) <= times:
            raise error
        return await original(work, **options)

    monkeypatch.setattr(store, method, call)
    return calls


async def let_tasks_run() -> None:
    """Give the other tasks enough turns to repeat any step that waits for neither a timer nor a server."""
    for _ in range(50):
        await asyncio.sleep(0)


async def all_enqueued(store: Store) -> bool:
    return not await store.read(lambda tx: enqueued.find_unqueued(tx, 1))


async def admit_guesses(table: Table, count: int) -> list[GuessJob]:
    """Admit ``count`` guesses and return their jobs."""
    receipts = await table.admit(*((wrong, ADA) for wrong in WRONG[:count]))
    return [receipt.item for receipt in receipts]


async def empty(conn: emq.Connector, queue: str) -> bool:
    counts = await conn.queue(queue).admin.counts()
    return counts.waiting + counts.active + counts.scheduled + counts.dead == 0


def high_limits() -> Limits:
    return Limits(alone=1_000, group=1_000, per_second=0)
