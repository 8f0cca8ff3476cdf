"""Score a guess against the secret.

A symbol earns 100 points in its own position, 20 fewer for each position it is off, and 0 if it is absent.
In a mode that reveals only pegs, ranking by distance would leak information, so a misplaced symbol is worth
`ELSEWHERE` at any distance. A whole guess of misplaced symbols is worth less than one exact symbol.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

HINT_COST: Final = 60
IN_PLACE: Final = 100
ELSEWHERE: Final = 10

_PER_PLACE: Final = 20


@dataclass(frozen=True, slots=True)
class Score:
    """One guess against one secret.

    Attributes:
        total: 0 to 100 for each place.
        percent: of what a crack earns, rounded.
        exact: symbols in their place.
        misplaced: symbols that are in the secret, but in another place.
    """

    total: int
    percent: int
    exact: int
    misplaced: int


def distances(secret: Sequence[str], guess: Sequence[str]) -> tuple[int | None, ...]:
    """How many places each guessed symbol is off; None where it is not in the secret."""
    place = {symbol: i for i, symbol in enumerate(secret)}
    return tuple(abs(place[symbol] - i) if symbol in place else None for i, symbol in enumerate(guess))


def points(distance: int | None) -> int:
    """What one symbol earns, 0 to 100."""
    return 0 if distance is None else IN_PLACE - _PER_PLACE * distance


def score(secret: Sequence[str], guess: Sequence[str]) -> Score:
    """The score of distinct symbols against as many distinct symbols."""
    off = distances(secret, guess)
    total = sum(points(distance) for distance in off)
    exact = sum(distance == 0 for distance in off)
    return Score(
        total, percent(total, len(secret)), exact, sum(distance is not None for distance in off) - exact
    )


def crack(places: int) -> int:
    """What a guess earns with every symbol in its place."""
    return IN_PLACE * places


def percent(total: int, places: int) -> int:
    """``total`` in percent of what a crack earns. Totals are multiples of 20, so no half is ever rounded."""
    return round(100 * total / crack(places))


def net(best: int | None, hints: int) -> int:
    """What a player's best total is worth once their hints are paid; never below 0."""
    return max(0, (best or 0) - HINT_COST * hints)
