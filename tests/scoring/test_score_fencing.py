"""The scoring worker writes nothing for a job whose lease it has lost."""

from __future__ import annotations

import asyncio

import pytest

import emq
from codemojex.play.lifecycle import scores
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store import schema
from tests.play.makers import ADA, BO, NEAR, group
from tests.support.statements import rows

pytestmark = pytest.mark.core


async def test_guess_whose_lease_is_lost_during_the_transaction_is_not_written(
    store, valkey_url, queue, monkeypatch
):
    table = await group(store)
    lost, kept = await table.admit((NEAR, ADA), (NEAR, BO))
    held: dict[str, emq.HeldJob] = {}
    score = scores.score

    def score_and_lose_a_lease(*args):
        batch = score(*args)
        held[lost.id].lease.lose()
        return batch

    class OneBatch(ScoreWorker):
        async def _score(self, jobs):
            held.update({job.id: job for job in jobs})
            self.stop()
            return await super()._score(jobs)

    monkeypatch.setattr(scores, "score", score_and_lose_a_lease)
    async with await emq.connect(valkey_url) as conn, asyncio.timeout(90):
        lanes = GuessLanes(conn, queue)
        await lanes.enqueue_many([lost.item, kept.item])
        await OneBatch(lanes, store, lambda _: None, emq.WorkerOptions()).run()

    assert held.keys() == {lost.id, kept.id}
    assert [row.id for row in await table.guesses() if row.scored_at is not None] == [kept.id]
    assert [row.guess_id for row in await rows(store, schema.notices) if row.kind == "result"] == [kept.id]
