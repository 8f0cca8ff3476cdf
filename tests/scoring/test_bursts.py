"""`Bursts` buffers admitted guesses and resends them safely when the queue connection breaks."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager

import pytest
from sqlalchemy import select

import emq
from codemojex.play.admission import enqueued
from codemojex.play.admission.guesses import GuessJob
from codemojex.scoring.bursts import BurstLimits, Bursts
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store import schema
from codemojex.store.engine import Store
from codemojex.upkeep import outage_notices
from tests.play.makers import WRONG, Table, group, rows, seat
from tests.proxy import FaultProxy
from tests.system.deployment import until

PATIENCE = BurstLimits(first_wait_s=0.01, longest_wait_s=0.05)


async def admitted(table: Table, count: int) -> list[GuessJob]:
    """Admit ``count`` guesses and return their jobs."""
    receipts = [await table.guess(WRONG[n]) for n in range(count)]
    return [receipt.item for receipt in receipts]


@asynccontextmanager
async def running(part: Bursts | ScoreWorker | outage_notices.OutageNotifier) -> AsyncIterator[None]:
    """Run a component for the duration of the block, then stop it gracefully."""
    task = asyncio.create_task(part.run())
    try:
        yield
    finally:
        part.stop()
        await asyncio.wait_for(task, 60)


async def every_guess_scored_once(store: Store, conn: emq.Connector, queue: str, ids: Sequence[str]) -> None:
    """Run a worker until all are scored, and check that each was scored by exactly one job."""
    told: list[object] = []
    worker = ScoreWorker(GuessLanes(conn, queue), store, told.extend, emq.WorkerOptions(beat_ms=100))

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


async def empty(conn: emq.Connector, queue: str) -> bool:
    counts = await conn.queue(queue).admin.counts()
    return counts.waiting + counts.active + counts.scheduled + counts.dead == 0


async def waiting(conn: emq.Connector, queue: str) -> int:
    """Return the number of pending guesses, in lanes or outside them."""
    return (await conn.queue(queue).admin.counts()).waiting


class ShortCalls(GuessLanes):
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
async def test_a_burst_cut_anywhere_goes_again_under_the_same_ids_and_each_guess_is_scored_once(
    store, real_server_url, queue, where
):
    table = await group(store, limits=_many())
    items = await admitted(table, 60)
    async with FaultProxy(real_server_url) as proxy, await emq.connect(proxy.url) as conn:
        # Connect and load the script first, so that the cut happens during the burst.
        await ShortCalls(conn, f"{queue}.other").enqueue_many([GuessJob(emq.mint("JOB"), 1, b"{}")])
        bursts = Bursts(ShortCalls(conn, queue), store, PATIENCE)
        CUTS[where](proxy)

        async with running(bursts):
            await until(lambda: _landed(store), "every guess is marked as queued")

        assert proxy.counts.cuts == 1
        assert bursts.counts.resent == 60
        assert bursts.counts.enqueued + bursts.counts.duplicate == 60
        assert await waiting(conn, queue) == 60

    async with await emq.connect(real_server_url) as conn:
        await every_guess_scored_once(store, conn, queue, [item.id for item in items])


async def test_a_server_that_is_away_costs_time_and_no_guess(store, real_server_url, queue):
    table = await group(store, limits=_many())
    async with FaultProxy(real_server_url) as proxy, await emq.connect(proxy.url) as conn:
        bursts = Bursts(GuessLanes(conn, queue), store, PATIENCE)
        async with running(bursts):
            await proxy.stop()
            items = await admitted(table, 20)
            bursts.add(items)
            await until(lambda: _true(bursts.counts.resent >= 40), "the burst has gone again twice")
            assert bursts.held() == 20

            await proxy.start()

            await until(lambda: _landed(store), "every guess is marked as queued")
            assert await waiting(conn, queue) == 20


async def test_what_does_not_fit_waits_in_its_row_and_memory_stays_bounded(store, valkey_url, queue):
    table = await group(store, limits=_many())
    items = await admitted(table, 90)
    async with await emq.connect(valkey_url) as conn:
        bursts = Bursts(GuessLanes(conn, queue), store, BurstLimits(held=20, flush=7))

        for item in items:
            bursts.add([item])
            assert bursts.held() <= 20
        async with running(bursts):
            await until(lambda: _landed(store), "every guess is marked as queued")

        assert await waiting(conn, queue) == 90
        assert bursts.counts.enqueued == 90


async def test_a_job_that_finished_is_admitted_again_by_the_queue_and_the_game_counts_one_guess(
    store, server_url, queue
):
    table = await seat(store)
    [item] = await admitted(table, 1)
    async with await emq.connect(server_url, remember_ms=0) as conn:  # as the game does
        lanes = GuessLanes(conn, queue)
        assert await lanes.enqueue_many([item]) == [emq.ENQUEUED]
        await every_guess_scored_once(store, conn, queue, [item.id])
        before = await table.guesses()

        verdicts = await lanes.enqueue_many([item])
        worker = ScoreWorker(GuessLanes(conn, queue), store, lambda refs: None, emq.WorkerOptions())
        async with running(worker):
            await until(lambda: empty(conn, queue), "the second job is completed")

        assert verdicts == [emq.ENQUEUED]
        assert (worker.counts.scored, worker.counts.already) == (0, 1)
        assert await table.guesses() == before
        assert len(await rows(store, schema.notices)) == 1


async def test_a_job_that_names_no_guess_is_set_aside_and_its_neighbours_go_on(store, real_server_url, queue):
    table = await seat(store)
    items = await admitted(table, 2)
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


async def test_the_buffer_refills_itself_from_rows_that_an_earlier_process_left(store, valkey_url, queue):
    # The process that admitted these guesses died before its first flush.
    table = await seat(store)
    items = await admitted(table, 5)

    async with await emq.connect(valkey_url) as conn:
        bursts = Bursts(GuessLanes(conn, queue), store, PATIENCE)
        async with running(bursts):
            await until(lambda: _landed(store), "every guess is marked as queued")

        claims = await emq.Lanes(conn, queue).claim_batch(10, lease_ms=60_000)
        lane = emq.group("PLR", table.ada.id)
        assert [(claim.id, claim.payload) for claim in claims] == [(job.id, job.payload) for job in items]
        assert {claim.group for claim in claims} == {lane}


def _many():
    from codemojex.play.admission.guesses import Limits

    return Limits(alone=1_000, group=1_000, per_second=0)


async def _true(value: bool) -> bool:
    return value


async def _landed(store: Store) -> bool:
    return not await store.read(lambda tx: enqueued.unqueued(tx, 1))


async def test_a_scoring_worker_that_failed_can_be_run_again(store, valkey_url, queue, monkeypatch):
    table = await seat(store)
    items = await admitted(table, 1)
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


class Refuses:
    """A queue that refuses every job permanently, as it would if its user lacked a permission."""

    async def enqueue_many(self, jobs: Sequence[GuessJob]) -> list[emq.Verdict]:
        return [emq.Refused("NOPERM", "no permissions") for _ in jobs]


async def test_only_a_transient_refusal_is_resent(store):
    transient, permanent = await admitted(await seat(store), 2)
    refusals = {transient.id: emq.Refused("OOM"), permanent.id: emq.Refused("payload")}
    sent: list[list[str]] = []

    class RefusesOnce:
        async def enqueue_many(self, jobs):
            sent.append([job.id for job in jobs])
            return [refusals.pop(job.id, emq.ENQUEUED) for job in jobs]

    async def resent() -> bool:
        return bursts.counts.enqueued > 0

    bursts = Bursts(RefusesOnce(), store, PATIENCE)
    async with running(bursts):  # it finds both guesses in the database
        await until(resent, "a guess is resent")

    assert sent == [[transient.id, permanent.id], [transient.id]]
    assert (bursts.counts.enqueued, bursts.counts.refused) == (1, 1)


async def test_players_whose_guesses_the_queue_refuses_are_told_that_they_are_safe(store, monkeypatch):
    monkeypatch.setattr(outage_notices, "_PATIENCE_S", 0.0)
    table = await seat(store)
    bursts = Bursts(Refuses(), store, PATIENCE)
    assert not bursts.is_troubled()
    told: list[int] = []
    notifying = outage_notices.OutageNotifier(store, bursts.is_troubled, told.extend)

    async with running(bursts), running(notifying):
        bursts.add(await admitted(table, 1))

        async def reassured() -> bool:
            return bool(told)

        await until(reassured, "the player is told")
    assert [row.kind for row in await rows(store, schema.notices) if row.kind == "safe"] == ["safe"]
