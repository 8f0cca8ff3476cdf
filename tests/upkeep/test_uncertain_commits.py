"""Background work is done exactly once when its commits fail or lose their replies."""

from __future__ import annotations

from contextlib import suppress
from functools import partial

import pytest

import emq
from codemojex.coach.worker import CoachWorker
from codemojex.game.modes import Mode
from codemojex.play.aids import coaching
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.privacy import requests
from codemojex.play.privacy.requests import PrivacyRequest, RequestKind
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store import schema
from codemojex.store.engine import Store, StoreDown
from codemojex.upkeep.privacy_requests import PrivacyWorker
from codemojex.upkeep.queries import broadcasts
from codemojex.upkeep.reconciler import Reconciler
from codemojex.upkeep.sweeper import Sweeper, SweepIntervals
from tests.play.makers import ADA, NEAR, SECRET, T0, open_table
from tests.scoring.parts import empty
from tests.support.commits import FaultyCommits
from tests.support.statements import rows
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow

SCRIPTS = ("FFFF", "FFFL")  # more failures than a job has attempts


def ignore(_: object) -> None:
    """Wake no chat."""


async def notice_kinds(store: Store) -> list[str]:
    return sorted(row.kind for row in await rows(store, schema.notices))


@pytest.mark.parametrize("script", [*SCRIPTS, "LLLL", ".F.F", ".L"])
async def test_a_winning_guess_is_scored_and_settled_once(store, valkey_url, queue, script, monkeypatch):
    monkeypatch.setattr("codemojex.scoring.worker._INITIAL_BACKOFF_S", 0.001)
    table = await open_table(store)
    receipts = await table.admit((NEAR, ADA), (SECRET, ADA))

    async with await emq.connect(valkey_url) as conn:
        lanes = GuessLanes(conn, queue)
        await lanes.enqueue_many([receipt.item for receipt in receipts])
        with FaultyCommits(store, script):
            async with running(ScoreWorker(lanes, store, ignore, emq.WorkerOptions())):
                await until(partial(empty, conn, queue), "the jobs are completed")

    assert await notice_kinds(store) == ["ended", "result", "result"]
    assert len(await rows(store, schema.finishes)) == 1


@pytest.mark.parametrize("script", SCRIPTS)
async def test_coach_answers_exactly_once_despite_uncertain_commits(
    store, valkey_url, queue, script, monkeypatch
):
    monkeypatch.setattr("codemojex.coach.worker._OUTAGE_RETRY_MS", 0)
    monkeypatch.setattr("codemojex.coach.worker._HEARTBEAT_MS", 20)
    monkeypatch.setattr("codemojex.coach.worker.compute_reply", lambda *_: NewNotice(ADA.id, "answer", {}))
    table = await open_table(store, mode=Mode.PEGS)
    question = coaching.Question(table.game.id, ADA.id)
    await store.transact(lambda tx: coaching.ask(tx, question, emq.mint, T0))

    async with await emq.connect(valkey_url) as conn:
        await GuessLanes(conn, queue).enqueue_many(await store.read(partial(coaching.pending_jobs, limit=1)))
        with FaultyCommits(store, script):
            async with running(CoachWorker(conn, queue, store, ignore)):
                await until(partial(empty, conn, queue), "the job is completed")

    assert await notice_kinds(store) == ["answer"]


@pytest.mark.parametrize("script", SCRIPTS)
async def test_an_export_is_written_once(store, script):
    await open_table(store)
    await store.transact(lambda tx: requests.ask(tx, PrivacyRequest(ADA.id, RequestKind.EXPORT), T0))
    worker = PrivacyWorker(store, ignore, str, "UTC")

    with FaultyCommits(store, script):
        for _ in range(len(script) + 1):
            with suppress(StoreDown):
                await worker.once()

    assert await notice_kinds(store) == ["document"]


@pytest.mark.parametrize("fault", ["F", "L"])
async def test_a_broadcast_is_queued_once(store, valkey_url, queue, fault):
    await open_table(store)
    await store.transact(lambda tx: broadcasts.begin(tx, {"en": "news"}, T0))

    async with await emq.connect(valkey_url) as conn:
        lanes = GuessLanes(conn, queue)
        reconciler = Reconciler(store, lanes, conn.queue(f"{queue}.notify"), ignore)
        sweeper = Sweeper(store, lanes, ignore, SweepIntervals(tz="UTC"), reconciler, lambda: T0)
        with FaultyCommits(store, fault * 100), pytest.raises(StoreDown):
            await sweeper.once()
        await sweeper.once()

    assert await notice_kinds(store) == ["text"]
