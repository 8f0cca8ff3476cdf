"""Rating leaderboards: monthly and all-time, global and per group."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest
from sqlalchemy import insert

from codemojex.play.people import access
from codemojex.play.people.players import Person, upsert_player
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE
from codemojex.play.views import leaderboards
from codemojex.play.views.leaderboards import Leader, Period, period_key
from codemojex.store import schema
from tests.play.makers import GROUP, T0

pytestmark = pytest.mark.slow

MONTH = "2026-12"


@pytest.mark.parametrize(
    ("period", "day", "key"),
    [
        (Period.MONTH, "2026-11-30", "2026-11"),
        (Period.LAST, "2026-11-30", "2026-10"),
        (Period.LAST, "2027-01-31", "2026-12"),
        (Period.ALL, "2026-11-30", "all"),
    ],
)
def test_period_key_names_the_calendar_month_or_all_time(period, day, key):
    assert period_key(period, day) == key


async def store_ratings(store, rated, *, scope=GLOBAL_SCOPE, period=ALL_TIME, ranked=True, wins=0):
    """Store these ratings, given by player id, on a leaderboard."""

    def put(tx):
        for id, rating in rated.items():
            upsert_player(tx, Person(id, f"P{id}"), T0)
            values = {"scope": scope, "period": period, "player_id": id, "rating": rating, "ranked": ranked}
            tx.execute(insert(schema.seasons).values(values | {"games": 12, "wins": wins}))

    await store.transact(put)


def numbered(*ratings):
    """Assign the ratings to the player ids 1, 2, 3 and so on."""
    return dict(enumerate(ratings, 1))


async def global_board(store, period=Period.ALL, at=T0, tz="UTC", viewer=None):
    return await store.read(lambda tx: leaderboards.global_leaderboard(tx, period, at, tz, viewer))


async def group_board(store, period=Period.ALL, viewer=None):
    return await store.read(lambda tx: leaderboards.group_leaderboard(tx, GROUP, period, T0, "UTC", viewer))


async def test_leaderboard_shows_the_top_ten_and_the_viewers_row(store):
    await store_ratings(store, numbered(*range(1_400, 1_550, 10)))

    board = await global_board(store, viewer=3)

    assert [(row.rank, row.player_id) for row in board.rows] == [(n, 16 - n) for n in range(1, 11)]
    assert board.mine == Leader(13, 3, "P3", 1_420)
    assert {row.name for row in board.rows} == {None}  # no player has agreed to be named
    assert (await global_board(store, viewer=15)).mine is None
    assert (await global_board(store, viewer=99)).mine is None

    # A banned player does not count as being ahead.
    await store.transact(lambda tx: access.ban(tx, 5, "mark", T0))
    assert (await global_board(store, viewer=3)).mine == Leader(12, 3, "P3", 1_420)


async def test_equal_ratings_share_a_rank_even_below_the_top_ten(store):
    await store_ratings(store, numbered(1_700, 1_600, 1_600, *[1_500] * 10, 1_400))
    assert [row.rank for row in (await global_board(store)).rows] == [1, 2, 2, *[4] * 7]
    assert [(await global_board(store, viewer=id)).mine.rank for id in (13, 14)] == [4, 14]


async def test_ranks_are_capped_at_the_maximum(store, monkeypatch):
    monkeypatch.setattr(leaderboards, "MAX_RANK", 12)
    await store_ratings(store, numbered(*range(1_700, 1_500, -10), *[1_500] * 5))
    ranks = [(await global_board(store, viewer=id)).mine.rank for id in (11, 12, 13, 14, 20, 21, 25)]
    assert ranks == [11, 12, 13, 13, 13, 13, 13]
    # A ban must not turn a rank beyond the maximum into an exact one.
    await store.transact(lambda tx: access.ban(tx, 5, "mark", T0))
    assert [(await global_board(store, viewer=id)).mine.rank for id in (13, 20)] == [12, 13]


async def test_provisional_rating_is_not_on_the_global_leaderboard(store):
    await store_ratings(store, {1: 1_900}, ranked=False)
    assert (await global_board(store, viewer=1)).rows == ()


async def test_current_month_depends_on_the_time_zone(store):
    await store_ratings(store, {1: 1_600}, period=MONTH)
    at = datetime(2026, 11, 30, 23, 30, tzinfo=UTC)
    found = {
        (period, tz): len((await global_board(store, period, at, tz)).rows)
        for period in (Period.MONTH, Period.LAST)
        for tz in ("UTC", "Europe/Berlin")
    }
    assert [key for key, number in found.items() if number] == [(Period.MONTH, "Europe/Berlin")]
    assert len((await global_board(store, Period.LAST, at + timedelta(days=32))).rows) == 1


async def test_group_leaderboard_is_ordered_by_rating_then_wins(store):
    # Player 1 has a rating, 2 has a different one this month, 3 is provisional, and 4 and 5 have none.
    await store_ratings(store, {1: 1_600, 2: 1_500})
    await store_ratings(store, {2: 1_650}, period=MONTH)
    await store_ratings(store, {3: 1_900}, ranked=False)
    for period in (MONTH, ALL_TIME):
        await store_ratings(store, {1: None, 2: None, 3: None, 4: None}, scope=GROUP, period=period)
        await store_ratings(store, {5: None}, scope=GROUP, period=period, wins=2)

    month, ever = await group_board(store, Period.MONTH), await group_board(store)

    assert [(row.rank, row.player_id, row.rating, row.wins) for row in month.rows] == [
        (1, 2, 1_650, 0),
        (2, 1, 1_600, 0),
        (3, 5, None, 2),
        (4, 3, None, 0),
        (4, 4, None, 0),
    ]
    assert [row.player_id for row in ever.rows] == [1, 2, 5, 3, 4]
    assert {row.name for row in ever.rows} == {f"P{id}" for id in range(1, 6)}


async def test_group_leaderboard_shows_the_viewers_row_below_the_top_ten(store):
    await store_ratings(store, dict.fromkeys(range(1, 13)), scope=GROUP)
    assert (await group_board(store, viewer=12)).mine.rank == 1  # all are equal
    assert (await group_board(store, viewer=12)).mine.player_id == 12
    assert (await group_board(store, viewer=5)).mine is None
    assert len((await group_board(store)).rows) == 10
