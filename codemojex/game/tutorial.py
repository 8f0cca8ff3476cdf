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
    last_guess = answers[-1]
    places = len(last_guess.symbols)
    if last_guess.exact == places:
        return None
    if last_guess.absent == places:
        return Advice(Lesson.NONE)
    if not last_guess.absent:
        return Advice(Lesson.SWAP if last_guess.exact else Lesson.ORDER)
    unused_symbols = "".join(symbol for symbol in keyboard if symbol not in last_guess.symbols)
    if len(unused_symbols) == last_guess.absent:
        return Advice(Lesson.REST, unused_symbols)
    deduction = _find_new_deduction(keyboard, answers)
    if deduction is not None:
        return deduction
    if last_guess.exact and last_guess.misplaced:
        return Advice(Lesson.MIX)
    return Advice(Lesson.KEEP if last_guess.exact else Lesson.MOVE)


def _find_new_deduction(keyboard: Sequence[str], answers: Sequence[ScoredGuess]) -> Advice | None:
    """Find a symbol of the last guess that all results together newly prove to be in the code, or absent from it.

    A candidate is a set of symbols that the code may consist of. An integer holds many candidates, one bit for each.
    """
    *earlier_guesses, last_guess = answers
    places = len(last_guess.symbols)
    total = comb(len(keyboard), places)
    if not earlier_guesses or total > _MAX_CANDIDATE_SETS:
        return None
    candidates_by_symbol = dict(zip(keyboard, _candidates_by_key(len(keyboard), places), strict=True))
    old_candidates = (1 << total) - 1
    for answer in earlier_guesses:
        old_candidates = _filter_by_answer(old_candidates, candidates_by_symbol, answer)
    new_candidates = _filter_by_answer(old_candidates, candidates_by_symbol, last_guess)
    # Prefer a symbol that was not in the previous guess, because the deduction is easier to follow.
    for symbol in sorted(last_guess.symbols, key=lambda symbol: symbol in earlier_guesses[-1].symbols):
        was_uncertain = old_candidates & candidates_by_symbol[symbol] not in (0, old_candidates)
        if (
            was_uncertain
            and new_candidates
            and new_candidates & candidates_by_symbol[symbol] in (0, new_candidates)
        ):
            return Advice(Lesson.IN if new_candidates & candidates_by_symbol[symbol] else Lesson.OUT, symbol)
    return None


@cache
def _candidates_by_key(keys: int, places: int) -> tuple[int, ...]:
    """Return, for each key of a keyboard, the candidates that contain its symbol."""
    candidates = list(combinations(range(keys), places))
    return tuple(
        sum(1 << bit for bit, candidate in enumerate(candidates) if key in candidate) for key in range(keys)
    )


def _filter_by_answer(candidates: int, candidates_by_symbol: Mapping[str, int], answer: ScoredGuess) -> int:
    """Return the candidates that have as many symbols in common with the guess as its result says."""
    by_overlap = [candidates]  # by_overlap[n]: the candidates that contain n of the symbols seen so far
    for symbol in answer.symbols:
        symbol_mask = candidates_by_symbol[symbol]
        by_overlap = [
            same_overlap & ~symbol_mask | smaller_overlap & symbol_mask
            for same_overlap, smaller_overlap in zip([*by_overlap, 0], [0, *by_overlap], strict=True)
        ]
    return by_overlap[answer.exact + answer.misplaced]
