"""Choose a tip for a new player after a guess. Tips follow from the player's own results, never from the secret."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from functools import cache
from itertools import combinations
from math import comb
from typing import Final

MAX_TIPS: Final = 3
"""Only this many of a player's first guesses get a tip."""

_MAX_CANDIDATE_SETS: Final = 1_000  # every render of the board needs the tip, so the search must stay small


@dataclass(frozen=True, slots=True)
class ScoredGuess:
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
    OUT = "out"  # one particular symbol is not in the code
    REST = "rest"  # all keyboard symbols that the guess omits are in the code
    KEEP = "keep"  # some are in place, and the others are absent
    MOVE = "move"  # some are misplaced, and the others are absent
    MIX = "mix"  # some are in place, some are misplaced, and some are absent


@dataclass(frozen=True, slots=True)
class Advice:
    """A lesson, and the symbols that it names, if any."""

    lesson: Lesson
    symbols: str = ""


def choose_advice(keyboard: Sequence[str], answers: Sequence[ScoredGuess]) -> Advice | None:
    """Return the tip for the last of ``answers``; None after a correct guess or after `MAX_TIPS` guesses."""
    if not 0 < len(answers) <= MAX_TIPS:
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
    certain = _find_new_deduction(keyboard, answers)
    if certain is not None:
        return certain
    if last.exact and last.misplaced:
        return Advice(Lesson.MIX)
    return Advice(Lesson.KEEP if last.exact else Lesson.MOVE)


def _find_new_deduction(keyboard: Sequence[str], answers: Sequence[ScoredGuess]) -> Advice | None:
    """Find a symbol of the last guess that all results together newly prove to be in the code, or absent from it.

    A candidate is a set of symbols that the code may consist of. An integer holds many candidates, one bit for each.
    """
    *earlier, last = answers
    places = len(last.symbols)
    total = comb(len(keyboard), places)
    if not earlier or total > _MAX_CANDIDATE_SETS:
        return None
    containing = dict(zip(keyboard, _candidates_by_key(len(keyboard), places), strict=True))
    before = (1 << total) - 1
    for answer in earlier:
        before = _filter_by_answer(before, containing, answer)
    after = _filter_by_answer(before, containing, last)
    # Prefer a symbol that was not in the previous guess, because the deduction is easier to follow.
    for symbol in sorted(last.symbols, key=lambda symbol: symbol in earlier[-1].symbols):
        was_uncertain = before & containing[symbol] not in (0, before)
        if was_uncertain and after and after & containing[symbol] in (0, after):
            return Advice(Lesson.IN if after & containing[symbol] else Lesson.OUT, symbol)
    return None


@cache
def _candidates_by_key(keys: int, places: int) -> tuple[int, ...]:
    """Return, for each key of a keyboard, the candidates that contain its symbol."""
    candidates = list(combinations(range(keys), places))
    return tuple(sum(1 << bit for bit, each in enumerate(candidates) if key in each) for key in range(keys))


def _filter_by_answer(candidates: int, containing: Mapping[str, int], answer: ScoredGuess) -> int:
    """Return the candidates that have as many symbols in common with the guess as its result says."""
    sharing = [candidates]  # sharing[n]: the candidates that contain n of the symbols seen so far
    for symbol in answer.symbols:
        with_symbol = containing[symbol]
        sharing = [
            same & ~with_symbol | fewer & with_symbol
            for same, fewer in zip([*sharing, 0], [0, *sharing], strict=True)
        ]
    return sharing[answer.exact + answer.misplaced]
