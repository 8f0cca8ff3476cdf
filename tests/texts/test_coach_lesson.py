"""The lesson and the advice in a review are true of the game, as checked by brute force."""

from __future__ import annotations

import random
from collections import Counter
from itertools import pairwise, permutations

import pytest

from codemojex.coach.replies import _review_data
from codemojex.game.candidates import Pegs
from codemojex.game.coaching import GuessResult
from codemojex.texts import coach
from codemojex.texts.language import Language, language
from codemojex.texts.markup import Html, to_plain_text
from tests.support.wording import has_message, message_text

pytestmark = pytest.mark.slow

SYMBOLS = "🍎🍌🍇🍓🍒🍍"
CODES = list(permutations(range(6), 4))


class Recorder(Language):
    """Records the lessons that are rendered."""

    def __init__(self) -> None:
        super().__init__("en", language("en").catalog)
        self.lessons: list[tuple[str, dict[str, object]]] = []

    def say(self, key: str, n: int | None = None, /, **values: object) -> Html:
        if key.startswith("coach-lesson-"):
            self.lessons.append((key.removeprefix("coach-lesson-"), values))
        return super().say(key, n, **values)


def result(guess: tuple[int, ...], code: tuple[int, ...]) -> Pegs:
    exact = sum(a == b for a, b in zip(guess, code, strict=True))
    return Pegs(exact, len(set(guess) & set(code)) - exact)


def test_every_coach_lesson_is_consistent_with_the_game() -> None:
    rng, covered = random.Random(7), set()
    for game in range(60):
        secret, care = rng.choice(CODES), rng.choice([0.3, 1])
        possible, guesses = [CODES], []
        while secret not in guesses and len(guesses) < 1 + game % 7:
            guess = rng.choice(possible[-1] if rng.random() < care else CODES) if game else secret
            guesses.append(guess)
            possible.append([code for code in possible[-1] if result(guess, code) == result(guess, secret)])
        data = _review_data(SYMBOLS, [GuessResult(guess, result(guess, secret)) for guess in guesses], rng)
        lang = Recorder()

        text = coach.review(lang, data)

        [(lesson, values)] = lang.lessons
        assert text.startswith(language("en").say(f"coach-lesson-{lesson}", **values))
        at = int(str(values.get("number", 1))) - 1
        assert {
            "solvable": possible[at] == [secret] and secret not in guesses,
            "sooner": possible[at] == [secret] and guesses[at] != secret == guesses[-1],
            "almost": possible[-1] == [secret] and secret not in guesses,
            "impossible": guesses[at] not in possible[at] and secret not in guesses,
            "won": guesses[at] not in possible[at] and guesses[-1] == secret,
            "progress": guesses[-1] == secret
            and all(len(after) < len(before) for before, after in pairwise(possible[:-1])),
            "consistent": all(guess in left for guess, left in zip(guesses, possible, strict=False)),
            "lucky": guesses == [secret] and values == {"before": len(CODES)},
            "narrowed": values == {"before": len(CODES), "after": len(possible[-1])},
        }[lesson], (lesson, guesses, secret)
        covered.add(lesson)
    assert covered >= {"solvable", "almost", "impossible", "consistent", "lucky", "narrowed"}


def test_advice_is_rare_for_consistent_play_and_always_justified() -> None:
    rng, covered = random.Random(3), Counter[str]()
    for game in range(30):
        secret, memory = rng.choice(CODES), 10 if game % 2 else 1
        turns, possible = [], [CODES]
        while len(turns) < 6 and (not turns or turns[-1].guess != secret):
            plausible_codes = possible[-1]
            if len(turns) > memory:
                last_turn = turns[-1]
                plausible_codes = [
                    code for code in CODES if result(last_turn.guess, code) == last_turn.answer
                ]
            guess = rng.choice(plausible_codes)
            turns.append(GuessResult(guess, result(guess, secret)))
            possible.append([code for code in possible[-1] if result(guess, code) == turns[-1].answer])

        guesses = _review_data(SYMBOLS, turns, rng)["guesses"]

        if memory == 10 and len(turns) > 1 and turns[-1].guess == secret:
            assert coach.lesson(language("en"), guesses) == language("en").say("coach-lesson-consistent")
        for turn, data, codes in zip(turns, guesses, possible, strict=False):
            advice, comment = data.get("advice"), to_plain_text(coach.comment(language("en"), data))
            if advice is None:
                continue
            advised_guess = tuple(map(SYMBOLS.index, advice["symbols"]))
            assert turn.guess != secret
            assert turn.guess not in codes or len(codes) > 3
            assert advice["can_win"] == (advised_guess in codes)
            assert advice["leaves"] == round(mean_codes_left(advised_guess, codes))
            assert has_message(comment, "coach-probe", symbols=advice["symbols"]) != advice["can_win"]
            if not advice["can_win"]:
                assert advice["leaves"] < data["after"]
                assert mean_codes_left(advised_guess, codes) < min(
                    mean_codes_left(code, codes) for code in codes
                )
            covered["consistent" if memory == 10 else "forgetful"] += 1
    assert covered["consistent"] <= 1 < covered["forgetful"]


def mean_codes_left(guess: tuple[int, ...], codes: list[tuple[int, ...]]) -> float:
    return sum(size * size for size in Counter(result(guess, code) for code in codes).values()) / len(codes)


def test_a_recommended_guess_that_cannot_win_is_explained() -> None:
    # Five of six emojis are in place, so each possible guess tests only one of the seven others.
    secret, guesses = (0, 1, 2, 3, 4, 11), [(0, 1, 2, 3, 4, 5), (0, 1, 2, 3, 5, 4), (0, 1, 2, 3, 4, 6)]
    turns = [GuessResult(guess, result(guess, secret)) for guess in guesses]

    data = _review_data(SYMBOLS + "🍋🍉🥝🍑🍐🥭", turns, random.Random(1))["guesses"][-1]

    advice = data["advice"]
    assert advice["leaves"] < data["after"]
    explanation = message_text("coach-probe", n=advice["leaves"], symbols=advice["symbols"])
    assert explanation in to_plain_text(coach.comment(language("en"), data))


def test_a_review_stored_by_version_0_2_renders_without_its_unchecked_advice() -> None:
    opening = {"symbols": "🍎🍌🍇🍓", "before": 360, "after": 3, "skill": None, "luck": 98, "cracked": False}
    opening |= {"best": None, "out": "", "misplaced": [], "against": None}
    second = opening | {"symbols": "🍌🍎🍇🍓", "before": 3, "after": 2, "skill": 65, "best": "🍒🍍🍇🍓"}

    text = to_plain_text(coach.review(language("en"), {"guesses": [opening, second]}))

    assert text.startswith(message_text("coach-lesson-consistent"))
    assert second["symbols"] in text
    assert second["best"] not in text
