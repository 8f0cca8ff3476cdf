"""`GuessLanes` spreads games over several queues, called shards, and workers serve all of them."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

import emq
from codemojex.play.admission.guesses import GuessJob
from codemojex.scoring import guess_lanes
from codemojex.scoring.guess_lanes import GuessLanes, lane_of, shard_names
from codemojex.scoring.worker import ScoreWorker
from codemojex.store.engine import Store
from emq.keys import Keyspace, slot
from tests.play.makers import ADA, BO, CY, MISS, NEAR, WRONG, open_table
from tests.scoring.parts import high_limits, running_worker
from tests.support.timers import NEVER_S
from tests.support.waiting import running, until

pytestmark = pytest.mark.core


@pytest.mark.parametrize("queue", ["cm", "game-2"])
def test_shards_are_spread_evenly_over_the_cluster_slots(queue: str) -> None:
    assert shard_names(queue, 1) == (queue,)
    for count in (2, 3, 64):
        parts = {slot(Keyspace(name).base) * count // 16_384 for name in shard_names(queue, count)}
        assert len(parts) == count


def test_shards_keep_their_names_between_releases() -> None:
    assert shard_names("cm", 4) == ("cm", "cm.1", "cm.3", "cm.4")


async def test_a_running_process_registers_its_shards_and_discovers_others_once_per_interval(
    valkey_url: str, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(guess_lanes, "_POLL_INTERVAL_S", NEVER_S)
    names = {*shard_names(queue, 2), *shard_names(queue, 8)}
    async with await emq.connect(valkey_url) as conn:
        async with running(GuessLanes(conn, queue, 8)):
            settings = SimpleNamespace(guess_queue=queue, guess_shards=2)
            await until(
                lambda: GuessLanes.of(conn, settings), holds=lambda lanes: len(lanes.queues) == len(names)
            )

        async with running(GuessLanes(conn, queue, 2)) as two:
            await until(lambda: {shard.name for shard in two.queues} == names, "the shards are discovered")
            await GuessLanes(conn, queue, 16).register_shards()
            for _ in range(10):
                await conn.command("PING")
            assert len(two.queues) == len(names)


async def test_a_process_with_one_shard_registers_nothing(valkey_url: str, queue: str) -> None:
    async with await emq.connect(valkey_url) as conn:
        await GuessLanes(conn, queue).register_shards()
        assert await conn.command("KEYS", f"*{queue}*") == []


async def test_a_shard_copies_the_pauses_of_the_first_only_when_it_is_new(
    valkey_url: str, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with await emq.connect(valkey_url) as conn:
        four = GuessLanes(conn, queue, 4)
        first, *others = [shard.lanes for shard in four.queues]
        await first.pause(lane_of(ADA.id))
        await others[0].pause(lane_of(BO.id))  # left from an earlier use of this shard

        await four.register_shards()
        assert [await lanes.parked() for lanes in others] == [[lane_of(ADA.id)]] * 3

        # `resume` has reached only the first shard when two processes register their shards again.
        await first.resume(lane_of(ADA.id))
        monkeypatch.setattr(guess_lanes, "time", SimpleNamespace(time=lambda: 2**32))
        await GuessLanes(conn, queue, 2).register_shards()
        await four.register_shards()
        assert [await lanes.parked() for lanes in others] == [[lane_of(ADA.id)]] * 3

        # Both calls report a change in any of the shards.
        assert [await four.resume(ADA.id) for _ in range(2)] == [True, False]
        await first.pause(lane_of(ADA.id))
        assert [await four.pause(ADA.id) for _ in range(2)] == [True, False]


async def test_a_running_worker_serves_shards_from_their_discovery_until_they_are_dropped(
    store: Store, valkey_url: str, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with await emq.connect(valkey_url) as conn:
        one = GuessLanes(conn, queue)
        async with running_worker(one, store) as worker:
            await until(lambda: worker.stats)
            # Two processes register their shards, and the one with more shards then stops.
            for count, now in ((4, 0), (2, 1_000)):
                monkeypatch.setattr(guess_lanes, "time", SimpleNamespace(time=lambda now=now: now))
                await GuessLanes(conn, queue, count).register_shards()

            await one.discover_shards()
            await until(lambda: worker.stats.keys() == set(shard_names(queue, 4)), "all shards are served")

            await one.drop_unused_shards()
            await one.discover_shards()
            await until(lambda: worker.stats.keys() == set(shard_names(queue, 2)), "two shards are left")


@pytest.mark.parametrize("state", ["active", "scheduled", "dead"])
async def test_an_unused_shard_that_holds_jobs_is_not_dropped(
    valkey_url: str, queue: str, monkeypatch: pytest.MonkeyPatch, state: str
) -> None:
    monkeypatch.setattr(guess_lanes, "_SHARD_EXPIRY_S", -1)
    async with await emq.connect(valkey_url) as conn:
        one, two = GuessLanes(conn, queue), GuessLanes(conn, queue, 2)
        await two.register_shards()
        shard = two.queues[1]
        await two.enqueue_many([GuessJob(emq.mint("JOB"), ADA.id, b"{}", game_id=1) for _ in range(2)])
        [job] = await shard.lanes.claim_batch(1, lease_ms=NEVER_S * 1_000)
        if state != "active":
            await shard.retry(
                job.id, job.token, delay_ms=NEVER_S * 1_000, max_attempts=1 if state == "dead" else 2
            )
        counts = await shard.counts()
        assert (counts.waiting, getattr(counts, state)) == (1, 1)

        await one.drop_unused_shards()
        await one.discover_shards()

        assert len(one.queues) == 2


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


async def test_a_running_process_learns_of_pauses(valkey_url: str, queue: str) -> None:
    async with await emq.connect(valkey_url) as conn:
        await GuessLanes(conn, queue).pause(7)

        async with running(GuessLanes(conn, queue, 2)) as lanes:
            await until(lambda: lanes.is_paused(7), "the pause is read")
            assert not lanes.is_paused(8)

            await lanes.queues[1].admin.pause()
            await lanes.read_pauses()
            assert lanes.is_paused(8)
