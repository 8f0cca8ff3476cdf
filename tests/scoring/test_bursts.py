"""`Bursts` buffers admitted guesses and resends them safely when the queue connection breaks."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

import pytest
from sqlalchemy import select

import emq
from codemojex.play.admission import enqueued
from codemojex.play.admission.guesses import GuessJob
from codemojex.process.connections import open_queue
from codemojex.scoring.bursts import BurstLimits, Bursts
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store import schema
from codemojex.store.engine import Store
from codemojex.upkeep import outage_notices
from tests.play.makers import group, open_table
from tests.scoring.parts import admit_guesses, empty, high_limits
from tests.support.proxy import FaultProxy
from tests.support.statements import rows
from tests.support.waiting import running, until

pytestmark = pytest.mark.core


FAST_RETRIES = BurstLimits(first_wait_s=0.01, longest_wait_s=0.05, mark_after_s=0.01)


async def assert_each_guess_scored_once(
    store: Store, conn: emq.Connector, queue: str, ids: Sequence[str]
) -> None:
    """Run a worker until all are scored, and check that each was scored by exactly one job."""
    announced: list[object] = []
    worker = ScoreWorker(GuessLanes(conn, queue), store, announced.extend, emq.WorkerOptions(beat_ms=100))

    async def all_scored() -> bool:
        found = await rows(store, schema.guesses)
        return all(row.scored_at is not None for row in found)

    async with running(worker):
        await until(all_scored, "every guess has its score")
        await until(lambda: empty(conn, queue), "the queue is empty")
    assert worker.counts.scored == len(ids)
    found = await rows(store, schema.guesses)
    assert [row.id for row in found] == sorted(ids)
    notices = await store.read(lambda tx: _guess_ids(tx))
    assert sorted(notices) == sorted(ids)


def _guess_ids(tx):
    return list(
        (tx.execute(select(schema.notices.c.guess_id).where(schema.notices.c.kind == "result"))).scalars()
    )


async def count_pending(conn: emq.Connector, queue: str) -> int:
    """Return the number of pending guesses, in lanes or outside them."""
    return (await conn.queue(queue).admin.counts()).waiting


class SmallChunkLanes(GuessLanes):
    """Enqueues ten guesses per script call, so that a burst of sixty can be cut between calls."""

    def __init__(self, conn: emq.Connector, queue: str) -> None:
        super().__init__(conn, queue)
        self._lanes = [emq.Lanes(conn, queue, chunk=10)]


CUTS = {
    "before the first byte": lambda proxy: proxy.cut_before_first_byte(),
    "after k of n were applied": lambda proxy: proxy.cut_after_commands(2),
    "after k of n, their replies read": lambda proxy: proxy.cut_after_commands(2, deliver=True),
    "after all were applied, no reply read": lambda proxy: proxy.swallow_replies(),
}


@pytest.mark.parametrize("where", CUTS)
async def test_burst_interrupted_at_any_point_is_resent_and_each_guess_is_scored_once(
    store, real_server_url, queue, where
):
    table = await group(store, limits=high_limits())
    items = await admit_guesses(table, 60)
    async with FaultProxy(real_server_url) as proxy, await emq.connect(proxy.url) as conn:
        # Connect and load the script first, so that the cut happens during the burst.
        await SmallChunkLanes(conn, f"{queue}.other").enqueue_many([GuessJob(emq.mint("JOB"), 1, b"{}")])
        bursts = Bursts(SmallChunkLanes(conn, queue), store, FAST_RETRIES)
        CUTS[where](proxy)

        async with running(bursts):
            await until(lambda: _all_enqueued(store), "every guess is marked as queued")

        assert proxy.counts.cuts == 1
        assert bursts.counts.resent == 60
        assert bursts.counts.enqueued + bursts.counts.duplicate == 60
        assert await count_pending(conn, queue) == 60

    async with await emq.connect(real_server_url) as conn:
        await assert_each_guess_scored_once(store, conn, queue, [item.id for item in items])


async def test_guesses_are_enqueued_after_a_queue_outage(store, real_server_url, queue):
    table = await group(store, limits=high_limits())
    async with FaultProxy(real_server_url) as proxy, await emq.connect(proxy.url) as conn:
        bursts = Bursts(GuessLanes(conn, queue), store, FAST_RETRIES)
        async with running(bursts):
            await proxy.stop()
            items = await admit_guesses(table, 20)
            bursts.add(items)
            await until(lambda: bursts.counts.resent >= 40, "the burst has been resent twice")
            assert bursts.held() == 20

            await proxy.start()

            await until(lambda: _all_enqueued(store), "every guess is marked as queued")
            assert await count_pending(conn, queue) == 20


async def test_guesses_that_overflow_the_buffer_are_read_from_the_database(store, valkey_url, queue):
    table = await group(store, limits=high_limits())
    items = await admit_guesses(table, 90)
    async with await emq.connect(valkey_url) as conn:
        bursts = Bursts(GuessLanes(conn, queue), store, BurstLimits(held=20, flush=7, mark_after_s=0.01))

        for item in items:
            bursts.add([item])
            assert bursts.held() <= 20
        async with running(bursts):
            await until(lambda: _all_enqueued(store), "every guess is marked as queued")

        assert await count_pending(conn, queue) == 90
        assert bursts.counts.enqueued == 90


async def test_the_buffer_keeps_its_limit_when_guesses_arrive_while_it_is_refilled(
    store, valkey_url, queue, monkeypatch
):
    items = await admit_guesses(await group(store, limits=high_limits()), 40)
    arriving, sizes = [items[25:]], []
    read = store.read

    async def read_while_guesses_arrive(query):
        if arriving:
            bursts.add(arriving.pop())
        return await read(query)

    class WatchedLanes(GuessLanes):
        async def enqueue_many(self, jobs):
            sizes.append(bursts.held())
            return await super().enqueue_many(jobs)

    monkeypatch.setattr(store, "read", read_while_guesses_arrive)
    async with await emq.connect(valkey_url) as conn:
        bursts = Bursts(WatchedLanes(conn, queue), store, BurstLimits(held=20, mark_after_s=0.01))
        async with running(bursts):
            await until(lambda: bursts.counts.enqueued == 40, "every guess is enqueued")

    assert max(sizes) == 20


async def test_a_completed_guess_is_a_duplicate_on_the_bots_own_connection(store, server_url, queue):
    [item] = await admit_guesses(await open_table(store), 1)
    async with open_queue(server_url) as conn:
        lanes = GuessLanes(conn, queue)
        await lanes.enqueue_many([item])
        await assert_each_guess_scored_once(store, conn, queue, [item.id])

        assert await lanes.enqueue_many([item]) == [emq.DUPLICATE]


async def test_guess_enqueued_again_after_completion_is_not_scored_twice(store, server_url, queue):
    table = await open_table(store)
    [item] = await admit_guesses(table, 1)
    async with await emq.connect(server_url, remember_ms=0) as conn:  # as after a long outage
        lanes = GuessLanes(conn, queue)
        assert await lanes.enqueue_many([item]) == [emq.ENQUEUED]
        await assert_each_guess_scored_once(store, conn, queue, [item.id])
        before = await table.guesses()

        verdicts = await lanes.enqueue_many([item])
        worker = ScoreWorker(GuessLanes(conn, queue), store, lambda refs: None, emq.WorkerOptions())
        async with running(worker):
            await until(lambda: empty(conn, queue), "the second job is completed")

        assert verdicts == [emq.ENQUEUED]
        assert (worker.counts.scored, worker.counts.already) == (0, 1)
        assert await table.guesses() == before
        assert len(await rows(store, schema.notices)) == 1


async def test_job_without_a_guess_is_dead_lettered_and_the_others_are_scored(store, real_server_url, queue):
    table = await open_table(store)
    items = await admit_guesses(table, 2)
    async with await emq.connect(real_server_url) as conn:
        stray = GuessJob(emq.mint("JOB"), items[0].player_id, b"\x00garbage")
        await GuessLanes(conn, queue).enqueue_many([items[0], stray, items[1]])
        worker = ScoreWorker(GuessLanes(conn, queue), store, lambda refs: None, emq.WorkerOptions())

        async def settled() -> bool:
            counts = await conn.queue(queue).admin.counts()
            return counts.dead == 1 and counts.waiting + counts.active == 0

        async with running(worker):
            await until(settled, "the stray job is dead and nothing waits")

        assert all(row.scored_at is not None for row in await table.guesses())
        assert worker.counts.missing == 1


async def test_bursts_enqueues_guesses_left_by_an_earlier_process(store, valkey_url, queue):
    # The process that admitted these guesses died before its first flush.
    table = await open_table(store)
    items = await admit_guesses(table, 5)

    async with await emq.connect(valkey_url) as conn:
        bursts = Bursts(GuessLanes(conn, queue), store, FAST_RETRIES)
        async with running(bursts):
            await until(lambda: _all_enqueued(store), "every guess is marked as queued")

        claims = await emq.Lanes(conn, queue).claim_batch(10, lease_ms=60_000)
        lane = emq.group("PLR", table.ada.id)
        assert [(claim.id, claim.payload) for claim in claims] == [(job.id, job.payload) for job in items]
        assert {claim.group for claim in claims} == {lane}


async def _all_enqueued(store: Store) -> bool:
    return not await store.read(lambda tx: enqueued.find_unqueued(tx, 1))


async def test_a_scoring_worker_that_failed_can_be_run_again(store, valkey_url, queue, monkeypatch):
    table = await open_table(store)
    items = await admit_guesses(table, 1)
    async with await emq.connect(valkey_url) as conn:
        await GuessLanes(conn, queue).enqueue_many(items)
        worker = ScoreWorker(GuessLanes(conn, queue), store, lambda refs: None, emq.WorkerOptions())
        with monkeypatch.context() as patch:
            patch.setattr(emq.Worker, "_claim_until_stopped", _fail)
            with pytest.raises(ExceptionGroup):
                await worker.run()

        async with running(worker):
            await until(lambda: empty(conn, queue), "the job is completed")

        assert worker.counts.scored == 1


async def _fail(*_: object) -> None:
    raise RuntimeError("a bug")


class RefusingQueue:
    """A queue that refuses every job permanently, as it would if its user lacked a permission."""

    async def enqueue_many(self, jobs: Sequence[GuessJob]) -> list[emq.Verdict]:
        return [emq.Refused("NOPERM", "no permissions") for _ in jobs]


async def test_only_a_transient_refusal_is_resent(store):
    transient, permanent = await admit_guesses(await open_table(store), 2)
    refusals = {transient.id: emq.Refused("OOM"), permanent.id: emq.Refused("payload")}
    sent: list[list[str]] = []

    class RefusesOnce:
        async def enqueue_many(self, jobs):
            sent.append([job.id for job in jobs])
            return [refusals.pop(job.id, emq.ENQUEUED) for job in jobs]

    bursts = Bursts(RefusesOnce(), store, FAST_RETRIES)
    async with running(bursts):  # it finds both guesses in the database
        await until(lambda: bursts.counts.enqueued, "a guess is resent")

    assert sent == [[transient.id, permanent.id], [transient.id]]
    assert (bursts.counts.enqueued, bursts.counts.refused) == (1, 1)


async def test_players_are_notified_if_the_queue_refuses_their_guesses(store, monkeypatch):
    monkeypatch.setattr(outage_notices, "_NOTIFY_AFTER_S", 0.0)
    monkeypatch.setattr(outage_notices, "_POLL_INTERVAL_S", 0.01)
    table = await open_table(store)
    bursts = Bursts(RefusingQueue(), store, FAST_RETRIES)
    assert not bursts.is_troubled()
    announced: list[int] = []
    notifier = outage_notices.OutageNotifier(store, bursts.is_troubled, announced.extend)

    async with running(bursts), running(notifier):
        bursts.add(await admit_guesses(table, 1))

        await until(lambda: announced, "the player is notified")
    assert [row.kind for row in await rows(store, schema.notices) if row.kind == "safe"] == ["safe"]


async def test_only_guesses_that_are_not_known_to_be_scored_cost_a_marking_transaction(store, monkeypatch):
    first, second = await admit_guesses(await open_table(store), 2)
    marked: list[str] = []
    monkeypatch.setattr(enqueued, "mark_enqueued", lambda tx, ids, now: marked.extend(ids))

    class ScoresTheFirst:
        async def enqueue_many(self, jobs: Sequence[GuessJob]) -> list[emq.Verdict]:
            bursts.note_scored([first.id])
            bursts.stop()
            return [emq.ENQUEUED] * len(jobs)

    bursts = Bursts(ScoresTheFirst(), store)
    await asyncio.wait_for(bursts.run(), 60)

    assert (marked, bursts.held()) == ([second.id], 0)
