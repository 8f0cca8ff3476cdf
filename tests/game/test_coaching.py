"""The coach's deductions and reviews follow from the player's own results alone."""

from __future__ import annotations

import random
from itertools import permutations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from codemojex.game.candidates import Pegs, Total, all_codes
from codemojex.game.coaching import CountFact, GuessResult, Hint, PositionFact, deduce, review
from tests.game.random_games import answer, random_games


def holds(fact, code) -> bool:
    """Return whether ``fact`` is true of ``code``."""
    if isinstance(fact, PositionFact):
        return (code[fact.place] == fact.symbol) is fact.is_there
    return len(set(fact.symbols) & set(code)) == fact.number


@pytest.mark.slow
@settings(max_examples=150, deadline=None)
@given(random_games(), st.integers(0, 99))
def test_a_deduction_holds_for_every_possible_code(case, seed):
    symbols, places, secret, guesses, kind = case
    turns = [GuessResult(guess, answer(secret, guess, kind)) for guess in guesses]
    possible = [
        code
        for code in permutations(range(symbols), places)
        if all(answer(code, turn.guess, kind) == turn.answer for turn in turns)
    ]
    before = left = all_codes(symbols, places)
    for turn in turns:
        before, left = left, left.after(turn.guess, turn.answer)

    fact = deduce(left, before, turns, random.Random(seed))

    assert len(left) == len(possible)
    assert fact is None or all(holds(fact, code) for code in possible)


@pytest.mark.parametrize(
    ("turns", "fact"),
    [
        # Two of the four guessed symbols are in the code, so both of the other two must be.
        ([GuessResult((0, 1, 2, 3), Pegs(1, 1))], CountFact((4,), 1)),
        # Three of the four are in the code, so exactly one of the other two is.
        ([GuessResult((0, 1, 2, 3), Pegs(1, 2))], CountFact((4, 5), 1)),
        ([GuessResult((0, 1, 2, 3), Pegs(0, 3)), GuessResult((4, 1, 2, 3), Pegs(0, 4))], CountFact((0,), 0)),
    ],
)
def test_deductions_prefer_facts_that_no_single_result_states(turns, fact):
    before = left = all_codes(6, 4)
    for turn in turns:
        before, left = left, left.after(turn.guess, turn.answer)

    deduced = deduce(left, before, turns, random.Random(1))

    assert deduced == fact


def test_review_rates_a_guess_by_what_was_known_before_it():
    secret = (0, 1, 2, 3)
    guesses = [(4, 1, 0, 5), (4, 1, 0, 5), (0, 1, 2, 3)]

    first, again, last = review(
        6, [GuessResult(g, answer(secret, g, Pegs)) for g in guesses], random.Random(1)
    )

    # Repeating a guess gives no information, and contradicts its first result.
    assert (first.before, first.skill, first.best) == (360, None, None)
    assert (again.before, again.after) == (first.after, first.after)
    assert (again.skill, again.contradicts) == (0, 0)
    assert again.best is not None
    assert (last.before, last.after, last.contradicts) == (first.after, 1, None)
    assert last.skill > 50
    assert all(0 <= each.luck <= 99 for each in (first, again, last))


def test_review_lists_guessed_symbols_that_were_already_ruled_out():
    # No symbol of the first guess is in the code.
    turns = [
        GuessResult((0, 1, 2), Total(0)),
        GuessResult((0, 3, 4), Total(100)),
        GuessResult((3, 4, 1), Total(180)),
    ]
    secret = next(
        code
        for code in permutations(range(7), 3)
        if all(answer(code, turn.guess, Total) == turn.answer for turn in turns[:2])
    )
    turns[2] = GuessResult(turns[2].guess, answer(secret, turns[2].guess, Total))

    verdicts = review(7, turns, random.Random(1))

    assert [each.ruled_out for each in verdicts] == [(), (0,), (1,)]


@pytest.mark.parametrize("hint", [Hint(3), Hint(3, 3)])
def test_advice_agrees_with_the_hints_that_the_player_had(hint):
    secret, guess = (0, 1, 2, 3), (4, 1, 0, 2)
    turns = [GuessResult(guess, answer(secret, guess, Pegs), hints) for hints in ((), (hint,))]

    for seed in range(10):
        advice = review(6, turns, random.Random(seed))[1].advice

        assert advice.can_win
        assert hint.symbol in advice.guess
        assert hint.place in (None, advice.guess.index(hint.symbol))


def test_a_deduction_does_not_repeat_a_hint():
    turn = GuessResult((0, 1, 2, 3), Pegs(1, 1))
    before = all_codes(6, 4)

    fact = deduce(before.after(turn.guess, turn.answer), before, [turn], random.Random(1), [Hint(4, 0)])

    assert fact == CountFact((5,), 1)
