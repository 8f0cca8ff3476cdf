"""Admission: whether `judge` accepts a guess, given the state of the game and the player."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from codemojex.game.admission import Facts, GameFacts, Guess, Pace, Rate, Tried, judge
from codemojex.game.modes import Mode
from codemojex.game.refusals import AlreadyTried, TooFast

T0 = datetime(2026, 12, 1, 12, tzinfo=UTC)
TODAY, YESTERDAY = "2026-12-01", "2026-11-30"
GUESS = Guess(T0, TODAY)

GAME = GameFacts(open=True, day=None, mode=Mode.CLASSIC, guess_limit=12)
CLOSED = replace(GAME, open=False)
PUZZLE = replace(GAME, day=TODAY, guess_limit=8)
FIRST = Facts(GAME, guesses=0, tried=None, solved=False, pace=Pace(), rate=Rate(1, 3))

TIRED = Pace(tokens=0.5, at=T0)
TOLD = Pace(tokens=0.5, at=T0, told=True)
SAME = Tried(2)


@pytest.mark.parametrize(
    ("known", "reason"),
    [
        ({}, None),
        ({"guesses": 11}, None),
        ({"guesses": 12}, "out_of_guesses"),
        ({"game": CLOSED}, "game_over"),
        ({"tried": SAME}, "already_tried"),
        ({"pace": TIRED}, "too_fast"),
        ({"pace": TIRED, "rate": Rate(0, 0)}, None),
        ({"solved": True}, None),  # outside the daily, a guess after the crack is admitted and marked late
        ({"game": PUZZLE}, None),
        ({"game": PUZZLE, "solved": True}, "already_solved"),
        ({"game": replace(PUZZLE, day=YESTERDAY)}, "day_over"),
        ({"game": replace(PUZZLE, open=False)}, "day_over"),
        # If several refusals apply, the first check wins.
        ({"game": CLOSED, "guesses": 12, "pace": TIRED, "tried": SAME}, "game_over"),
        ({"game": replace(PUZZLE, day=YESTERDAY), "solved": True}, "day_over"),
        ({"game": PUZZLE, "solved": True, "guesses": 8}, "already_solved"),
        ({"guesses": 12, "pace": TIRED, "tried": SAME}, "out_of_guesses"),
        ({"pace": TIRED, "tried": SAME}, "too_fast"),
    ],
    ids=str,
)
def test_a_guess_is_admitted_or_refused_for_the_first_reason_there_is(known, reason):
    refusal = judge(replace(FIRST, **known), GUESS).refusal
    assert (None if refusal is None else refusal.reason) == reason


@pytest.mark.parametrize(
    ("known", "left"),
    [
        ({}, 2),
        ({"tried": SAME}, 2),  # repeating one guess is a flood too
        ({"pace": TIRED}, 0.5),
        ({"game": CLOSED}, None),
        ({"guesses": 12}, None),
        ({"game": PUZZLE, "solved": True}, None),
        ({"rate": Rate(0, 0)}, None),
    ],
    ids=str,
)
def test_only_a_guess_that_might_count_counts_for_the_pace(known, left):
    assert judge(replace(FIRST, **known), GUESS).pace.tokens == left


@pytest.mark.parametrize(("pace", "tell"), [(TIRED, True), (TOLD, False)])
def test_a_flood_is_told_once_and_with_the_pace(pace, tell):
    refusal = judge(replace(FIRST, pace=pace), GUESS).refusal
    assert isinstance(refusal, TooFast)
    assert (refusal.per_second, refusal.tell) == (1, tell)


def test_a_pace_goes_by_the_time_of_the_message():
    later = Guess(T0 + timedelta(seconds=1), TODAY)
    assert judge(replace(FIRST, pace=TOLD), later).refusal is None


@pytest.mark.parametrize(
    ("mode", "shown"),
    [(Mode.CLASSIC, (560, None, None)), (Mode.PEGS, (None, 4, 2)), (Mode.BLIND, (None, None, None))],
)
def test_a_repeated_guess_is_answered_with_what_its_mode_has_shown(mode, shown):
    tried = Tried(2, points=560, exact=4, misplaced=2)
    refusal = judge(replace(FIRST, game=replace(GAME, mode=mode), tried=tried), GUESS).refusal
    assert isinstance(refusal, AlreadyTried)
    assert (refusal.number, (refusal.total, refusal.exact, refusal.misplaced)) == (2, shown)
