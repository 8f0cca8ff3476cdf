"""The order of players reveals no more than their visible scores, and nothing that the mode hides."""

from __future__ import annotations

import json
import random

import pytest

from codemojex.audit import audit
from codemojex.game.modes import Mode
from codemojex.play.people.players import Person
from codemojex.play.rooms.games import EndReason
from codemojex.play.views import boards
from codemojex.store import schema
from tests.play.makers import ADA, BO, group, puzzle
from tests.support.statements import rows

pytestmark = pytest.mark.slow

CROWD = [Person(5_000_000_200 + n, f"P{n}") for n in range(12)]


async def _board(table):
    return await table.store.read(lambda tx: boards.board(tx, table.game.id))


async def _guess_at_random(table, seed):
    """Score five random guesses for each player, and return their rows in admission order."""
    rng = random.Random(seed)
    chars = table.game.keyboard.chars
    entries = [("".join(rng.sample(chars, 6)), person) for _ in range(5) for person in CROWD]
    await table.score(*await table.admit(*entries))
    return await table.guesses()


@pytest.mark.parametrize("seat", [group, puzzle])
@pytest.mark.parametrize("seed", [1, 2])
async def test_pegs_rank_by_exact_then_misplaced_then_admission_order(store, seat, seed):
    table = await seat(store, CROWD, mode=Mode.PEGS)
    guesses = await _guess_at_random(table, seed)

    expected = {}
    for guess in sorted(guesses, key=lambda row: (-row.exact, -row.misplaced, row.ordinal)):
        expected.setdefault(guess.player_id, (guess.exact, guess.misplaced))
    open_ = await _board(table)
    await table.settle(EndReason.CLOCK)
    closed = await _board(table)

    for board in (open_, closed):
        assert [(row.player_id, (row.exact, row.misplaced)) for row in board.rows] == list(expected.items())
        assert [row.rank for row in board.rows] == list(range(1, len(CROWD) + 1))
    assert (await store.read(lambda tx: audit(tx, table.at(7)))).violations == []


async def test_best_daily_guess_is_chosen_by_pegs_and_not_by_classic_points(store):
    # One exact and four misplaced beats one exact and three misplaced, although the latter has more classic points.
    table = await puzzle(store, (ADA, BO), secret="🍍🍒🍇🍌🍎🍉")
    more, near = "🍎🍌🍇🍓🍒🍍", "🍋🍉🍎🍌🍇🍓"

    await table.score(*await table.admit((near, BO), (more, ADA), (near, ADA)))
    await table.settle(EndReason.DAY_OVER)

    ended = {row.chat_id: json.loads(row.data) for row in await rows(store, schema.notices, kind="ended")}
    ranks = {row.player_id: row.rank for row in await rows(store, schema.finishes)}
    assert [(ended[who.id]["exact"], ended[who.id]["misplaced"], ranks[who.id]) for who in (ADA, BO)] == [
        (1, 4, 1),
        (1, 3, 2),
    ]


async def test_ranking_order_in_an_open_blind_game_does_not_depend_on_the_guesses(store):
    table = await group(store, CROWD, mode=Mode.BLIND)

    await _guess_at_random(table, 1)

    assert [row.player_id for row in (await _board(table)).rows] == [person.id for person in CROWD]
