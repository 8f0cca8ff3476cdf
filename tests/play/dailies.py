"""Play, end and inspect a daily puzzle, without Telegram or a queue."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest

from bench.population import Population, populate
from codemojex.audit import audit
from codemojex.play.daily import daily
from codemojex.play.lifecycle import daily_ending, settlement
from codemojex.play.results.periods import GLOBAL_SCOPE
from codemojex.play.views import points as points_view
from codemojex.play.views.leaderboards import Period
from codemojex.store import schema
from codemojex.upkeep import pacing
from codemojex.upkeep.sweeper import Sweeper, SweepIntervals
from tests.play.makers import ADA, SECRET, T0, mint
from tests.scoring.parts import NoOpReconciler, UnreachableLanes
from tests.support.statements import rows

DAY, NEXT_DAY = "2026-12-01", "2026-12-02"
DAY_OVER_S = 13 * 3_600
PERIODS = (Period.TODAY, Period.WEEK, Period.MONTH, Period.ALL)
DUE = datetime(2026, 12, 2, tzinfo=UTC) + daily.GRACE_PERIOD


async def board(store, period=Period.ALL, today=DAY):
    """Return the points on a global leaderboard, by player id."""
    top = await store.read(lambda tx: points_view.points_board(tx, GLOBAL_SCOPE, period, today, ADA.id))
    return {row.player_id: row.points for row in top.rows}


async def boards(store):
    return [await board(store, period) for period in PERIODS]


async def points_violations(store):
    report = await store.read(lambda tx: audit(tx, T0))
    return [each.name for each in report.violations if each.name.startswith(("points", "totals"))]


async def crack(table, person):
    await table.score(await table.guess(SECRET, person))


async def execute(store, *statements):
    await store.transact(lambda tx: [tx.execute(statement) for statement in statements])


@pytest.fixture
def in_batches(monkeypatch):
    """Treat every daily as large, and let the sweep record one result at a time."""
    monkeypatch.setattr(daily_ending, "SMALL_DAILY_GUESSES", 0)
    monkeypatch.setattr(pacing, "PACES", dict.fromkeys(pacing.PACES, pacing.Pace(1, 0)))


async def crowded_daily(store, player_count=120):
    """Fill the database, and return the id of its open daily."""
    await populate(store, Population(player_count, unfinished_share=0.4, now=DUE - timedelta(minutes=11)))
    daily_rooms = {row.id for row in await rows(store, schema.rooms, kind="daily")}
    [game_id] = [
        row.id for row in await rows(store, schema.games, state="open") if row.room_id in daily_rooms
    ]
    return game_id


async def close(store, game_id, now=DUE):
    return await store.transact(lambda tx: settlement.settle(tx, game_id, now, mint, tz="UTC"))


async def advance(store, batch_size=7, now=DUE):
    return await store.transact(lambda tx: daily_ending.advance(tx, now, mint, "UTC", batch_size))


async def record_results(store, batch_size=7):
    while await store.read(daily_ending.incomplete_results):
        await advance(store, batch_size)


async def advance_until_recorded(store, game_id, result_count, batch_size=1):
    while len(await rows(store, schema.finishes, game_id=game_id)) < result_count:
        await advance(store, batch_size)


def make_sweeper(store, now=DUE):
    intervals = SweepIntervals(tz="UTC")
    return Sweeper(store, UnreachableLanes(), lambda refs: None, intervals, NoOpReconciler(), lambda: now)
