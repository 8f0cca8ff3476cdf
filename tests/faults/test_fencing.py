"""A worker that is frozen past its lease writes nothing for jobs that another worker has taken over."""

from __future__ import annotations

import asyncio
import random

import pytest

from codemojex.store import schema
from tests.faults.crowd import Player, together
from tests.faults.delivery_checks import wait_until_delivered, wait_until_idle
from tests.faults.harms import wake
from tests.faults.lengths import SEED
from tests.faults.stage import LEASE_MS, Stage
from tests.support.statements import rows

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
async def test_worker_frozen_past_its_lease_writes_no_score_winner_or_notice(stage):
    """Covers the steps that hold no database lock. A frozen lock holder is waited for or disconnected."""
    rng = random.Random(SEED)
    players = [await Player.create(stage, rng) for _ in range(3)]
    first, second = stage.worker, stage.actors["worker2"]
    for step in ("claimed", "settling", "scores_committed"):
        # Freeze the first worker in the middle of its work.
        await together(*(player.play() for player in players))
        await wait_until_idle(stage)
        await asyncio.to_thread(second.now.stop)
        first.order(step, "stop")
        sent = [*await together(*(player.guess() for player in players for _ in range(3)))]
        sent += [await player.guess_exactly(await player.secret()) for player in players]
        await first.now.wait_until_stopped(45)

        # Its leases expire, and the second worker does everything.
        await stage.start(second)
        await asyncio.sleep(LEASE_MS / 1000)
        await wait_until_delivered(stage, sent)
        await wait_until_idle(stage)
        before = await written(stage)
        wake(first)
        await asyncio.sleep(1.0)

        assert await written(stage) == before, step
        assert first.now.code is None
        report = await stage.examine()
        assert report.holds, (step, report.violations)


@pytest.mark.timeout(300)
async def test_frozen_worker_holding_row_locks_is_disconnected_and_writes_nothing(stage):
    if not stage.on_postgres:
        pytest.skip("SQLite has a single write lock, so others wait for its holder")
    player = await Player.create(stage, random.Random(SEED))
    await player.play()
    await asyncio.to_thread(stage.actors["worker2"].now.stop)
    stage.worker.order("scored", "stop")
    sent = [await player.guess() for _ in range(3)]
    await stage.worker.now.wait_until_stopped(45)

    await stage.start(stage.actors["worker2"])
    await wait_until_delivered(stage, sent)
    before = await written(stage)
    wake(stage.worker)
    await asyncio.sleep(1.0)

    assert await written(stage) == before
    assert (await stage.examine()).holds
