"""One player's flood delays another player by at most one batch. These tests use a real queue and worker."""

from __future__ import annotations

import itertools
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import Protocol

import pytest

import emq
from codemojex.play.admission.guesses import GuessJob, Limits
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.play.people.players import Person
from codemojex.scoring.bursts import Bursts, Enqueues
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store.engine import Store
from emq.queue.admin import Admin
from tests.play.makers import ADA, MISS, SECRET, WRONG, open_table
from tests.support.waiting import running, until

FLOOD = 2_000
SMALL_FLOOD = 600  # enough to fill several batches


def _distinct_guesses(n: int) -> list[str]:
    """Return ``n`` distinct wrong guesses."""
    return ["".join(symbols) for symbols in itertools.islice(itertools.permutations(MISS + SECRET, 6), n)]


BATCH = 100
NO_LIMITS = Limits(alone=2 * FLOOD, per_second=0)
OTHERS = [Person(5_000_000_200 + n, f"Player {n}") for n in range(10)]


class FifoQueue:
    """Enqueues all guesses in one FIFO queue, as versions without lanes did."""

    def __init__(self, conn: emq.Connector, queue: str) -> None:
        self._jobs = emq.Queue(conn, queue)

    async def enqueue_many(self, jobs: Sequence[GuessJob]) -> list[emq.Verdict]:
        return await self._jobs.enqueue_many([(job.id, job.payload) for job in jobs])


class QueueFactory(Protocol):
    def __call__(self, conn: emq.Connector, queue: str) -> Enqueues: ...


@dataclass
class Scoring:
    """A running `Bursts` and worker on a queue that can be paused, and the chats notified by each scored batch."""

    bursts: Bursts
    admin: Admin
    batches: list[list[int]] = field(default_factory=list)

    def record_batch(self, refs: Sequence[NoticeRef]) -> None:
        self.batches.append([ref.chat_id for ref in refs])

    async def wait_enqueued(self, count: int) -> None:
        """Wait until ``count`` guesses are enqueued."""
        await until(
            lambda: self.bursts.counts.enqueued == count, f"{count} guesses are in the queue", within_s=200
        )

    async def pause(self) -> None:
        """Pause the queue and wait for the batch in flight."""
        await self.admin.pause()
        await until(self.admin.counts, "no batch is in flight", holds=lambda counts: not counts.active)

    async def wait_scored(self, count: int) -> None:
        """Wait until ``count`` results have been announced."""
        await until(
            lambda: sum(map(len, self.batches)) >= count, f"{count} guesses have their score", within_s=200
        )


@asynccontextmanager
async def scoring(store: Store, url: str, queue: str, make: QueueFactory) -> AsyncIterator[Scoring]:
    async with await emq.connect(url) as conn:
        pipeline = Scoring(Bursts(make(conn, queue), store), conn.queue(queue).admin)
        worker = ScoreWorker(
            GuessLanes(conn, queue), store, pipeline.record_batch, emq.WorkerOptions(batch=BATCH)
        )
        async with running(worker), running(pipeline.bursts):
            yield pipeline


async def flood_then_others(store: Store, pipeline: Scoring, flood: int) -> int:
    """Score part of one player's flood, pause, and enqueue a guess from each of ten other players.

    Return the number of batches scored so far.
    """
    flooder = await open_table(store, (ADA,), limits=NO_LIMITS)
    pipeline.bursts.add(
        [
            receipt.item
            for receipt in await flooder.admit(*((symbols, ADA) for symbols in _distinct_guesses(flood)))
        ]
    )
    await pipeline.wait_enqueued(flood)
    await pipeline.wait_scored(2 * BATCH)
    await pipeline.pause()
    for person in OTHERS:
        table = await open_table(store, (person,), limits=NO_LIMITS)
        pipeline.bursts.add([(await table.guess(MISS, person)).item])
    await pipeline.wait_enqueued(flood + len(OTHERS))
    return len(pipeline.batches)


@pytest.mark.slow
@pytest.mark.parametrize("flood", [SMALL_FLOOD, pytest.param(FLOOD, marks=pytest.mark.thorough)])
async def test_players_behind_a_flood_are_all_scored_in_the_next_batch(
    store: Store, valkey_url: str, queue: str, flood: int
) -> None:
    async with scoring(store, valkey_url, queue, GuessLanes) as pipeline:
        before = await flood_then_others(store, pipeline, flood)

        await pipeline.admin.resume()
        await pipeline.wait_scored(sum(map(len, pipeline.batches)) + BATCH)

        # The flood fills the rest of that batch.
        announced = pipeline.batches[before]
        assert sorted(set(announced)) == [ADA.id, *(person.id for person in OTHERS)]
        assert all(announced.count(person.id) == 1 for person in OTHERS)
        assert announced.count(ADA.id) == BATCH - len(OTHERS)


@pytest.mark.slow
@pytest.mark.thorough
async def test_without_lanes_players_wait_for_the_whole_flood(
    store: Store, valkey_url: str, queue: str
) -> None:
    async with scoring(store, valkey_url, queue, FifoQueue) as pipeline:
        before = await flood_then_others(store, pipeline, SMALL_FLOOD)

        await pipeline.admin.resume()
        await pipeline.wait_scored(SMALL_FLOOD + len(OTHERS))

        assert not any(person.id in batch for person in OTHERS for batch in pipeline.batches[before:-2])


@pytest.mark.parametrize("lane", [False, True], ids=["in the one line of before", "in their lanes"])
async def test_guesses_enqueued_without_a_lane_by_an_earlier_version_are_scored(
    store: Store, valkey_url: str, queue: str, lane: bool
) -> None:
    # Three guesses wait outside lanes and three in lanes, and then all six are resent.
    table = await open_table(store, (ADA,), limits=NO_LIMITS)
    items = [receipt.item for receipt in await table.admit(*((wrong, ADA) for wrong in WRONG[:6]))]
    async with await emq.connect(valkey_url) as conn:
        old, new = FifoQueue(conn, queue), GuessLanes(conn, queue)
        assert await old.enqueue_many(items[:3]) == [emq.ENQUEUED] * 3
        assert await new.enqueue_many(items[3:]) == [emq.ENQUEUED] * 3
        assert await (new if lane else old).enqueue_many(items) == [emq.DUPLICATE] * 6

    async with scoring(store, valkey_url, queue, GuessLanes) as pipeline:
        await pipeline.wait_scored(len(items))

        assert all(row.scored_at is not None for row in await table.guesses())
        assert sum(map(len, pipeline.batches)) == len(items)
