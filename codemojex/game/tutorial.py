"""Choose a tip for a new player after a guess. Tips follow from the player's own feedback, never from the secret."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from enum import StrEnum
from itertools import permutations
from math import perm
from typing import Final

LESSONS: Final = 3
"""Guesses after which something is said; then a player goes on alone."""

_MOST_CODES: Final = 10_000  # looked through for what is certain: a larger keyboard is no beginning


@dataclass(frozen=True, slots=True)
class Told:
    """A guess and what was told of it: how many are in place, and how many belong elsewhere."""

    symbols: str
    exact: int
    misplaced: int


class Lesson(StrEnum):
    """What an answer teaches."""

    NONE = "none"  # nothing of the guess is in the code
    ORDER = "order"  # all of it is, and nothing stands right
    SWAP = "swap"  # all of it is, and some of it stands right
    IN = "in"  # a symbol is surely in the code
    OUT = "out"  # a symbol surely is not
    REST = "rest"  # what was not guessed is all in the code
    KEEP = "keep"  # some of it stands right
    MOVE = "move"  # some of it belongs elsewhere, and nothing stands right


@dataclass(frozen=True, slots=True)
class Advice:
    """A lesson, and the symbols it is about, where it names some."""

    lesson: Lesson
    symbols: str = ""


def advice(keyboard: Sequence[str], answers: Sequence[Told]) -> Advice | None:
    """What the last of ``answers`` teaches, with those before; None after a crack and where lessons are over."""
    if not 0 < len(answers) <= LESSONS:
        return None
    last = answers[-1]
    places, found = len(last.symbols), last.exact + last.misplaced
    if last.exact == places:
        return None
    if found == 0:
        return Advice(Lesson.NONE)
    if found == places:
        return Advice(Lesson.SWAP if last.exact else Lesson.ORDER)
    rest = "".join(symbol for symbol in keyboard if symbol not in last.symbols)
    if len(answers) == 1 and len(rest) == places - found:
        return Advice(Lesson.REST, rest)
    certain = _certain(keyboard, answers) if len(answers) > 1 else None
    return certain or Advice(Lesson.KEEP if last.exact else Lesson.MOVE)


def _certain(keyboard: Sequence[str], answers: Sequence[Told]) -> Advice | None:
    """A symbol of the last guess of which the answers leave no doubt, where those before it did."""
    if perm(len(keyboard), len(answers[-1].symbols)) > _MOST_CODES:
        return None
    before, now = (_possible(keyboard, each) for each in (answers[:-1], answers))
    # What was changed is what one learns from.
    for symbol in sorted(answers[-1].symbols, key=lambda symbol: symbol in answers[-2].symbols):
        if all(symbol in code for code in now) and not all(symbol in code for code in before):
            return Advice(Lesson.IN, symbol)
        if not any(symbol in code for code in now) and any(symbol in code for code in before):
            return Advice(Lesson.OUT, symbol)
    return None


def _possible(keyboard: Sequence[str], answers: Sequence[Told]) -> Collection[tuple[str, ...]]:
    """Every code that would have been answered just so."""
    codes = permutations(keyboard, len(answers[0].symbols))
    return [code for code in codes if all(_is_consistent(code, each) for each in answers)]


def _is_consistent(code: Sequence[str], answer: Told) -> bool:
    exact = sum(mine == theirs for mine, theirs in zip(code, answer.symbols, strict=True))
    found = sum(symbol in code for symbol in answer.symbols)
    return (exact, found - exact) == (answer.exact, answer.misplaced)
