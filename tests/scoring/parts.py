"""Run the scoring parts on their own, and stand in for the parts that a test leaves out."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import AbstractAsyncContextManager
from datetime import datetime, timedelta

import emq
from codemojex.play.admission import enqueued
from codemojex.play.admission.guesses import GuessJob, Limits
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store.engine import Store
from codemojex.upkeep.reconciler import Reconciler
from tests.play.makers import ADA, T0, WRONG, Table
from tests.support.waiting import running

LATER = T0 + timedelta(hours=1)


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


async def admit_guesses(table: Table, count: int) -> list[GuessJob]:
    """Admit ``count`` guesses and return their jobs."""
    receipts = await table.admit(*((wrong, ADA) for wrong in WRONG[:count]))
    return [receipt.item for receipt in receipts]


async def empty(conn: emq.Connector, queue: str) -> bool:
    counts = await conn.queue(queue).admin.counts()
    return counts.waiting + counts.active + counts.scheduled + counts.dead == 0


def high_limits() -> Limits:
    return Limits(alone=1_000, group=1_000, per_second=0)
