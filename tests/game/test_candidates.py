"""The set of possible codes, compared with a brute-force search."""

from __future__ import annotations

import random
from itertools import permutations

import pytest
from hypothesis import given, settings

from codemojex.game.candidates import Pegs, Total, all_codes
from tests.game.random_games import answer, random_games


@pytest.mark.slow
@settings(max_examples=150, deadline=None)
@given(random_games())
def test_candidates_match_a_brute_force_search(case):
    symbols, places, secret, guesses, kind = case
    left = all_codes(symbols, places)
    codes = list(permutations(range(symbols), places))

    for guess in guesses:
        feedback = answer(secret, guess, kind)
        left = left.after(guess, feedback)
        codes = [code for code in codes if answer(code, guess, kind) == feedback]

    assert len(left) == len(codes)
    assert left.sample(len(codes), random.Random(1)) == codes
    for symbol in range(symbols):
        for place in range(places):
            here = {code[place] == symbol for code in codes}
            assert left.is_at(symbol, place) == (here.pop() if len(here) == 1 else None)
    for some in ((0,), (0, 1), tuple(range(symbols - 1)), tuple(range(symbols))):
        numbers = {len(set(some) & set(code)) for code in codes}
        assert left.count_in_secret(some) == (numbers.pop() if len(numbers) == 1 else None)


@pytest.mark.parametrize("feedback", [Pegs(3, 0), Pegs(0, 5), Total(130), Total(700), Total(-20)])
def test_filtering_by_impossible_feedback_leaves_no_candidates(feedback):
    assert len(all_codes(6, 4).after((0, 1, 2, 3), feedback)) == (0 if feedback != Pegs(3, 0) else 8)


@pytest.mark.parametrize(("symbols", "count"), [(8, 20_160), (12, 665_280), (18, 13_366_080)])
def test_all_codes_are_counted_and_sampled_for_every_keyboard_size(symbols, count):
    codes = all_codes(symbols, 6)

    drawn = codes.sample(500, random.Random(1))

    assert len(codes) == count
    assert len(drawn) == 500
    assert all(len(set(code)) == 6 and set(code) <= set(range(symbols)) for code in drawn)
    assert {code[5] for code in drawn} == set(range(symbols))
