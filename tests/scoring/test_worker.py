"""The scoring worker waits out a database outage, and a queue worker that crashed is replaced."""

from __future__ import annotations

import time

import pytest
from structlog.testing import capture_logs

import emq
from codemojex.scoring import worker as scoring
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import RestartableWorker, ScoreWorker
from codemojex.store.engine import StoreDown
from tests.play.makers import SECRET, open_table
from tests.scoring.parts import fail_calls
from tests.support.waiting import running, until

pytestmark = pytest.mark.core


async def test_a_winning_guess_is_scored_and_reported_after_a_database_outage(
    store, valkey_url, queue, monkeypatch
):
    receipt = await (await open_table(store)).guess(SECRET)
    monkeypatch.setattr(scoring, "_INITIAL_BACKOFF_S", 0.004)
    calls = fail_calls(monkeypatch, store, "transact", StoreDown("away"), times=3)
    scored: list[str] = []
    async with await emq.connect(valkey_url) as conn:
        lanes = GuessLanes(conn, queue)
        await lanes.enqueue_many([receipt.item])
        options = emq.WorkerOptions(max_attempts=1)
        worker = ScoreWorker(lanes, store, lambda refs: None, options, on_scored=scored.extend)

        with capture_logs() as logs:
            async with running(worker):
                await until(lambda: worker.counts.scored, "the guess is scored")

    assert (scored, worker.counts.settled) == ([receipt.id], 1)
    assert 0 < worker.queue_wait.total_s <= time.time() - emq.parse(receipt.id).unix_ms / 1_000
    assert calls[3] - calls[0] > 0.01  # the three pauses take at least 2, 4 and 8 ms
    # Only the first and the second failure are logged.
    assert [log["event_key"] for log in logs].count("scoring.database_unavailable") == 2


async def test_a_restartable_worker_raises_a_crash_and_runs_a_new_worker_next():
    runs = []

    class Crashes:
        async def run(self) -> None:
            runs.append(self)
            raise RuntimeError("a bug")

    worker = RestartableWorker(Crashes)
    for _ in range(2):
        with pytest.raises(RuntimeError):
            await worker.run()

    assert runs[0] is not runs[1]
