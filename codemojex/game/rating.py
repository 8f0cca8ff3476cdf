"""Player ratings, comparable across levels.

The opponent is the puzzle. Its strength was measured by simulating a careful player on each kind of puzzle. A
result is the share of those simulated games that needed more guesses, and the puzzle's rating is the one at
which the careful player stays at `START`. Ratings follow Elo's formula (Arpad Elo, The Rating of Chessplayers,
1978). The K-factor falls with the number of games, as in the US Chess system (Mark Glickman and Thomas Doan,
The US Chess Rating System).

Each level has a cap: the rating that perfect play earns there. A level cannot raise a rating above its cap and
does not change a rating that is already higher. Easy games therefore neither lead to the top of the leaderboard
nor cost a top player their place.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache
from itertools import accumulate
from typing import Final, NamedTuple

from codemojex.game.difficulty import MEASURED, OF
from codemojex.game.modes import Mode

START: Final = 1_500
PROVISIONAL: Final = 10
"""So many games it takes until a rating says something."""

_SCALE = 400
_LEAST_STAKE, _STAKES, _BEFORE = 16, 640, 4


@dataclass(frozen=True, slots=True)
class Puzzle:
    """What makes a code hard: its length, the symbols there are, the guesses each, and what is told after one."""

    places: int
    symbols: int
    guesses: int
    mode: Mode


@dataclass(frozen=True, slots=True)
class Attempt:
    """How somebody's game ended.

    Attributes:
        used: guesses, and one more for each hint.
        cracked: by the last of them.
        stopped: by others, or by a clock that was not theirs alone: they might have gone on.
        coached: the coach helped during the game, which forfeits a gain but never a loss.
    """

    used: int
    cracked: bool
    stopped: bool = False
    coached: bool = False


def change(rating: int, games: int, puzzle: Puzzle, attempt: Attempt) -> int | None:
    """Return the rating change that a game earns.

    Args:
        games: the number of rated games before this one.

    Returns:
        None if the game is unrated: the puzzle is unmeasured, or the game was stopped before a loss was certain.
    """
    found = _strength(puzzle)
    if found is None:
        return None
    expected = _expected(rating - found.rating)
    # A game from before the levels may have more guesses than were measured.
    result = found.results[min(attempt.used, len(found.results)) - 1] if attempt.cracked else 0.0
    if attempt.stopped and not attempt.cracked:
        # Rate it as if the next guess had cracked the code, so that stalling cannot avoid a certain loss.
        result = found.results[attempt.used] if attempt.used < len(found.results) else 0.0
        if result >= expected:
            return None
    if rating > found.highest:
        return 0
    stake = max(_LEAST_STAKE, _STAKES / (games + _BEFORE))
    most = 0 if attempt.coached else found.highest - rating
    return min(round(stake * (result - expected)), most)


class _Strength(NamedTuple):
    """A kind of puzzle as an opponent.

    Attributes:
        rating: with which a careful player keeps `START`.
        highest: the rating that perfect play keeps.
        results: for a crack with each number of guesses, the share of careful players who need more; equals count half.
    """

    rating: int
    highest: int
    results: Sequence[float]


@lru_cache(maxsize=256)
def _strength(puzzle: Puzzle) -> _Strength | None:
    measured = MEASURED.get((puzzle.places, puzzle.symbols, puzzle.mode))
    if measured is None:
        return None
    careful, perfect = ([codes / OF for codes in row[: puzzle.guesses]] for row in measured)
    results = [1 - by + share / 2 for share, by in zip(careful, accumulate(careful), strict=True)]
    rating = START - _ahead(_mean(results, careful))
    return _Strength(rating, rating + _ahead(_mean(results, perfect)), results)


def _mean(results: Sequence[float], shares: Sequence[float]) -> float:
    """What a player gets on average who cracks such shares of the codes with each number of guesses."""
    return sum(result * share for result, share in zip(results, shares, strict=True))


def _expected(ahead: float) -> float:
    """The result to be expected of who is so many points ahead."""
    return 1 / (1 + 10 ** (-ahead / _SCALE))


def _ahead(result: float) -> int:
    """By how much somebody is ahead who gets ``result`` on average; nobody is without any chance."""
    result = min(max(result, 0.01), 0.99)
    return round(_SCALE * math.log10(result / (1 - result)))
