"""A worker that is frozen past its lease writes nothing for jobs that another worker has taken over."""

from __future__ import annotations

import asyncio
import random

import pytest

from codemojex.store import schema
from tests.faults.crowd import Player, together
from tests.faults.harms import wake
from tests.faults.lengths import SEED
from tests.faults.reckoning import all_told, at_rest
from tests.faults.stage import LEASE_MS, Stage
from tests.play.makers import rows

pytestmark = pytest.mark.asyncio(loop_scope="session")


async def written(stage: Stage) -> list[object]:
    """Return every score, winner and notice."""
    guesses = await rows(stage.store, schema.guesses)
    games = await rows(stage.store, schema.games)
    notices = await rows(stage.store, schema.notices)
    return [
        sorted((row.id, row.points, row.scored_at, row.told_at) for row in guesses),
        sorted((row.id, row.state, row.winner_id or 0, str(row.closed_at)) for row in games),
        sorted((row.id, row.sends, row.sent_at) for row in notices),
    ]


@pytest.mark.timeout(300)
async def test_a_worker_that_slept_past_its_lease_writes_no_score_no_winner_and_no_notice(stage):
    """Covers the steps that hold no database lock. A frozen lock holder is waited for or disconnected."""
    dice = random.Random(SEED)
    players = [await Player.meet(stage, dice) for _ in range(3)]
    first, second = stage.worker, stage.actors["worker2"]
    for step in ("claimed", "settling", "scores_committed"):
        # Freeze the first worker in the middle of its work.
        await together(*(player.play() for player in players))
        await at_rest(stage)
        await asyncio.to_thread(second.now.stop)
        first.order(step, "stop")
        sent = [*await together(*(player.guess() for player in players for _ in range(3)))]
        sent += [await player.guess_exactly(await player.secret()) for player in players]
        await first.now.until_it_stands(45)

        # Its leases expire, and the second worker does everything.
        await stage.start(second)
        await asyncio.sleep(LEASE_MS / 1000)
        await all_told(stage, sent)
        await at_rest(stage)
        before = await written(stage)
        wake(first)
        await asyncio.sleep(1.0)

        assert await written(stage) == before, step
        assert first.now.code is None
        report = await stage.examine()
        assert report.holds, (step, report.violations)


@pytest.mark.timeout(300)
async def test_a_sleeper_that_holds_rows_is_cut_off_by_the_server_and_its_scores_are_not_written(stage):
    if not stage.on_postgres:
        pytest.skip("a SQLite file has one lock for all: who sleeps with it is waited for")
    player = await Player.meet(stage, random.Random(SEED))
    await player.play()
    await asyncio.to_thread(stage.actors["worker2"].now.stop)
    stage.worker.order("scored", "stop")
    sent = [await player.guess() for _ in range(3)]
    await stage.worker.now.until_it_stands(45)

    await stage.start(stage.actors["worker2"])
    await all_told(stage, sent)
    before = await written(stage)
    wake(stage.worker)
    await asyncio.sleep(1.0)

    assert await written(stage) == before
    assert (await stage.examine()).holds
