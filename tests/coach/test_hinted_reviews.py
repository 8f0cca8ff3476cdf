"""The coach uses the hints that the player had at each guess, and opens the review of a win kindly."""

from __future__ import annotations

import random
from dataclasses import replace
from itertools import permutations
from typing import Any

import pytest

from codemojex.coach.replies import compute_reply
from codemojex.game.modes import Mode
from codemojex.miniapp import serializers
from codemojex.play.aids.coaching import GivenHint, OpenQuestion, Question, ScoredGuess
from codemojex.texts import coach
from codemojex.texts.language import language
from codemojex.texts.markup import to_plain_text
from tests.support.wording import has_message, message_text

pytestmark = pytest.mark.slow

SYMBOLS, SECRET = "🍎🍌🍇🍓🍒🍍", "🍎🍌🍇🍓"
CODES = ["".join(code) for code in permutations(SYMBOLS, 4)]


def score(guess: str, code: str = SECRET) -> tuple[int, int]:
    exact = sum(a == b for a, b in zip(guess, code, strict=True))
    return exact, len(set(guess) & set(code)) - exact


def reply(*moves: str | GivenHint, is_help: bool = False) -> Any:
    """Return the coach's reply after these guesses and hints."""
    guesses: list[ScoredGuess] = []
    hints: list[GivenHint] = []
    for move in moves:
        if isinstance(move, GivenHint):
            hints.append(move)
        else:
            guesses.append(ScoredGuess(move, 0, *score(move), len(hints)))
    request = OpenQuestion(Question(1, 101), Mode.PEGS, SYMBOLS, guesses, hints, is_help)
    return compute_reply(request, "job").data


def app_review(*moves: str | GivenHint) -> Any:
    return serializers.review(reply(*moves), language("en"))


def fits(code: str, move: str | GivenHint) -> bool:
    if isinstance(move, GivenHint):
        return move.symbol in code and move.position in (None, code.index(move.symbol) + 1)
    return score(move, code) == score(move)


def test_a_win_that_a_hint_made_certain_is_not_called_lucky():
    first, last = app_review("🍎🍌🍓🍇", GivenHint("🍇", 3), SECRET)["guesses"]
    _, certain = app_review("🍎🍌🍓🍇", GivenHint("🍓", 4), GivenHint("🍌", 2), SECRET)["guesses"]

    assert (first["after"], last["before"], last["luck"]) == (6, 1, 50)
    assert has_message(last["comment"], "coach-only")
    assert has_message(last["comment"], "coach-hint", symbol="🍇", place=3)
    assert not has_message(first["comment"], "coach-hint")
    assert has_message(certain["comment"], "coach-hint", symbol="🍓", place=4)
    assert has_message(certain["comment"], "coach-hint", symbol="🍌", place=2)


def test_a_hint_without_a_position_is_mentioned_once_without_one():
    _, second, third = app_review("🍎🍌🍒🍓", GivenHint("🍇", None), "🍎🍌🍓🍇", SECRET)["guesses"]

    assert has_message(second["comment"], "coach-hint-symbol", symbol="🍇")
    assert not has_message(third["comment"], "coach-hint-symbol")


def test_a_hint_after_the_last_guess_is_mentioned_but_not_counted():
    [guess] = app_review("🍎🍌🍓🍇", GivenHint("🍇", 3))["guesses"]

    assert has_message(guess["comment"], "coach-hint-after", symbol="🍇", place=3)
    assert (guess["before"], guess["after"]) == (360, 6)


def test_an_opening_guess_that_ignores_a_hint_is_not_praised():
    review = app_review(GivenHint("🍇", 3), "🍇🍒🍍🍎", SECRET)

    assert has_message(review["guesses"][0]["comment"], "coach-against-hint", symbol="🍇")
    assert not has_message(review["lesson"], "coach-lesson-consistent")


def test_the_lesson_names_the_guess_that_a_hint_made_certain():
    review = app_review("🍎🍌🍓🍇", GivenHint("🍇", 3), "🍌🍎🍓🍇", SECRET)

    assert review["lesson"] == message_text("coach-lesson-sooner", number=2)


@pytest.mark.parametrize("seed", range(20))
def test_counts_match_brute_force_and_a_win_opens_kindly(seed):
    rng = random.Random(seed)
    moves: list[str | GivenHint] = [*rng.sample(CODES[1:], rng.randint(1, 3))]
    for place in rng.sample(range(4), seed % 3):
        hint = GivenHint(SECRET[place], place + 1)
        moves.insert(rng.randint(0, len(moves)), rng.choice([hint, replace(hint, position=None)]))
    codes, counts = CODES, []
    for move in [*moves, SECRET]:
        count_before, codes = len(codes), [code for code in codes if fits(code, move)]
        if isinstance(move, str):
            counts.append((count_before, len(codes)))

    data = reply(*moves, SECRET)

    assert [(guess["before"], guess["after"]) for guess in data["guesses"]] == counts
    assert reply(*moves, is_help=True)["left"] == counts[-1][0]
    lesson = serializers.review(data, language("en"))["lesson"]
    assert to_plain_text(coach.review(language("en"), data)).startswith(lesson)
    assert not lesson.startswith(tuple(message_text("coach-lesson-impossible", number=n) for n in (1, 2, 3)))
    assert any(
        has_message(lesson, f"coach-lesson-{kind}") for kind in ("sooner", "consistent", "progress", "won")
    )


def test_a_win_with_a_wasted_guess_opens_with_praise():
    lesson = app_review("🍌🍎🍒🍍", "🍌🍎🍒🍍", SECRET)["lesson"]

    assert lesson.splitlines()[0] == message_text("coach-lesson-sooner", number=2).splitlines()[0]
    assert has_message(lesson, "coach-lesson-won", number=2)
