"""The lesson that opens a review is true of the game, as checked by brute force."""

from __future__ import annotations

import random
from itertools import permutations

from codemojex.coach.replies import _review_data
from codemojex.game.candidates import Pegs
from codemojex.game.coaching import GuessResult
from codemojex.texts import coach
from codemojex.texts.language import Language, language
from codemojex.texts.markup import Html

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
            "solvable": possible[at] == [secret] and guesses[at] != secret,
            "almost": possible[-1] == [secret] and secret not in guesses,
            "impossible": guesses[at] not in possible[at],
            "weak": guesses[at] != secret and data["guesses"][at]["best"] is not None,
            "consistent": all(guess in left for guess, left in zip(guesses, possible, strict=False)),
            "lucky": guesses == [secret] and values == {"before": len(CODES)},
            "narrowed": values == {"before": len(CODES), "after": len(possible[-1])},
        }[lesson], (lesson, guesses, secret)
        covered.add(lesson)
    assert covered >= {"solvable", "almost", "impossible", "consistent", "lucky", "narrowed"}
