"""Scoring: the recorded test vectors, and properties of any pair of codes."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from codemojex.game.keyboards import CODE_LENGTHS, Level, keyboard
from codemojex.game.scoring import distances, max_points, net_points, percent, points, score

VECTORS = json.loads((Path(__file__).parent / "scores.json").read_text(encoding="utf-8"))


def _codes(level):
    board = keyboard("fruit", level)
    return st.permutations(list(board.chars)).map(lambda chars: tuple(chars[: board.places]))


CODES = _codes(Level.HARD)
PAIRS = st.sampled_from(Level).flatmap(lambda level: st.tuples(_codes(level), _codes(level)))


@pytest.mark.parametrize("row", VECTORS["rows"], ids=lambda row: f"{row['total']}")
def test_score_matches_the_recorded_vectors(row):
    off = distances(VECTORS["secret"], row["guess"])
    result = score(VECTORS["secret"], row["guess"])

    assert list(off) == row["distances"]
    assert [points(distance) for distance in off] == row["points"]
    assert (result.total, result.percent) == (row["total"], row["percent"])
    assert result.exact == row["distances"].count(0)
    assert result.misplaced == 6 - row["distances"].count(0) - row["distances"].count(None)


@pytest.mark.slow
@given(CODES, CODES)
def test_a_total_is_a_multiple_of_20_up_to_600_and_never_540_or_580(secret, guess):
    result = score(secret, guess)
    assert result.total in set(range(0, 601, 20)) - {540, 580}
    assert 0 <= result.exact + result.misplaced <= 6
    assert result.exact != 5 or result.misplaced == 0


@pytest.mark.slow
@given(PAIRS)
def test_only_the_secret_earns_the_maximum_score_at_every_level(pair):
    secret, guess = pair
    earned = score(secret, guess)
    assert (earned.total == max_points(len(secret))) == (earned.percent == 100) == (secret == guess)
    assert (earned.exact == len(secret)) == (secret == guess)


@pytest.mark.slow
@given(PAIRS)
def test_score_is_symmetric_in_secret_and_guess(pair):
    secret, guess = pair
    assert score(secret, guess) == score(guess, secret)


def test_percent_never_has_to_round_a_tie():
    assert all(
        200 * total % (2 * max_points(n)) != max_points(n)
        for n in CODE_LENGTHS
        for total in range(0, max_points(n), 20)
    )
    assert [percent(total, 6) for total in (0, 20, 240, 400, 500, 560, 600)] == [0, 3, 40, 67, 83, 93, 100]
    assert [percent(total, 4) for total in (0, 20, 200, 400)] == [0, 5, 50, 100]


@pytest.mark.parametrize(
    ("best", "hints", "worth"),
    [(480, 0, 480), (480, 1, 420), (600, 2, 480), (100, 2, 0), (60, 1, 0), (0, 2, 0), (None, 1, 0)],
)
def test_each_hint_costs_sixty_points_down_to_zero(best, hints, worth):
    assert net_points(best, hints) == worth
