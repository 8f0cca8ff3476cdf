"""The levels meet the targets in docs/design/balance.md, played by seeded simulated players."""

from __future__ import annotations

from itertools import pairwise

import pytest

from bench.balance import CAREFUL, CARELESS, Crowd, Puzzle, cracked
from codemojex.game.difficulty import MEASURED, OF
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode


def won(player, level, games: int) -> float:
    """Return the share of games at this level that a player wins."""
    return sum(cracked(player, Crowd(Puzzle(level.places, level.size)), games, level.guesses)) / games


def test_a_first_game_is_won_by_who_keeps_two_answers_in_mind():
    assert won(CARELESS, Level.FIRST, 300) >= 0.85


def test_the_puzzle_of_the_day_is_cracked_by_most_careful_players():
    assert 0.8 <= won(CAREFUL, Level.EASY, 300) <= 0.92


@pytest.mark.parametrize(("mode", "clearly"), [(Mode.PEGS, 0.08), (Mode.CLASSIC, 0.02)])
def test_each_level_is_harder_than_the_one_before_in_pegs_clearly(mode, clearly):
    careful = [sum(MEASURED[each.places, each.size, mode][0][: each.guesses]) / OF for each in Level]
    assert all(harder < easier - clearly for easier, harder in pairwise(careful)), careful


def test_what_ratings_go_by_is_what_the_simulation_gives():
    careful, _ = MEASURED[4, 6, Mode.PEGS]

    again = cracked(CAREFUL, Crowd(Puzzle(4, 6)), 400)

    assert sum(again[:5]) / 400 == pytest.approx(sum(careful[:5]) / OF, abs=0.06)
