"""A finished daily counts on the points leaderboards at once, on its own day, and exactly once."""

from __future__ import annotations

import random
from contextlib import aclosing
from dataclasses import replace
from datetime import timedelta

import pytest
from sqlalchemy import insert, text, update

from codemojex.game.modes import Mode
from codemojex.game.scoring import HINT_COST
from codemojex.play.daily import daily
from codemojex.play.privacy import forget
from codemojex.play.results import points
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE
from codemojex.play.views import points as points_view
from codemojex.play.views.leaderboards import TOP_SIZE, Period
from codemojex.store import schema
from codemojex.store.engine import open_store
from tests.play.dailies import DAY, DAY_OVER_S, NEXT_DAY, board, boards, crack, execute, points_violations
from tests.play.makers import ADA, BO, NEAR, SECRET, T0, WRONG, mint, open_table, puzzle
from tests.support.statements import rows

pytestmark = pytest.mark.slow


async def test_a_finished_daily_counts_at_once_and_settlement_does_not_count_it_again(store):
    table = await puzzle(store)
    await table.score(await table.guess(NEAR, BO))
    await crack(table, ADA)
    assert await boards(store) == [{ADA.id: 600}] * 4
    assert await points_violations(store) == []

    await table.settle(seconds=DAY_OVER_S)

    results = {row.player_id: row.points for row in await rows(store, schema.finishes)}
    assert (results[ADA.id], len(results)) == (600, 2)
    assert await boards(store) == [results] * 4
    assert await board(store, Period.TODAY, NEXT_DAY) == {}
    assert await points_violations(store) == []


async def test_a_lost_daily_counts_its_best_guess_less_hints(store):
    table = await puzzle(store)
    hint = {"game_id": table.game.id, "player_id": ADA.id, "number": 1, "symbol": SECRET[0], "asked_at": T0}
    await execute(store, insert(schema.hints).values(hint))
    receipts = await table.admit(*((symbols, ADA) for symbols in (NEAR, *WRONG[:7])))
    for _ in range(2):
        await table.score(*receipts)
    early_boards = await boards(store)
    assert await points_violations(store) == []

    await table.settle(seconds=DAY_OVER_S)

    [finish] = await rows(store, schema.finishes)
    assert 0 < finish.points < 600 - HINT_COST
    assert early_boards == await boards(store) == [{ADA.id: finish.points}] * 4


async def test_two_open_dailies_count_for_their_own_days(store):
    first = await puzzle(store)
    await execute(store, insert(schema.rooms).values(kind="daily", title="", day=NEXT_DAY, created_at=T0))
    room = await store.read(lambda tx: daily.room_of(tx, NEXT_DAY))
    second = await open_table(store, room=room, mode=Mode.PEGS, limits=first.limits)
    await crack(first, ADA)
    await crack(replace(second, now=T0 + timedelta(hours=12), messages=first.messages), ADA)

    for _ in ("before settlement", "after settlement"):
        assert await boards(store) == [{ADA.id: 600}] + [{ADA.id: 1_200}] * 3
        assert await board(store, Period.TODAY, NEXT_DAY) == {ADA.id: 600}
        assert await points_violations(store) == []
        await first.settle(seconds=DAY_OVER_S)


async def test_a_forgotten_finisher_leaves_the_leaderboards(store):
    table = await puzzle(store)
    for person in (ADA, BO):
        await crack(table, person)

    await store.transact(lambda tx: forget.forget(tx, table.ada, "mark", T0, mint, tz="UTC"))

    assert await boards(store) == [{BO.id: 600}] * 4
    await table.settle(seconds=DAY_OVER_S)
    assert await boards(store) == [{BO.id: 600}] * 4


async def test_retention_keeps_the_unsettled_points_that_settlement_must_remove(store):
    table = await puzzle(store)
    await crack(table, ADA)

    await store.transact(lambda tx: points.expire(tx, [ADA.id], T0 + timedelta(days=90)))
    await table.settle(seconds=DAY_OVER_S)

    assert await boards(store) == [{ADA.id: 600}] * 4


@pytest.mark.parametrize("periods", [[DAY], [DAY[:7], ALL_TIME], [DAY, DAY[:7], ALL_TIME]])
async def test_audit_reports_wrong_unsettled_points(store, periods):
    await crack(await puzzle(store), ADA)

    await execute(
        store, update(schema.points).where(schema.points.c.period.in_(periods)).values(unsettled_points=7)
    )

    assert await points_violations(store) == ["points_wrong"]


@pytest.mark.parametrize("max_rank", [15, 100])
async def test_ranks_match_a_sort_by_settled_plus_unsettled_points(store, monkeypatch, max_rank):
    monkeypatch.setattr(points_view, "MAX_RANK", max_rank)
    rng = random.Random(max_rank)
    scores = {id: (rng.randrange(6), rng.choice([0, 0, 1, 3])) for id in range(1, 41)}
    banned_ids = set(rng.sample(sorted(scores), 5))
    player = {"first_name": "", "created_at": T0, "seen_at": T0}
    row = {"scope": GLOBAL_SCOPE, "period": ALL_TIME, "wins": 0, "games": 1}
    await execute(
        store,
        insert(schema.players).values(
            [player | {"id": id, "banned_at": T0 if id in banned_ids else None} for id in scores]
        ),
        insert(schema.points).values(
            [
                row | {"player_id": id, "points": settled, "unsettled_points": unsettled}
                for id, (settled, unsettled) in scores.items()
            ]
        ),
    )
    listed_ids = [id for id in scores if sum(scores[id]) and id not in banned_ids]
    ranking = [
        (1 + sum(sum(scores[other]) > sum(scores[id]) for other in listed_ids), id)
        for id in sorted(listed_ids, key=lambda id: (-sum(scores[id]), id))
    ]

    views = await store.read(
        lambda tx: {id: points_view.points_board(tx, GLOBAL_SCOPE, Period.ALL, DAY, id) for id in scores}
    )

    assert [(row.rank, row.player_id) for row in views[1].rows] == ranking[:TOP_SIZE]
    assert {id: (view.mine.rank, view.mine.points) for id, view in views.items() if view.mine} == {
        id: (min(rank, max_rank + 1), sum(scores[id])) for rank, id in ranking[TOP_SIZE:]
    }


_ADD_PLAYERS = text(
    "WITH RECURSIVE ids(id) AS (SELECT :first UNION ALL SELECT id + 1 FROM ids WHERE id < :last)"
    " INSERT INTO players (id, first_name, created_at, seen_at) SELECT id, '', '', '' FROM ids"
)
_ADD_TIED_POINTS = text(
    "INSERT INTO points SELECT 0, :day, id, 9, 0, 1, id % 2 * 600 FROM players WHERE id >= :first"
)


async def test_leaderboard_costs_the_same_with_ten_times_the_players(sqlite_url, monkeypatch):
    monkeypatch.setattr(points_view, "MAX_RANK", 20)

    def count_steps(tx, first, last):
        tx.execute(_ADD_PLAYERS, {"first": first, "last": last})
        tx.execute(_ADD_TIED_POINTS, {"first": first, "day": DAY})
        steps, connection = [], tx.connection.driver_connection
        connection.set_progress_handler(lambda: steps.append(None), 100)
        for viewer_id, rank in ((last - 1, 1), (last, 21)):
            assert points_view.points_board(tx, GLOBAL_SCOPE, Period.TODAY, DAY, viewer_id).mine.rank == rank
        connection.set_progress_handler(None, 0)
        return len(steps)

    async with aclosing(open_store(sqlite_url)) as store:
        small_count = await store.transact(lambda tx: count_steps(tx, 1, 200))
        large_count = await store.transact(lambda tx: count_steps(tx, 201, 2_000))

    assert 0 < large_count <= small_count * 1.2
