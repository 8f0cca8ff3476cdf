"""A player's statistics and history over finished games."""

from __future__ import annotations

import itertools

import pytest

from codemojex.game.keyboards import Level
from codemojex.game.rating import INITIAL_RATING
from codemojex.play.people.players import upsert_player
from codemojex.play.rooms.games import EndReason
from codemojex.play.views import stats
from codemojex.play.views.stats import HISTORY_PAGE_SIZE, StatsView
from codemojex.store import schema
from tests.play.makers import ADA, BO, FAR, MISS, NEAR, SECRET, T0, finish_days, group, open_table

pytestmark = pytest.mark.slow

_message_ids = itertools.count(1)


async def _stats(store, person=ADA, today="2026-12-01"):
    return await store.read(lambda tx: stats.stats(tx, person.id, today))


async def _play(table, *guesses, cause=None, seconds=6):
    table.messages = _message_ids
    await table.score(*await table.admit(*guesses))
    await table.settle(cause, seconds)
    return table


async def test_player_without_finished_games_has_empty_stats(store):
    assert await _stats(store) == StatsView()
    table = await group(store)
    await table.score(*await table.admit((NEAR, ADA)))
    assert await _stats(store) == StatsView()


async def test_stats_sum_finished_games(store):
    # Solo: two games cracked and one given up. In groups: one won and one lost.
    await _play(await open_table(store), (FAR, ADA), (SECRET, ADA))
    await _play(await open_table(store), (FAR, ADA), (NEAR, ADA), (MISS, ADA), (SECRET, ADA))
    await _play(await open_table(store), (FAR, ADA), cause=EndReason.GAVE_UP)
    await _play(await group(store), (SECRET, ADA), (FAR, BO))
    await _play(await group(store), (FAR, ADA), (SECRET, BO))

    ada, bo = await _stats(store), await _stats(store, BO)

    [level] = ada.levels
    assert (dict(level.cracked), level.missed) == ({2: 1, 4: 1}, 1)
    assert (ada.games, ada.cracked, ada.fastest, ada.games_until_ranked) == (3, 2, (2, level.level), 7)
    assert ada.trend == ada.rating - INITIAL_RATING
    assert (ada.group_games, ada.group_wins) == (2, 1)
    assert (bo.games, bo.rating, bo.fastest, bo.group_games, bo.group_wins) == (0, None, None, 1, 1)


async def test_fastest_crack_prefers_the_hardest_level_in_a_tie():
    levels = tuple(stats.LevelStats(level, {3: 1}, 0) for level in (Level.FIRST, Level.HARD))
    assert StatsView(levels=levels).fastest == (3, Level.HARD)


async def test_history_is_paginated_newest_first(store):
    tables = [
        await _play(await open_table(store), (SECRET, ADA), seconds=n)
        for n in range(6, 6 + HISTORY_PAGE_SIZE + 1)
    ]

    first, more = await store.read(lambda tx: stats.history(tx, ADA.id, 1))
    rest, end = await store.read(lambda tx: stats.history(tx, ADA.id, 2))

    assert [each.game_id for each in (*first, *rest)] == [table.game.id for table in reversed(tables)]
    assert (more, end, len(rest)) == (True, False, 1)


async def test_replay_is_available_only_to_players_who_finished_the_game(store):
    table = await _play(await group(store), (FAR, BO), (SECRET, BO))
    running = await open_table(store, [BO])
    await running.score(*await running.admit((FAR, BO)))

    mark_delivered = schema.guesses.update().values(told_at=T0)
    await store.transact(lambda tx: tx.execute(mark_delivered))

    game, guesses = await store.read(lambda tx: stats.replay(tx, BO.id, table.game.id))

    assert ("".join(game.secret), [guess.symbols for guess in guesses]) == (SECRET, [FAR, SECRET])
    for person, other in ((ADA, table), (BO, running), (BO, None)):
        id = 99 if other is None else other.game.id
        assert await store.read(lambda tx, id=id, person=person: stats.replay(tx, person.id, id)) is None


async def test_stats_show_the_streak_until_it_is_broken(store):
    def finish(tx):
        upsert_player(tx, ADA, T0)
        finish_days(tx, ADA.id, "2026-12-01")

    await store.transact(finish)
    for today, days in (("2026-12-01", 1), ("2026-12-02", 1), ("2026-12-04", 0)):
        shown = (await _stats(store, today=today)).streak
        assert (shown.days, shown.best) == (days, 1)
