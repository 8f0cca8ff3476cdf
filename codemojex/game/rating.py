"""Player ratings, comparable across levels.

Each game is rated as a match against the puzzle, whose strength was measured by simulating a careful player. A player's
result is the share of those simulated games that needed more guesses than the player did. The puzzle's rating is chosen
so that the simulated player stays at `INITIAL_RATING`.

Ratings follow Elo's formula (Arpad Elo, The Rating of Chessplayers, 1978). The K-factor falls with the number of games,
as in the US Chess system (Mark Glickman and Thomas Doan, The US Chess Rating System).

Each level has a cap: the rating that perfect play earns there. A level cannot raise a rating above its cap and
does not change a rating that is already higher. Easy games therefore neither lead to the top of the leaderboard
nor cost a top player their place.

Elo suits the game better than Glicko, because its changes simply add up. Games that end at the same time need no lock
on the rating, and the audit can check a rating by summing its changes.

A coached game can lower a rating but cannot raise it. If it were unrated, a player who was about to lose could protect
their rating by asking for a tip before the last guess.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache
from itertools import accumulate
from typing import Final, NamedTuple

from codemojex.game.difficulty import GUESS_DISTRIBUTIONS, SAMPLE_SIZE
from codemojex.game.modes import Mode

INITIAL_RATING: Final = 1_500
PROVISIONAL_GAMES: Final = 10
"""The number of rated games after which a rating is no longer provisional."""

_ELO_SCALE = 400
_MIN_K_FACTOR, _K_NUMERATOR, _K_PRIOR_GAMES = 16, 640, 4


@dataclass(frozen=True, slots=True)
class Puzzle:
    """The parameters that set a game's difficulty: code length, keyboard size, guess limit and mode."""

    places: int
    symbols: int
    guesses: int
    mode: Mode


@dataclass(frozen=True, slots=True)
class Attempt:
    """One player's result in a game.

    Attributes:
        guesses_used: the number of guesses, plus one for each hint.
        cracked: whether the last guess was correct.
        stopped: the player had left the room, or other players or a shared clock ended the game.
        coached: the coach helped during the game, so the rating can fall but cannot rise.
    """

    guesses_used: int
    cracked: bool
    stopped: bool = False
    coached: bool = False


def compute_rating_change(rating: int, games: int, puzzle: Puzzle, attempt: Attempt) -> int | None:
    """Return the rating change for one game.

    Args:
        games: the number of rated games before this one.

    Returns:
        None if the game is unrated: the puzzle is unmeasured, or the game was stopped before a loss was certain.
    """
    strength = _strength(puzzle)
    if strength is None:
        return None
    expected_result = _expected_result(rating - strength.rating)
    # A game that predates the levels may allow more guesses than were measured.
    result = (
        strength.results[min(attempt.guesses_used, len(strength.results)) - 1] if attempt.cracked else 0.0
    )
    if attempt.stopped and not attempt.cracked:
        # Rate it as if the next guess had cracked the code, so that stalling cannot avoid a certain loss.
        result = (
            strength.results[attempt.guesses_used] if attempt.guesses_used < len(strength.results) else 0.0
        )
        if result >= expected_result:
            return None
    if rating > strength.highest:
        return 0
    k_factor = max(_MIN_K_FACTOR, _K_NUMERATOR / (games + _K_PRIOR_GAMES))
    max_gain = 0 if attempt.coached else strength.highest - rating
    return min(round(k_factor * (result - expected_result)), max_gain)


class _Strength(NamedTuple):
    """The strength of a kind of puzzle, treated as an opponent.

    Attributes:
        rating: the puzzle's rating, against which a careful player stays at `INITIAL_RATING`.
        highest: the rating that perfect play converges to.
        results: for a win in each number of guesses, the share of careful players who need more guesses than that. Ties
            count half.
    """

    rating: int
    highest: int
    results: Sequence[float]


@lru_cache(maxsize=256)
def _strength(puzzle: Puzzle) -> _Strength | None:
    distributions = GUESS_DISTRIBUTIONS.get((puzzle.places, puzzle.symbols, puzzle.mode))
    if distributions is None:
        return None
    careful_shares, perfect_shares = (
        [codes / SAMPLE_SIZE for codes in row[: puzzle.guesses]] for row in distributions
    )
    results = [
        1 - cumulative_share + share / 2
        for share, cumulative_share in zip(careful_shares, accumulate(careful_shares), strict=True)
    ]
    rating = INITIAL_RATING - _rating_lead(_mean_result(results, careful_shares))
    return _Strength(rating, rating + _rating_lead(_mean_result(results, perfect_shares)), results)


def _mean_result(results: Sequence[float], shares: Sequence[float]) -> float:
    """Return the mean result of a player, given the share of codes that they crack in each number of guesses."""
    return sum(result * share for result, share in zip(results, shares, strict=True))


def _expected_result(lead: float) -> float:
    """Return Elo's expected result for a player with the given rating lead."""
    return 1 / (1 + 10 ** (-lead / _ELO_SCALE))


def _rating_lead(result: float) -> int:
    """Return the rating lead whose expected result is ``result``, clamped so that the lead stays finite."""
    result = min(max(result, 0.01), 0.99)
    return round(_ELO_SCALE * math.log10(result / (1 - result)))
