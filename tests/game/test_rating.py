"""Ratings are comparable across levels, and only good play on hard levels leads to the top."""

from __future__ import annotations

import random
from dataclasses import replace

import pytest

from codemojex.game.difficulty import GUESS_DISTRIBUTIONS, SAMPLE_SIZE
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.game.rating import INITIAL_RATING, PROVISIONAL_GAMES, Attempt, Puzzle, compute_rating_change

CAREFUL, PERFECT = 0, 1
_LEVELS = [(level, mode) for level in Level for mode in (Mode.PEGS, Mode.CLASSIC)]


def puzzle(level=Level.EASY, mode=Mode.PEGS):
    """Return the puzzle of a solo game."""
    return Puzzle(level.places, level.size, level.guesses, mode)


def simulate_rating(played, skill, games, rating=INITIAL_RATING, before=0, seed=1):
    """Return a simulated player's rating after ``games`` games."""
    rng = random.Random(seed)
    shares = GUESS_DISTRIBUTIONS[played.places, played.symbols, played.mode][skill]
    for number in range(before, before + games):
        used = rng.choices(range(len(shares) + 1), [*shares, SAMPLE_SIZE - sum(shares)])[0] + 1
        cracked = used <= played.guesses
        rating += compute_rating_change(rating, number, played, Attempt(min(used, played.guesses), cracked))
    return rating


@pytest.mark.slow
@pytest.mark.parametrize(("level", "mode"), _LEVELS)
def test_a_careful_player_stays_near_the_initial_rating_on_every_level(level, mode):
    mean = sum(simulate_rating(puzzle(level, mode), CAREFUL, 300, seed=seed) for seed in range(10)) / 10
    assert INITIAL_RATING - 40 < mean < INITIAL_RATING + 40


def test_many_easy_wins_earn_far_less_rating_than_a_hundred_hard_ones():
    """Perfect play on the first level, however often, stays far below a hundred hard games."""
    easy = [simulate_rating(puzzle(Level.FIRST), PERFECT, games) for games in (100, 1_000, 5_000)]
    hard = simulate_rating(puzzle(Level.HARD), PERFECT, 100)
    assert max(easy) < INITIAL_RATING + 100
    assert hard > max(easy) + 150


def test_easy_games_do_not_lower_a_rating_above_their_cap():
    top = simulate_rating(puzzle(Level.HARD), PERFECT, 200)
    assert simulate_rating(puzzle(Level.FIRST), CAREFUL, 200, top, before=200) == top


def test_fewer_guesses_earn_more_rating():
    moved = [
        compute_rating_change(INITIAL_RATING, 20, puzzle(), Attempt(used, cracked=True))
        for used in range(1, 11)
    ]
    assert moved == sorted(moved, reverse=True)
    assert (
        moved[0]
        > 0
        > moved[-1]
        >= compute_rating_change(INITIAL_RATING, 20, puzzle(), Attempt(10, cracked=False))
    )
    # Hints beyond the guess limit cost nothing more.
    assert compute_rating_change(INITIAL_RATING, 20, puzzle(), Attempt(12, cracked=True)) == moved[-1]


def test_guess_count_beyond_the_measured_range_is_rated_as_the_measured_maximum():
    long = replace(puzzle(), guesses=99)
    assert compute_rating_change(
        INITIAL_RATING, 20, long, Attempt(60, cracked=True)
    ) == compute_rating_change(INITIAL_RATING, 20, long, Attempt(16, cracked=True))
    assert compute_rating_change(INITIAL_RATING, 20, long, Attempt(60, cracked=False, stopped=True)) < 0


def test_giving_up_a_solo_game_loses_rating():
    assert compute_rating_change(INITIAL_RATING, 20, puzzle(), Attempt(1, cracked=False)) < 0


def test_a_game_stopped_by_others_is_rated_only_if_a_loss_was_certain():
    """Otherwise players in a room would avoid making an uncertain last guess."""
    stopped = [
        compute_rating_change(INITIAL_RATING, 20, puzzle(), Attempt(used, cracked=False, stopped=True))
        for used in range(1, 11)
    ]
    assert stopped[:3] == [None] * 3
    for used, moved in enumerate(stopped[:-1], 1):
        best = compute_rating_change(INITIAL_RATING, 20, puzzle(), Attempt(used + 1, cracked=True))
        assert moved == (None if best >= 0 else best)


def test_early_games_change_the_rating_most():
    moved = [
        compute_rating_change(INITIAL_RATING, games, puzzle(), Attempt(3, cracked=True))
        for games in (0, PROVISIONAL_GAMES, 100, 1_000)
    ]
    assert moved[0] > 2 * moved[1] > 2 * moved[2] == 2 * moved[3] > 0


def test_blind_games_are_unrated():
    assert compute_rating_change(INITIAL_RATING, 0, puzzle(mode=Mode.BLIND), Attempt(1, cracked=True)) is None
