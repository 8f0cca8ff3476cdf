"""Hints: each reveals a symbol of the secret and costs 60 points. A player gets two."""

from __future__ import annotations

import asyncio
import random

import pytest

from codemojex.game.modes import Mode
from codemojex.game.refusals import AlreadySolved, DayOver, GameOver, NoHintsLeft, OutOfGuesses
from codemojex.play.admission.guesses import Limits
from codemojex.play.aids import hints
from codemojex.play.rooms.games import EndReason
from codemojex.play.views import boards
from codemojex.store import schema
from tests.play.makers import (
    ADA,
    BO,
    CY,
    FAR,
    MISS,
    NEAR,
    SECRET,
    Person,
    friends_room,
    group,
    open_table,
    puzzle,
    rows,
)


async def _ask(table, person=ADA, seconds=1, seed=1):
    player = table.people[person.id]
    return await table.store.transact(
        lambda tx: hints.ask(tx, table.game, player, table.at(seconds), random.Random(seed))
    )


async def _board(table, viewer=None):
    return await table.store.read(lambda tx: boards.board(tx, table.game.id, viewer))


@pytest.mark.parametrize("mode", Mode)
async def test_two_hints_reveal_two_different_symbols_of_the_secret(store, mode):
    table = await friends_room(store, [ADA], mode=mode)
    first, second = await _ask(table), await _ask(table)
    assert {first.symbol, second.symbol} < set(SECRET)
    assert first.symbol != second.symbol
    assert [(hint.number, hint.remaining_count) for hint in (first, second)] == [(1, 1), (2, 0)]


async def test_third_hint_is_refused(table):
    await _ask(table)
    await _ask(table)
    with pytest.raises(NoHintsLeft) as refusal:
        await _ask(table)
    assert refusal.value.limit == 2
    assert len(await rows(table.store, schema.hints)) == 2


async def test_first_hint_can_be_any_symbol_of_the_secret_and_nothing_else(store):
    table = await group(store, [Person(8_000_000_000 + n, "Di") for n in range(40)])
    given = {(await _ask(table, Person(id, "Di"), seed=id)).symbol for id in table.people}
    assert given == set(SECRET)


async def test_hint_reveals_no_position(store):
    """The same seed gives the same symbol, however the secret is ordered."""
    symbols = set()
    for n, secret in enumerate((SECRET, SECRET[::-1], SECRET[3:] + SECRET[:3])):
        person = Person(8_100_000_000 + n, "Di")
        symbols.add((await _ask(await open_table(store, [person], secret=secret), person)).symbol)
    assert len(symbols) == 1


async def test_hint_limit_is_per_player(store):
    table = await group(store)
    for person in (ADA, BO):
        assert [(await _ask(table, person)).number for _ in range(2)] == [1, 2]


async def test_concurrent_requests_get_two_distinct_hints(table):
    outcomes = await asyncio.gather(*(_ask(table) for _ in range(5)), return_exceptions=True)
    given = [outcome for outcome in outcomes if isinstance(outcome, hints.Hint)]
    assert sorted(hint.number for hint in given) == [1, 2]
    assert len({hint.symbol for hint in given}) == 2
    assert sum(isinstance(outcome, NoHintsLeft) for outcome in outcomes) == 3


async def test_expired_or_closed_game_refuses_hints(store):
    table = await open_table(store, minutes=1)
    with pytest.raises(GameOver):
        await _ask(table, seconds=60)
    await table.give_up()
    with pytest.raises(GameOver):
        await _ask(table)
    assert await rows(store, schema.hints) == []


async def test_hint_is_refused_when_the_player_has_no_guesses_left(store):
    table = await group(store, limits=Limits(group=1, per_second=0))
    await table.guess(NEAR, ADA)
    with pytest.raises(OutOfGuesses):
        await _ask(table, ADA)
    assert (await _ask(table, BO)).number == 1


async def test_hint_is_refused_once_a_crack_is_admitted(store):
    """Any further guess would be late, so a hint is useless even before the crack is scored."""
    table = await group(store)
    await table.guess(NEAR, BO)
    await table.guess(SECRET, ADA)
    for person in (ADA, BO):
        with pytest.raises(GameOver):
            await _ask(table, person)
    await table.settle()
    assert await rows(store, schema.hints) == []


async def test_daily_refuses_hints_after_a_correct_guess_or_the_end_of_the_day(store):
    table = await puzzle(store)
    await table.guess(SECRET, ADA)
    with pytest.raises(AlreadySolved):
        await _ask(table, ADA)
    assert (await _ask(table, BO)).number == 1
    await table.settle(EndReason.DAY_OVER)
    with pytest.raises(DayOver):
        await _ask(table, BO)


async def test_each_hint_costs_sixty_points_in_the_ranking(store):
    # 560 with one hint ranks above 480 without hints.
    table = await group(store)
    await _ask(table, ADA)
    third = "🍎🍌🍇🍓🍍🥝"  # 480
    await table.score(*await table.admit((NEAR, ADA), (third, BO), (FAR, CY)))
    assert [(row.name, row.rank, row.best, row.hints) for row in (await _board(table)).rows] == [
        ("Ada Lovelace", 1, 560, 1), ("Bo", 2, 480, 0), ("Cy", 3, 240, 0),
    ]  # fmt: skip

    # With two hints, it ranks below.
    await _ask(table, ADA)

    board = await _board(table, ADA.id)
    assert [(row.name, row.rank, row.best, row.hints) for row in board.rows] == [
        ("Bo", 1, 480, 0), ("Ada Lovelace", 2, 560, 2), ("Cy", 3, 240, 0),
    ]  # fmt: skip
    assert board.mine == boards.Standing(best=560, rank=2, of=3, guesses=1, hints=2)


@pytest.mark.parametrize("first", [ADA, BO])
async def test_earlier_guess_breaks_a_tie_after_hint_costs(store, first):
    # 560 with a hint ties with 500 without one.
    table = await group(store)
    await _ask(table, ADA)
    entries = [(NEAR, ADA), ("🍎🍌🍇🍓🍒🥝", BO)]

    await table.score(*await table.admit(*sorted(entries, key=lambda entry: entry[1] != first)))

    board = await _board(table)
    assert sorted(row.best for row in board.rows) == [500, 560]
    assert board.rows[0].player_id == first.id


async def test_player_with_no_points_after_hint_costs_has_no_rank(store):
    table = await group(store)
    await _ask(table, ADA)
    await _ask(table, ADA)
    low_guess = "🍓🥝🍋🍉🍈🍐"  # 40

    await table.score(*await table.admit((low_guess, ADA), (MISS, CY), (low_guess, BO)))

    board = await _board(table, ADA.id)
    assert [(row.player_id, row.rank, row.best) for row in board.rows] == [
        (BO.id, 1, 40), (ADA.id, None, 40), (CY.id, None, 0),
    ]  # fmt: skip
    assert (board.mine.rank, board.mine.of) == (None, 1)


async def test_standing_shows_hints_taken_before_the_first_guess(table):
    await _ask(table)
    assert (await _board(table, ADA.id)).mine == boards.Standing(None, None, 0, 0, hints=1)
    assert (await _board(table, BO.id)).mine == boards.Standing(None, None, 0, 0, hints=0)


async def test_crack_wins_regardless_of_hints(store):
    # Bo's 560 ranks above Ada's 600 less two hints.
    table = await group(store)
    await _ask(table, ADA)
    await _ask(table, ADA)
    await table.score(*await table.admit((NEAR, BO), (SECRET, ADA)))

    settled = await table.settle()

    assert settled.winner_id == ADA.id
    finishes = {row.player_id: row for row in await rows(store, schema.finishes)}
    assert [(finishes[p.id].points, finishes[p.id].rank, finishes[p.id].won) for p in (ADA, BO)] == [
        (480, 2, True), (560, 1, False),
    ]  # fmt: skip
