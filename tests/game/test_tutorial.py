"""Tips in a player's first game follow from that player's own results."""

from __future__ import annotations

import random
from collections.abc import Sequence
from itertools import permutations

import pytest

from codemojex.game.keyboards import Level, keyboard
from codemojex.game.tutorial import MAX_TIPS, Advice, Lesson, ScoredGuess, choose_advice

KEYS = "🍎🍌🍇🍓🍒🍍"


def answer(secret: Sequence[str], guess: str) -> ScoredGuess:
    exact = sum(mine == theirs for mine, theirs in zip(secret, guess, strict=True))
    return ScoredGuess(guess, exact, sum(symbol in secret for symbol in guess) - exact)


@pytest.mark.parametrize(
    ("guesses", "tip"),
    [
        (["🍎🍌🍒🍍"], Advice(Lesson.REST, "🍇🍓")),
        (["🍎🍌🍇🍒"], Advice(Lesson.KEEP)),
        (["🍎🍒🍌🍇"], Advice(Lesson.MIX)),
        (["🍌🍇🍒🍎"], Advice(Lesson.MOVE)),
        (["🍌🍎🍓🍇"], Advice(Lesson.ORDER)),
        (["🍎🍌🍓🍇"], Advice(Lesson.SWAP)),
        (["🍎🍌🍓🍇", "🍎🍌🍇🍍"], Advice(Lesson.KEEP)),
        (["🍎🍌🍒🍍", "🍎🍇🍓🍍"], Advice(Lesson.MIX)),
        (["🍎🍌🍇🍒", "🍍🍌🍇🍓"], Advice(Lesson.IN, "🍌")),
        (["🍎🍌🍇🍓"], None),
        ([], None),
        (["🍎🍌🍒🍍"] * (MAX_TIPS + 1), None),
    ],
)
def test_advice_returns_the_tip_for_the_last_guess(guesses: list[str], tip: Advice | None) -> None:
    assert choose_advice(KEYS, [answer("🍎🍌🍇🍓", guess) for guess in guesses]) == tip


def holds(tip: Advice, guess: str, code: Sequence[str]) -> bool:
    """Return whether following the tip after ``guess`` can lead to ``code``."""
    needed = {
        "keep" if symbol == wanted else "move" if symbol in code else "replace"
        for symbol, wanted in zip(guess, code, strict=True)
    }
    match tip.lesson:
        case Lesson.IN | Lesson.REST:
            return bool(tip.symbols) and set(tip.symbols) <= set(code)
        case Lesson.OUT:
            return bool(tip.symbols) and set(tip.symbols).isdisjoint(code)
    advised = {
        Lesson.NONE: {"replace"},
        Lesson.ORDER: {"move"},
        Lesson.SWAP: {"keep", "move"},
        Lesson.KEEP: {"keep", "replace"},
        Lesson.MOVE: {"move", "replace"},
    }
    return needed == advised.get(tip.lesson, {"keep", "move", "replace"})


@pytest.mark.slow
def test_every_tip_holds_for_every_code_that_fits_the_results() -> None:
    rng, lessons = random.Random(6), set()
    for chars, places, games in (
        (KEYS, 4, 150),
        (keyboard("fruit", Level.EASY).chars, 5, 8),
        ("abcdefg", 3, 80),
    ):
        codes = list(permutations(chars, places))
        for _ in range(games):
            secret, possible, answers = rng.choice(codes), codes, []
            for guess in map("".join, rng.sample([code for code in codes if code != secret], MAX_TIPS)):
                answers.append(answer(secret, guess))
                possible = [code for code in possible if answer(code, guess) == answers[-1]]

                tip = choose_advice(chars, answers)

                assert tip is not None
                assert all(holds(tip, guess, code) for code in possible), (answers, tip)
                lessons.add(tip.lesson)
    assert lessons == set(Lesson)
