"""An item that cannot be encoded, scored or locked does not affect the rest of its burst, batch or sweep."""

from __future__ import annotations

import psycopg
import pytest

import emq
from codemojex.outbound.wakeups import announce
from codemojex.play.admission.guesses import GuessJob
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.scoring import worker as scoring
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store import postgres
from codemojex.store.engine import StoreLocked, open_store
from codemojex.upkeep.sweeper import Sweeper, SweepIntervals
from tests.play.makers import ADA, BO, FAR, NEAR, SECRET, group, open_table
from tests.scoring.parts import LATER, NoOpReconciler, UnreachableLanes, admit_and_enqueue
from tests.support.postgres import psycopg_url
from tests.support.timers import NEVER_S
from tests.support.waiting import running, until

TOO_LARGE = 2**62


async def test_id_too_large_for_a_lane_is_refused_without_failing_its_burst(valkey_url, queue):
    people = [ADA.id, TOO_LARGE, -TOO_LARGE - 1, BO.id]
    jobs = [GuessJob(emq.mint("JOB"), id, b"{}") for id in people]

    async with await emq.connect(valkey_url) as conn:
        verdicts = await GuessLanes(conn, queue).enqueue_many(jobs)
        woken = await announce(
            emq.Lanes(conn, f"{queue}.notify"), [NoticeRef(job.id, job.player_id) for job in jobs]
        )

        assert [str(verdict) for verdict in verdicts] == [
            "enqueued",
            "refused:kind",
            "refused:kind",
            "enqueued",
        ]
        assert woken
        assert (await conn.queue(f"{queue}.notify").admin.counts()).waiting == 2


@pytest.mark.parametrize(
    ("error", "state"), [(ValueError("a corrupt row"), "dead"), (StoreLocked("a locked row"), "scheduled")]
)
async def test_guess_that_cannot_be_scored_does_not_fail_its_batch(
    store, valkey_url, queue, monkeypatch, error, state
):
    monkeypatch.setattr(scoring, "_LOCKED_RETRY_MS", NEVER_S * 1_000)
    table = await group(store)
    score = scores.score_guess

    def fail(secret, symbols):
        if list(symbols) == list(FAR):
            raise error
        return score(secret, symbols)

    monkeypatch.setattr(scores, "score_guess", fail)
    async with await emq.connect(valkey_url) as conn:
        items = [receipt.item for receipt in await table.admit((FAR, BO), (NEAR, ADA))]
        await GuessLanes(conn, queue).enqueue_many(items)
        worker = ScoreWorker(
            GuessLanes(conn, queue), store, lambda refs: None, emq.WorkerOptions(max_attempts=1)
        )

        async def settled() -> bool:
            counts = await conn.queue(queue).admin.counts()
            return counts.waiting + counts.active == 0

        async with running(worker):
            await until(settled, "nothing waits any more")

        assert [row.scored_at is not None for row in await table.guesses()] == [False, True]
        assert getattr(await conn.queue(queue).admin.counts(), state) == 1


@pytest.mark.matrix
async def test_locked_row_delays_only_its_own_guess(own_postgres_url, valkey_url, queue, monkeypatch):
    monkeypatch.setattr(postgres, "LOCK_TIMEOUT_S", 0.2)
    monkeypatch.setattr(scoring, "_LOCKED_RETRY_MS", 200)
    store = open_store(own_postgres_url)
    table = await group(store)
    async with await emq.connect(valkey_url) as conn:
        await admit_and_enqueue(table, GuessLanes(conn, queue), ADA, BO, ADA)
        locked_id = (await table.guesses())[1].id
        worker = ScoreWorker(
            GuessLanes(conn, queue), store, lambda refs: None, emq.WorkerOptions(beat_ms=100)
        )

        async def scored(*expected: bool) -> bool:
            return [row.scored_at is not None for row in await table.guesses()] == list(expected)

        with psycopg.connect(psycopg_url(own_postgres_url)) as other:
            other.execute("SELECT * FROM guesses WHERE id = %s FOR UPDATE", [locked_id])
            async with running(worker):
                await until(lambda: scored(True, False, True), "the neighbours have their score")
                other.rollback()
                await until(lambda: scored(True, True, True), "the other one has its score, too")
    await store.aclose()


async def test_game_that_cannot_be_settled_does_not_stop_the_sweep(store, monkeypatch):
    # Two games are cracked but not settled.
    first, second = await open_table(store, [ADA]), await open_table(store, [BO])
    await first.score(*await first.admit((SECRET, ADA)))
    await second.score(*await second.admit((SECRET, BO)))
    settle = settlement.settle

    def fail(tx, game_id, *more, **options):
        if game_id == first.game.id:
            raise ValueError("a corrupt row")
        return settle(tx, game_id, *more, **options)

    monkeypatch.setattr(settlement, "settle", fail)
    sweeper = Sweeper(
        store,
        UnreachableLanes(),
        lambda refs: None,
        SweepIntervals(tz="UTC"),
        NoOpReconciler(),
        lambda: LATER,
    )

    with pytest.raises(ValueError, match="a corrupt row"):
        await sweeper.once()

    assert sweeper.counts.settled == 1
    assert (await second.row()).winner_id == BO.id
