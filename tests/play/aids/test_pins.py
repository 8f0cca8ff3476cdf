"""Pins belong to one player and last until the game ends."""

from __future__ import annotations

import asyncio

import pytest

from codemojex.game.pins import merge, no_pins
from codemojex.game.refusals import BadPosition, GameOver, NotOnKeyboard, PinTaken
from codemojex.play.aids import drafts
from codemojex.play.rooms import games
from tests.play.makers import ADA, BO, SECRET, friends_room, group, open_table

A, B, C, D, E, F = SECRET


async def _pin(table, position, symbol, person=ADA, seconds=1):
    player = table.people[person.id]
    return await table.store.transact(
        lambda tx: drafts.pin(tx, table.game, player, position, symbol, table.at(seconds))
    )


async def _unpin(table, position=None, person=ADA):
    return await table.store.transact(
        lambda tx: drafts.unpin(tx, table.game, table.people[person.id], position)
    )


async def _pinned(table, person=ADA):
    return await table.store.read(lambda tx: drafts.load_pins(tx, table.game, person.id))


async def test_a_pin_is_kept_and_can_be_replaced(table):
    assert await _pin(table, 3, C) == (None, None, C, None, None, None)
    assert await _pin(table, 1, A) == (A, None, C, None, None, None)
    assert await _pin(table, 1, B) == (B, None, C, None, None, None)
    assert await _pinned(table) == (B, None, C, None, None, None)


async def test_repeating_a_pin_changes_nothing(table):
    await _pin(table, 3, C)
    assert await _pin(table, 3, C) == await _pinned(table) == (None, None, C, None, None, None)


async def test_refused_pin_leaves_existing_pins_unchanged(table):
    await _pin(table, 3, C)
    for position, symbol, refusal in ((7, A, BadPosition), (1, "🚀", NotOnKeyboard), (1, C, PinTaken)):
        with pytest.raises(refusal):
            await _pin(table, position, symbol)
    assert await _pinned(table) == (None, None, C, None, None, None)


async def test_unpinned_symbol_can_be_pinned_elsewhere(table):
    await _pin(table, 3, C)
    assert await _unpin(table, 3) == no_pins(6)
    assert await _pin(table, 1, C) == (C, None, None, None, None, None)


async def test_unpin_without_a_position_removes_all_pins_and_is_idempotent(table):
    await _pin(table, 3, C)
    await _pin(table, 1, A)
    assert await _unpin(table) == await _unpin(table) == await _unpin(table, 2) == no_pins(6)
    with pytest.raises(BadPosition):
        await _unpin(table, 0)


async def test_pins_are_per_player(store):
    table = await group(store)
    await _pin(table, 3, C, ADA)
    assert await _pin(table, 1, C, BO) == (C, None, None, None, None, None)
    await _unpin(table, person=BO)
    assert await _pinned(table, ADA) == (None, None, C, None, None, None)


async def test_pins_end_with_the_game(store):
    table = await open_table(store, minutes=1)
    await _pin(table, 3, C)

    with pytest.raises(GameOver):
        await _pin(table, 1, A, seconds=60)
    await table.settle(seconds=60)
    table.game = await store.read(lambda tx: games.game(tx, table.game.id))

    with pytest.raises(GameOver):
        await _pin(table, 1, A, seconds=1)
    again = await open_table(store)
    assert await _pinned(again) == no_pins(6)


async def test_concurrent_pins_never_pin_a_symbol_twice(store):
    table = await friends_room(store)
    outcomes = await asyncio.gather(
        *(_pin(table, position, symbol) for position, symbol in enumerate(SECRET, 1)),
        *(_pin(table, 7 - position, symbol) for position, symbol in enumerate(SECRET, 1)),
        return_exceptions=True,
    )
    assert all(isinstance(outcome, tuple | PinTaken) for outcome in outcomes)
    kept = [symbol for symbol in await _pinned(table) if symbol]
    assert len(kept) == len(set(kept))


async def test_guess_merged_with_pins_is_stored_as_a_full_code(table):
    slots = await _pin(table, 3, C)
    await table.guess("".join(merge([A, B, D, E, F], slots, table.game.keyboard)))
    assert [row.symbols for row in await table.guesses()] == [SECRET]
