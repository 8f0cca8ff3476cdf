"""Version 0.2.0 scores, settles, audits and forgets in a database that this release also writes to."""

import json
import subprocess
import sys
from datetime import timedelta
from pathlib import Path

import pytest
from sqlalchemy import insert

from codemojex.play.views.leaderboards import Period
from codemojex.store import schema
from codemojex.upkeep import pacing
from codemojex.upkeep.sweeper import Sweeper, SweepIntervals
from tests.compat.rolling import releases
from tests.play.lifecycle.test_daily_ending import advance_until_recorded, in_batches, make_sweeper  # noqa: F401
from tests.play.makers import ADA, BO, CY, SECRET, T0, puzzle, rows
from tests.play.results.test_daily_points import (
    DAY_OVER_S,
    NEXT_DAY,
    board,
    boards,
    crack,
    execute,
    points_violations,
)
from tests.system.test_pausing import NoOpReconciler, UnreachableLanes


@pytest.fixture(scope="module")
def old_process():
    releases.require(releases.VERSION_0_2)
    command = [sys.executable, "-P", Path(__file__).with_name("old_calls.py")]
    environment = {"PYTHONPATH": str(releases.VERSION_0_2.root), "PYTHONUTF8": "1"}
    with subprocess.Popen(
        command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as process:
        assert json.loads(process.stdout.readline()) == releases.VERSION_0_2.version
        yield process


@pytest.fixture
def old(old_process, store):
    """Call a function of `old_calls` on the test's database."""

    def call(name, *arguments, seconds=5):
        url, now = store.url.render_as_string(hide_password=False), T0 + timedelta(seconds=seconds)
        print(json.dumps([url, name, now.isoformat(), *arguments]), file=old_process.stdin, flush=True)
        return json.loads(old_process.stdout.readline())

    return call


@pytest.mark.parametrize("settled_by", ["old", "new"])
async def test_a_daily_that_is_open_during_the_upgrade_counts_once(store, old, settled_by, monkeypatch):
    monkeypatch.setitem(pacing.PACES, store.kind, pacing.Pace(2, 0))
    table, now = await puzzle(store), T0
    sweeper = Sweeper(
        store, UnreachableLanes(), lambda refs: None, SweepIntervals(tz="UTC"), NoOpReconciler(), lambda: now
    )
    old("score", (await table.guess(SECRET, ADA)).id)
    await crack(table, BO)
    await sweeper.once()
    assert await boards(store) == [{ADA.id: 600, BO.id: 600}] * 4

    now += timedelta(minutes=2)
    old("score", (await table.guess(SECRET, CY)).id)
    await sweeper.once()
    expected_boards = [{ADA.id: 600, BO.id: 600, CY.id: 600}] * 4
    assert await boards(store) == expected_boards
    assert old("audit") == await points_violations(store) == []

    now = table.at(DAY_OVER_S)
    if settled_by == "old":
        old("settle", table.game.id, seconds=DAY_OVER_S)
        assert await points_violations(store) == []
    await sweeper.once()

    assert await boards(store) == expected_boards
    assert await board(store, Period.TODAY, NEXT_DAY) == {}
    assert {row.unsettled_points for row in await rows(store, schema.points)} == {0}
    assert old("audit") == await points_violations(store) == []


async def test_a_rollback_during_an_ending_loses_and_doubles_no_result(store, old, in_batches):  # noqa: F811
    table = await puzzle(store)
    for person in (ADA, BO, CY):
        await crack(table, person)
    await table.settle(seconds=DAY_OVER_S)
    await advance_until_recorded(store, table.game.id, 1)

    assert old("sweep", seconds=DAY_OVER_S) == 0
    assert old("audit") == ["finish_missing"]
    old("forget", BO.id)
    await make_sweeper(store).repair()

    assert [(row.player_id, row.rank) for row in await rows(store, schema.finishes)] == [
        (ADA.id, 1),
        (CY.id, 3),
    ]
    assert await boards(store) == [{ADA.id: 600, CY.id: 600}] * 4
    assert old("audit") == await points_violations(store) == []


async def test_version_0_2_forgets_friendships_and_unsettled_points(store, old):
    await crack(await puzzle(store), ADA)
    pairs = [(ADA.id, BO.id), (BO.id, ADA.id), (BO.id, CY.id)]
    await execute(
        store,
        insert(schema.friendships).values([(*pair, True, T0) for pair in pairs]),
        insert(schema.friend_links).values(token="a", player_id=ADA.id, created_at=T0),
    )

    old("forget", ADA.id)

    assert [(row.player_id, row.friend_id) for row in await rows(store, schema.friendships)] == [
        (BO.id, CY.id)
    ]
    assert await rows(store, schema.friend_links) == await rows(store, schema.points) == []
