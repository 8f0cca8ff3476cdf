"""Choose a tip for a new player after a guess. Tips follow from the player's own results, never from the secret."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum
from functools import lru_cache
from itertools import combinations
from math import comb
from typing import Final

LESSONS: Final = 3
"""The number of guesses that get a tip."""

_MAX_SETS: Final = 1_000  # every render of the board needs the tip, so the search must stay small


@dataclass(frozen=True, slots=True)
class Told:
    """A guess and its result."""

    symbols: str
    exact: int
    misplaced: int

    @property
    def absent(self) -> int:
        """The number of its symbols that are not in the code."""
        return len(self.symbols) - self.exact - self.misplaced


class Lesson(StrEnum):
    """What the results prove about the last guess."""

    NONE = "none"  # none of its symbols is in the code
    ORDER = "order"  # all are in the code, and none is in place
    SWAP = "swap"  # all are in the code, and some are in place
    IN = "in"  # one particular symbol is in the code
    OUT = "out"  # one particular symbol is not
    REST = "rest"  # all symbols that it lacks are in the code
    KEEP = "keep"  # some are in place, and the others are absent
    MOVE = "move"  # some are misplaced, and the others are absent
    MIX = "mix"  # some are in place, some are misplaced, and some are absent


@dataclass(frozen=True, slots=True)
class Advice:
    """A lesson, and the symbols that it names, if any."""

    lesson: Lesson
    symbols: str = ""


def advice(keyboard: Sequence[str], answers: Sequence[Told]) -> Advice | None:
    """Return the tip for the last of ``answers``; None after a crack or after `LESSONS` guesses."""
    if not 0 < len(answers) <= LESSONS:
        return None
    last = answers[-1]
    places = len(last.symbols)
    if last.exact == places:
        return None
    if last.absent == places:
        return Advice(Lesson.NONE)
    if not last.absent:
        return Advice(Lesson.SWAP if last.exact else Lesson.ORDER)
    rest = "".join(symbol for symbol in keyboard if symbol not in last.symbols)
    if len(rest) == last.absent:
        return Advice(Lesson.REST, rest)
    certain = _newly_certain(tuple(keyboard), tuple(answers))
    if certain is not None:
        return certain
    if last.exact and last.misplaced:
        return Advice(Lesson.MIX)
    return Advice(Lesson.KEEP if last.exact else Lesson.MOVE)


@lru_cache(maxsize=4_096)
def _newly_certain(keyboard: tuple[str, ...], answers: tuple[Told, ...]) -> Advice | None:
    """Find a symbol of the last guess that its result, with the earlier ones, proves to be in or out of the code."""
    *earlier, last = answers
    places = len(last.symbols)
    if not earlier or comb(len(keyboard), places) > _MAX_SETS:
        return None
    before = [frozenset(each) for each in combinations(keyboard, places)]
    for answer in earlier:
        before = _matching(before, answer)
    now = _matching(before, last)
    # Prefer a symbol that the player has just brought in, because the deduction is easier to follow.
    for symbol in sorted(last.symbols, key=lambda symbol: symbol in earlier[-1].symbols):
        was, still = ({symbol in code for code in codes} for codes in (before, now))
        if len(was) > len(still) == 1:
            return Advice(Lesson.IN if True in still else Lesson.OUT, symbol)
    return None


def _matching(codes: Sequence[frozenset[str]], answer: Told) -> list[frozenset[str]]:
    """Return the sets of symbols that have as many in common with the guess as its result says."""
    return [
        code for code in codes if len(code.intersection(answer.symbols)) == answer.exact + answer.misplaced
    ]
