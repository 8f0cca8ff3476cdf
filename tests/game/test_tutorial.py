"""The first game: what three answers teach, told of the answers alone."""

from __future__ import annotations

from itertools import permutations

import pytest

from codemojex.game.tutorial import Advice, Lesson, Told, advice

KEYS = "🍎🍌🍇🍓🍒🍍"


def answer(secret: str, guess: str) -> Told:
    """What a secret answers to a guess."""
    exact = sum(mine == theirs for mine, theirs in zip(secret, guess, strict=True))
    return Told(guess, exact, sum(symbol in secret for symbol in guess) - exact)


@pytest.mark.parametrize(
    ("secret", "guesses", "taught"),
    [
        ("🍎🍌🍇🍓", ["🍎🍌🍒🍍"], Advice(Lesson.REST, "🍇🍓")),
        ("🍎🍌🍇🍓", ["🍎🍒🍇🍌"], Advice(Lesson.KEEP)),
        ("🍎🍌🍇🍓", ["🍌🍇🍒🍎"], Advice(Lesson.MOVE)),
        ("🍎🍌🍇🍓", ["🍌🍎🍓🍇"], Advice(Lesson.ORDER)),
        ("🍎🍌🍇🍓", ["🍎🍌🍓🍇"], Advice(Lesson.SWAP)),
        ("🍎🍌🍇🍓", ["🍎🍌🍇🍒", "🍎🍌🍇🍍"], Advice(Lesson.OUT, "🍍")),
        ("🍎🍌🍇🍓", ["🍎🍒🍇🍌", "🍎🍓🍇🍌"], Advice(Lesson.SWAP)),
        ("🍎🍌🍇🍓", ["🍎🍌🍇🍒", "🍍🍌🍇🍓"], Advice(Lesson.IN, "🍌")),
        ("🍎🍌🍇🍓", ["🍎🍌🍇🍓"], None),
        ("🍎🍌🍇🍓", [], None),
        ("🍎🍌🍇🍓", ["🍎🍌🍒🍍"] * 4, None),
    ],
)
def test_an_answer_teaches_one_thing(secret: str, guesses: list[str], taught: Advice | None) -> None:
    assert advice(KEYS, [answer(secret, guess) for guess in guesses]) == taught


def test_what_is_called_certain_is_true_of_every_code_that_answers_so() -> None:
    answers = [Told("🍎🍌🍇🍒", 1, 2), Told("🍎🍇🍌🍓", 1, 2)]
    taught = advice(KEYS, answers)
    codes = ["".join(code) for code in permutations(KEYS, 4)]
    fitting = [code for code in codes if [answer(code, each.symbols) for each in answers] == answers]
    assert taught is not None
    assert fitting
    if taught.symbols:
        assert {taught.symbols in code for code in fitting} == {taught.lesson is Lesson.IN}


def test_where_nothing_of_a_guess_is_in_the_code_that_is_said() -> None:
    assert advice(KEYS + "🍋🍉", [Told("🍎🍌🍇🍓", 0, 0)]) == Advice(Lesson.NONE)
