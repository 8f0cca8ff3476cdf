"""One player's flood delays another player by at most one batch. These tests use a real queue and worker."""

from __future__ import annotations

import asyncio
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
from tests.play.makers import ADA, MISS, SECRET, WRONG, seat
from tests.system.deployment import until

FLOOD = 2_000
SHORT = 600  # enough to fill several batches


def _different(n: int) -> list[str]:
    """Return ``n`` distinct wrong guesses."""
    return ["".join(six) for six in itertools.islice(itertools.permutations(MISS + SECRET, 6), n)]


BATCH = 100
LIFTED = Limits(alone=2 * FLOOD, per_second=0)
OTHERS = [Person(5_000_000_200 + n, f"Player {n}") for n in range(10)]


class InOneLine:
    """Enqueues all guesses in one FIFO queue, as versions without lanes did."""

    def __init__(self, conn: emq.Connector, queue: str) -> None:
        self._jobs = emq.Jobs(conn, queue)

    async def enqueue_many(self, jobs: Sequence[GuessJob]) -> list[emq.Verdict]:
        return await self._jobs.enqueue_many([(job.id, job.payload) for job in jobs])


class MakesQueue(Protocol):
    def __call__(self, conn: emq.Connector, queue: str) -> Enqueues: ...


@dataclass
class Scoring:
    """A running `Bursts` and worker on a queue that can be paused, and the chats notified by each scored batch."""

    bursts: Bursts
    admin: Admin
    batches: list[list[int]] = field(default_factory=list)

    def note(self, refs: Sequence[NoticeRef]) -> None:
        self.batches.append([ref.chat_id for ref in refs])

    async def queued(self, count: int) -> None:
        """Wait until ``count`` guesses are enqueued."""

        async def landed() -> bool:
            return self.bursts.counts.enqueued == count

        await until(landed, f"{count} guesses are in the queue", 200)

    async def hold(self) -> None:
        """Pause the queue and wait for the batch in flight."""
        await self.admin.pause()

        async def idle() -> bool:
            return (await self.admin.counts()).active == 0

        await until(idle, "no batch is in hand")

    async def scored(self, count: int) -> None:
        """Wait until ``count`` results have been announced."""

        async def told() -> bool:
            return sum(map(len, self.batches)) >= count

        await until(told, f"{count} guesses have their score", 200)


@asynccontextmanager
async def scoring(store: Store, url: str, queue: str, make: MakesQueue) -> AsyncIterator[Scoring]:
    async with await emq.connect(url) as conn:
        made = Scoring(Bursts(make(conn, queue), store), conn.queue(queue).admin)
        worker = ScoreWorker(GuessLanes(conn, queue), store, made.note, emq.WorkerOptions(batch=BATCH))
        running = [asyncio.create_task(part.run()) for part in (made.bursts, worker)]
        try:
            yield made
        finally:
            made.bursts.stop()
            worker.stop()
            await asyncio.wait_for(asyncio.gather(*running), 60)


async def flood_then_others(store: Store, at: Scoring, flood: int) -> int:
    """Score part of one player's flood, pause, and enqueue a guess from each of ten other players.

    Return the number of batches scored so far.
    """
    flooder = await seat(store, (ADA,), limits=LIFTED)
    at.bursts.add(
        [receipt.item for receipt in await flooder.admit(*((six, ADA) for six in _different(flood)))]
    )
    await at.queued(flood)
    await at.scored(2 * BATCH)
    await at.hold()
    for person in OTHERS:
        table = await seat(store, (person,), limits=LIFTED)
        at.bursts.add([(await table.guess(MISS, person)).item])
    await at.queued(flood + len(OTHERS))
    return len(at.batches)


async def test_ten_players_who_guess_behind_a_flood_of_two_thousand_are_all_answered_in_the_next_batch(
    store: Store, valkey_url: str, queue: str
) -> None:
    async with scoring(store, valkey_url, queue, GuessLanes) as at:
        before = await flood_then_others(store, at, FLOOD)

        await at.admin.resume()
        await at.scored(sum(map(len, at.batches)) + BATCH)

        # The flood fills the rest of that batch.
        told = at.batches[before]
        assert sorted(set(told)) == [ADA.id, *(person.id for person in OTHERS)]
        assert all(told.count(person.id) == 1 for person in OTHERS)
        assert told.count(ADA.id) == BATCH - len(OTHERS)


async def test_in_one_line_with_the_flood_they_would_wait_for_all_of_it(
    store: Store, valkey_url: str, queue: str
) -> None:
    async with scoring(store, valkey_url, queue, InOneLine) as at:
        before = await flood_then_others(store, at, SHORT)

        await at.admin.resume()
        await at.scored(SHORT + len(OTHERS))

        assert not any(person.id in batch for person in OTHERS for batch in at.batches[before:-2])


@pytest.mark.parametrize("lane", [False, True], ids=["in the one line of before", "in their lanes"])
async def test_guesses_that_an_earlier_version_queued_are_scored_beside_those_in_lanes(
    store: Store, valkey_url: str, queue: str, lane: bool
) -> None:
    # Three guesses wait outside lanes and three in lanes, and then all six are resent.
    table = await seat(store, (ADA,), limits=LIFTED)
    items = [receipt.item for receipt in await table.admit(*((wrong, ADA) for wrong in WRONG[:6]))]
    async with await emq.connect(valkey_url) as conn:
        old, new = InOneLine(conn, queue), GuessLanes(conn, queue)
        assert await old.enqueue_many(items[:3]) == [emq.ENQUEUED] * 3
        assert await new.enqueue_many(items[3:]) == [emq.ENQUEUED] * 3
        assert await (new if lane else old).enqueue_many(items) == [emq.DUPLICATE] * 6

    async with scoring(store, valkey_url, queue, GuessLanes) as at:
        await at.scored(len(items))

        assert all(row.scored_at is not None for row in await table.guesses())
        assert sum(map(len, at.batches)) == len(items)
