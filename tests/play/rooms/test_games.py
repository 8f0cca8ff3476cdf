"""Opening games and looking them up."""

from __future__ import annotations

import asyncio
import random
from datetime import timedelta

import pytest

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.game.refusals import BadOption, GameRunning
from codemojex.game.secret import verify
from codemojex.play.admission.guesses import Limits
from codemojex.play.rooms import games
from codemojex.play.rooms.games import EndReason, GameOptions, GameState
from tests.play.makers import ADA, BO, NONCE, SECRET, T0, group, open_table, schema
from tests.support.statements import rows


async def _open(table, options=None, room=None):
    def make(tx):
        return games.open_game(
            tx,
            room or table.room,
            table.ada,
            options or GameOptions(),
            T0,
            random.SystemRandom(),
            NONCE,
            Limits(),
        )

    return await table.store.transact(make)


async def test_solo_game_has_its_levels_guess_limit_and_no_time_limit(store):
    table = await open_table(store, level=Level.FIRST, secret=SECRET[:4], limits=Limits())

    view = table.game
    assert (view.level, view.theme, view.places, view.closes_at) == (Level.FIRST, "fruit", 4, None)
    assert (len(view.keyboard.symbols), view.guess_limit) == (Level.FIRST.size, Level.FIRST.guesses)
    assert (view.state, view.open, view.opened_at, view.opened_by) == (GameState.OPEN, True, T0, ADA.id)


async def test_group_game_allows_thirty_guesses_per_player_and_fifteen_minutes(store):
    table = await group(store, limits=Limits())
    assert (table.game.guess_limit, table.game.closes_at) == (30, T0 + timedelta(minutes=15))


async def test_requested_time_limit_sets_the_closing_time(table):
    await table.give_up()
    view = await _open(table, GameOptions(minutes=5))
    assert view.closes_at == T0 + timedelta(minutes=5)


@pytest.mark.parametrize("minutes", [0, -1, 1_441])
async def test_time_limit_out_of_range_is_refused(table, minutes):
    await table.give_up()
    with pytest.raises(BadOption):
        await _open(table, GameOptions(minutes=minutes))


@pytest.mark.parametrize("secret", [SECRET[:5], "🍎🍎🍇🍓🍒🍍", "🍎🍌🍇🍓🍒🚀"])
async def test_invalid_fixed_secret_is_refused(table, secret):
    await table.give_up()
    with pytest.raises(BadOption):
        await _open(table, GameOptions(fixed_secret=tuple(secret)))


async def test_drawn_secret_matches_its_commitment_and_uses_only_keyboard_symbols(table):
    await table.give_up()

    view = await _open(table, GameOptions(level=Level.EASY, theme="animals"))

    row = (await rows(table.store, schema.games, id=view.id))[0]
    assert verify(row.secret, row.nonce, view.commitment)
    assert set(row.secret) <= set(view.keyboard.chars) == set(row.keyboard)


async def test_second_game_in_a_room_is_refused_and_the_first_continues(table):
    with pytest.raises(GameRunning) as refusal:
        await _open(table)
    assert refusal.value.opened_at == T0
    running = await table.store.read(lambda tx: games.find_open_game(tx, table.room))
    assert running == table.game


async def test_game_running_refusal_carries_the_requested_options(store):
    alone, together = await open_table(store), await group(store)
    other = GameOptions(Level.EASY, Mode.CLASSIC, "animals", 15)

    for table in (alone, together):
        with pytest.raises(GameRunning) as refusal:
            await _open(table, other)
        assert refusal.value.wanted == "easy classic animals 15"
        assert refusal.value.alone == (table is alone)


async def test_blind_game_can_be_opened_solo_and_in_a_group(store):
    assert (await open_table(store, mode=Mode.BLIND)).game.mode is Mode.BLIND
    assert (await group(store, mode=Mode.BLIND)).game.mode is Mode.BLIND


async def test_concurrent_requests_open_one_game(store):
    table = await group(store, [ADA, BO])
    await table.settle(EndReason.CLOCK)

    outcomes = await asyncio.gather(*(_open(table) for _ in range(6)), return_exceptions=True)

    opened = [outcome for outcome in outcomes if isinstance(outcome, games.GameView)]
    assert len(opened) == 1
    assert sum(isinstance(outcome, GameRunning) for outcome in outcomes) == 5
    assert len(await rows(store, schema.games, state="open")) == 1


async def test_different_rooms_can_have_open_games_at_the_same_time(store):
    first, second = await open_table(store), await open_table(store, [BO])
    assert first.game.id != second.game.id


async def test_the_latest_game_is_the_last_closed_one_with_secret_and_nonce(table):
    assert await table.store.read(lambda tx: games.last_closed_game(tx, table.room)) is None
    await table.give_up()

    latest = await table.store.read(lambda tx: games.last_closed_game(tx, table.room))

    assert await table.store.read(lambda tx: games.find_open_game(tx, table.room)) is None
    assert (latest.secret, latest.nonce, latest.closed_reason) == (tuple(SECRET), NONCE, EndReason.GAVE_UP)
    assert verify(latest.secret, latest.nonce, latest.commitment)
