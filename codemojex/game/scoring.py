"""Score a guess against the secret.

A symbol earns 100 points in its own position, 20 fewer for each position it is off, and 0 if it is absent.
In a mode that reveals only pegs, ranking by distance would leak information, so a misplaced symbol is worth
`MISPLACED_POINTS` at any distance. One exact symbol outweighs a guess made entirely of misplaced symbols.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

HINT_COST: Final = 60
EXACT_POINTS: Final = 100
MISPLACED_POINTS: Final = 10

_PENALTY_PER_PLACE: Final = 20


@dataclass(frozen=True, slots=True)
class Score:
    """The score of one guess.

    Attributes:
        total: the sum of 0 to 100 points for each position.
        percent: the total as a rounded percentage of the maximum.
        exact: the number of symbols in the right position.
        misplaced: the number of symbols that are in the secret, but in another position.
    """

    total: int
    percent: int
    exact: int
    misplaced: int


def distances(secret: Sequence[str], guess: Sequence[str]) -> tuple[int | None, ...]:
    """Return how many positions each guessed symbol is off, or None for a symbol that is not in the secret."""
    position_by_symbol = {symbol: i for i, symbol in enumerate(secret)}
    return tuple(
        abs(position_by_symbol[symbol] - i) if symbol in position_by_symbol else None
        for i, symbol in enumerate(guess)
    )


def points(distance: int | None) -> int:
    """Return the points, 0 to 100, for a symbol that is ``distance`` positions off."""
    return 0 if distance is None else EXACT_POINTS - _PENALTY_PER_PLACE * distance


def score(secret: Sequence[str], guess: Sequence[str]) -> Score:
    """Score a guess. The guess and the secret must have the same length and no repeated symbols."""
    total = exact = found = 0
    for distance in distances(secret, guess):  # one pass, because a board's check calls this for many pairs
        if distance is not None:
            total, exact, found = total + points(distance), exact + (distance == 0), found + 1
    return Score(total, percent(total, len(secret)), exact, found - exact)


def max_points(places: int) -> int:
    """Return the points for a correct guess."""
    return EXACT_POINTS * places


def percent(total: int, places: int) -> int:
    """Return ``total`` as a percentage of the maximum. Totals are multiples of 20, so there are no rounding ties."""
    return round(100 * total / max_points(places))


def net_points(best: int | None, hints: int) -> int:
    """Return a player's best total minus the cost of their hints, but at least 0."""
    return max(0, (best or 0) - HINT_COST * hints)
