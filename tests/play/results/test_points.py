"""Points: how they accrue, and how leaderboards show them."""

from __future__ import annotations

from sqlalchemy import update

from codemojex.play.lifecycle import migration
from codemojex.play.people import players
from codemojex.play.people.players import Person
from codemojex.play.results import points
from codemojex.play.results.periods import GLOBAL_SCOPE
from codemojex.play.rooms.games import EndReason
from codemojex.play.views.leaderboards import Period
from codemojex.play.views.points import points_board
from codemojex.store import schema
from tests.play.makers import ADA, BO, GROUP, NEAR, SECRET, T0, group, mint, open_table
from tests.support.statements import rows

SUPERGROUP = GROUP - 1


async def _award(store, scores, group_id=GROUP):
    """Record one game for each player id in ``scores``."""

    def record(tx):
        for id, score in scores.items():
            players.upsert_player(tx, Person(id, f"P{id}"), T0)
            points.record(
                tx, [points.Result(id, group_id, T0, EndReason.CLOCK, score, 1, False, False)], "UTC"
            )

    await store.transact(record)


async def _board(store, scope, viewer_id=1):
    return await store.read(lambda tx: points_board(tx, scope, Period.WEEK, "2026-12-06", viewer_id))


async def test_a_group_game_counts_in_every_period_for_the_group_and_globally(store):
    table = await group(store)
    await table.score(*await table.admit((NEAR, ADA), (SECRET, BO)))

    await table.settle()

    assert set(await rows(store, schema.points)) == {
        (scope, period, *result, 0)
        for scope in (GROUP, GLOBAL_SCOPE)
        for period in ("2026-12-01", "2026-W49", "2026-12", "all")
        for result in ((ADA.id, 560, 0, 1), (BO.id, 600, 1, 1))
    }


async def test_giving_up_counts_as_a_game_without_points(store):
    table = await open_table(store)
    await table.score(await table.guess(NEAR))

    await table.give_up()

    [totals] = await rows(store, schema.totals)
    assert (totals.games, totals.guesses, totals.points, totals.best) == (1, 1, 0, 0)
    assert (await _board(store, GLOBAL_SCOPE)).rows == ()


async def test_tied_players_share_a_rank_and_banned_players_are_skipped(store):
    await _award(store, dict.fromkeys(range(1, 15), 100) | {15: 200, 16: 300})
    ban = update(schema.players).where(schema.players.c.id.in_([2, 16])).values(banned_at=T0)
    await store.transact(lambda tx: tx.execute(ban))

    board = await _board(store, GROUP, viewer_id=13)

    assert [row.player_id for row in board.rows] == [15, 1, *range(3, 11)]
    assert (board.mine.player_id, board.mine.rank) == (13, 2)
    assert (await _board(store, GROUP, viewer_id=99)).mine is None


async def test_the_global_leaderboard_names_only_the_viewer_and_players_who_agreed(store):
    await _award(store, {1: 300, 2: 200, 3: 100})
    await store.transact(lambda tx: tx.execute(update(schema.players).filter_by(id=2).values(named=True)))

    assert [row.name for row in (await _board(store, GLOBAL_SCOPE)).rows] == ["P1", "P2", None]
    assert [row.name for row in (await _board(store, GROUP)).rows] == ["P1", "P2", "P3"]


async def test_chat_migration_merges_points(store):
    await _award(store, {1: 300, 2: 200})
    await _award(store, {1: 50}, SUPERGROUP)

    await store.transact(lambda tx: migration.move_chat(tx, GROUP, SUPERGROUP, T0, mint, tz="UTC"))

    assert [row.points for row in (await _board(store, SUPERGROUP)).rows] == [350, 200]
    assert await rows(store, schema.points, scope=GROUP) == []
