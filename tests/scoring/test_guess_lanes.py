"""`GuessLanes` spreads games over several queues, called shards, and workers serve all of them."""

from __future__ import annotations

import pytest

import emq
from codemojex.scoring import guess_lanes
from codemojex.scoring.guess_lanes import GuessLanes, shard_names
from codemojex.scoring.worker import ScoreWorker
from codemojex.store.engine import Store
from emq.keys import Keyspace, slot
from tests.play.makers import ADA, BO, CY, MISS, NEAR, WRONG, open_table
from tests.scoring.parts import high_limits, running_worker
from tests.support.waiting import running, until

pytestmark = pytest.mark.core


@pytest.mark.parametrize("queue", ["cm", "game-2"])
def test_shards_are_spread_evenly_over_the_cluster_slots(queue: str) -> None:
    assert shard_names(queue, 1) == (queue,)
    for count in (2, 3, 64):
        parts = {slot(Keyspace(name).base) * count // 16_384 for name in shard_names(queue, count)}
        assert len(parts) == count


async def test_shard_count_can_change_while_guesses_are_queued(
    store: Store, valkey_url: str, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Ada is paused, and the guesses of three games are queued in three shards.
    tables = [await open_table(store, (person,)) for person in (ADA, BO, CY)]
    async with await emq.connect(valkey_url) as conn:
        one, three = GuessLanes(conn, queue), GuessLanes(conn, queue, 3)
        await one.pause(ADA.id)
        await three.register_shards()
        for table in tables:
            jobs = [(await table.guess(six, next(iter(table.people.values())))).item for six in (NEAR, MISS)]
            await three.enqueue_many(jobs)
        assert [(await shard.counts()).waiting for shard in three.queues] == [2, 2, 2]

        # A process that is configured for one shard discovers the others.
        await one.discover_shards()
        assert (len(one.queues), await one.waiting(ADA.id)) == (3, 2)

        async def unscored() -> list[int]:
            return [sum(row.scored_at is None for row in await table.guesses()) for table in tables]

        async def scored(*expected: int) -> bool:
            return await unscored() == list(expected)

        async with running_worker(one, store):
            await until(lambda: scored(2, 0, 0), "all but Ada's guesses are scored")
            await one.resume(ADA.id)
            await until(lambda: scored(0, 0, 0), "Ada's guesses are scored too")

        # An empty shard that no process uses is dropped.
        monkeypatch.setattr(guess_lanes, "_SHARD_EXPIRY_S", -1)
        await one.drop_unused_shards()
        await one.discover_shards()
        assert [shard.name for shard in one.queues] == [queue]


async def test_flood_in_one_shard_does_not_starve_another(store: Store, valkey_url: str, queue: str) -> None:
    # Ada has forty guesses in one shard, and Bo has one in another.
    ada, bo = [await open_table(store, (person,), limits=high_limits()) for person in (ADA, BO)]
    jobs = [receipt.item for receipt in await ada.admit(*((six, ADA) for six in WRONG[:40]))]
    notified: list[int] = []
    async with await emq.connect(valkey_url) as conn:
        lanes = GuessLanes(conn, queue, 2)
        await lanes.enqueue_many([*jobs, (await bo.guess(MISS, BO)).item])

        options = emq.WorkerOptions(batch=4)
        worker = ScoreWorker(lanes, store, lambda refs: notified.extend(ref.chat_id for ref in refs), options)

        async def all_scored() -> bool:
            return len(notified) == 41

        async with running(worker):
            await until(all_scored, "all guesses are scored")

    # Bo's guess is not last. Its exact position depends on a race between the shards' workers.
    assert notified.index(BO.id) < len(notified) - 1
