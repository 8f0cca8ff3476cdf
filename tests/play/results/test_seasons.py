"""Seasons: each finished game counts once, for the rating or in its group, for its month and for all time."""

from __future__ import annotations

import asyncio
import itertools
from datetime import timedelta

import pytest
from sqlalchemy import insert, update

from codemojex.audit import audit
from codemojex.game.rating import INITIAL_RATING, PROVISIONAL_GAMES
from codemojex.play.admission.guesses import Limits
from codemojex.play.people.players import upsert_player
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store import schema
from tests.play.makers import (
    ADA,
    BO,
    CY,
    FAR,
    GROUP,
    MISS,
    NEAR,
    SECRET,
    T0,
    WRONG,
    friends_room,
    group,
    mint,
    open_table,
    puzzle,
)
from tests.support.statements import rows

pytestmark = pytest.mark.slow

OTHER = -1_009_000_000_009
MONTH = "2026-12"
_message_ids = itertools.count(1)  # shared, because several games use one chat


async def play(table, *guesses, cause=EndReason.CLOCK, seconds=6):
    """Play these guesses and settle the game."""
    table.messages = _message_ids
    await table.score(*await table.admit(*guesses))
    await table.settle(cause, seconds)
    return table


async def season(store, person, scope=GLOBAL_SCOPE, period=ALL_TIME):
    """Return a person's (games, wins, rating) on a leaderboard, or None if they are not on it."""
    found = await rows(store, schema.seasons, scope=scope, period=period, player_id=person.id)
    return (found[0].games, found[0].wins, found[0].rating) if found else None


async def rating_changes(store, table):
    """Return each player's rating change in a game."""
    return {row.player_id: row.moved for row in await rows(store, schema.finishes, game_id=table.game.id)}


async def test_settlement_stores_a_result_for_every_player_who_guessed(store):
    table = await play(await group(store), (NEAR, ADA), (MISS, BO), (FAR, ADA))

    found = {row.player_id: row for row in await rows(store, schema.finishes)}
    assert set(found) == {ADA.id, BO.id}
    ada, bo = found[ADA.id], found[BO.id]
    assert (ada.points, ada.rank, ada.guesses, ada.hints, ada.won, ada.cracked) == (
        560,
        1,
        2,
        0,
        False,
        False,
    )
    assert (bo.points, bo.rank, bo.guesses, bo.won) == (0, None, 1, False)
    assert ada.closed_at == (await table.row()).closed_at


async def test_solo_win_raises_the_rating_and_giving_up_lowers_it(store):
    won = await play(await open_table(store), (FAR, ADA), (SECRET, ADA), cause=None)
    lost = await play(await open_table(store), (FAR, ADA), cause=EndReason.GAVE_UP)

    up, down = (await rating_changes(store, won))[ADA.id], (await rating_changes(store, lost))[ADA.id]
    assert up > 0 > down
    for period in (MONTH, ALL_TIME):
        assert await season(store, ADA, period=period) == (2, 1, INITIAL_RATING + up + down)


async def test_a_hint_counts_as_a_guess(store):
    plain = await play(await open_table(store), (FAR, ADA), (SECRET, ADA), cause=None)
    helped = await open_table(store, [BO])
    hint = {"game_id": helped.game.id, "player_id": BO.id, "number": 1, "symbol": "🍎", "asked_at": T0}
    await store.transact(lambda tx: tx.execute(insert(schema.hints).values(hint)))

    await play(helped, (SECRET, BO), cause=None)

    assert (await rating_changes(store, helped))[BO.id] == (await rating_changes(store, plain))[ADA.id]


async def test_using_the_coach_forfeits_rating_gain_for_that_game_only(store):
    table = await open_table(store)
    asked = {"game_id": table.game.id, "player_id": ADA.id, "job_id": mint("JOB"), "helped": True}
    asked |= {"thread_id": 0, "asked_at": T0, "answered_at": T0}
    await store.transact(lambda tx: tx.execute(insert(schema.coachings).values(asked)))

    await play(table, (SECRET, ADA), cause=None)

    assert await rating_changes(store, table) == {ADA.id: 0}
    assert await season(store, ADA) == (1, 1, INITIAL_RATING)
    await play(await open_table(store), (SECRET, ADA), cause=None)
    assert (await season(store, ADA))[2] > INITIAL_RATING


async def test_group_game_counts_wins_and_changes_no_rating(store):
    # One game is cracked, one runs out of time, and one is given up.
    first = await play(await group(store), (NEAR, ADA), (SECRET, BO), cause=None)
    for cause in (EndReason.CLOCK, EndReason.GAVE_UP):
        await play(await group(store), (NEAR, ADA), (FAR, BO), cause=cause)
    await play(await open_table(store, (ADA,), chat=ChatRef(OTHER, "supergroup", "Nuts")), (FAR, ADA))

    assert await rating_changes(store, first) == {ADA.id: None, BO.id: None}
    for period in (MONTH, ALL_TIME):
        assert await season(store, BO, GROUP, period) == (3, 1, None)
        assert await season(store, ADA, GROUP, period) == (3, 0, None)
        assert await season(store, ADA, OTHER, period) == (1, 0, None)
    assert await season(store, ADA) is None


async def test_player_loses_no_rating_when_a_friend_wins_before_they_finish(store):
    # Bo wins, Cy has guessed once, and Ada has used all her guesses.
    table = await friends_room(store, limits=Limits(alone=10, per_second=0))
    await play(table, *((wrong, ADA) for wrong in WRONG[:10]), (FAR, CY), (SECRET, BO), cause=None)

    found = await rating_changes(store, table)
    assert found[BO.id] > 0 > found[ADA.id]
    assert found[CY.id] is None


async def test_player_with_only_late_guesses_gets_no_result(store):
    await play(await group(store), (SECRET, ADA), (SECRET, BO), cause=None)
    assert [row.player_id for row in await rows(store, schema.finishes)] == [ADA.id]


async def test_a_game_that_is_settled_twice_counts_once(store):
    table = await play(await open_table(store), (NEAR, ADA))
    assert await table.settle(EndReason.CLOCK) is None
    assert (await season(store, ADA))[0] == 1


async def test_game_counts_for_the_month_in_which_it_ended_however_late_it_is_settled(store):
    # A game that runs out of time, a cracked game, and a daily.
    by_clock = await open_table(store, [BO], minutes=15)
    cracked = await open_table(store, [CY])
    day = await puzzle(store, [ADA], secret=MISS)
    await by_clock.guess(NEAR, BO)
    await cracked.guess(SECRET, CY)
    await day.guess(MISS, ADA, message_id=99)

    # They are settled only in the next year.
    late = 40 * 86_400
    for table in (by_clock, cracked, day):
        await table.score(*[row.id for row in await table.guesses()], seconds=late)
        assert await table.settle(seconds=late) is not None

    assert {row.period for row in await rows(store, schema.seasons)} == {MONTH, ALL_TIME}


async def test_tenth_game_ranks_the_player_and_asks_once_about_showing_their_name(store):
    async def play_after(games):
        await store_rated_player(store, ADA, games)
        await play(await open_table(store), (SECRET, ADA), cause=None)
        [row] = await rows(store, schema.seasons, period=ALL_TIME, player_id=ADA.id)
        asked = [row for row in await rows(store, schema.notices) if row.kind == "ranked"]
        return row.ranked, len(asked)

    assert await play_after(PROVISIONAL_GAMES - 2) == (False, 0)
    assert await play_after(PROVISIONAL_GAMES - 1) == (True, 1)
    assert await play_after(PROVISIONAL_GAMES) == (True, 1)


async def test_player_who_agreed_to_be_named_is_not_asked(store):
    await store_rated_player(store, ADA, PROVISIONAL_GAMES - 1)
    await store.transact(lambda tx: tx.execute(update(schema.players).values(named=True)))
    await play(await open_table(store), (SECRET, ADA), cause=None)
    assert "ranked" not in {row.kind for row in await rows(store, schema.notices)}


async def test_audit_detects_a_rating_that_is_not_the_sum_of_its_changes(store):
    await play(await open_table(store), (FAR, ADA), (SECRET, ADA), cause=None)
    await play(await open_table(store), (FAR, ADA), cause=EndReason.GAVE_UP)
    assert await _violations(store) == []

    await store.transact(lambda tx: tx.execute(update(schema.seasons).values(rating=1_999)))

    assert await _violations(store) == ["season_not_the_sum"]


async def _violations(store):
    report = await store.read(lambda tx: audit(tx, T0 + timedelta(minutes=1)))
    return [each.name for each in report.violations if each.name.startswith(("season", "finish"))]


async def store_rated_player(store, person, games):
    """Store a player with this many rated games."""

    def write(tx):
        upsert_player(tx, person, T0)
        tx.execute(schema.seasons.delete())
        values = {"scope": GLOBAL_SCOPE, "period": ALL_TIME, "player_id": person.id, "rating": INITIAL_RATING}
        tx.execute(insert(schema.seasons).values(values | {"games": games, "wins": 0}))

    await store.transact(write)


async def test_concurrent_settlements_with_the_same_players_are_all_counted(store):
    # Ada's solo game, a friends' room, and six groups with the same three players.
    tables = [await open_table(store, [ADA]), await friends_room(store)]
    for n in range(6):
        tables.append(await open_table(store, (ADA, BO, CY), chat=ChatRef(OTHER - n, "supergroup", "Fruit")))
    for table in tables:
        table.messages = _message_ids
        await table.score(*await table.admit((FAR, ADA), (SECRET, ADA)))

    await asyncio.gather(*(table.settle() for table in tables))

    games, wins, rating = await season(store, ADA)
    both = [(await rating_changes(store, table))[ADA.id] for table in tables[:2]]
    assert (games, wins, rating) == (2, 2, INITIAL_RATING + sum(both))
    assert {(await season(store, ADA, OTHER - n))[:2] for n in range(6)} == {(1, 1)}
