"""The coach's messages: the remaining possibilities, deductions and the value of each guess."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from codemojex.game.keyboards import Level
from codemojex.play.outbox import payloads
from codemojex.texts import options
from codemojex.texts.buttons import menu
from codemojex.texts.language import Language, TextsMixin, join_paragraphs, rows
from codemojex.texts.markup import Html, fits_in_message

_SEPARATOR = " · "
_GOOD_SKILL_THRESHOLD = 90  # a guess with at least this skill is not criticized


class CoachTexts(TextsMixin):
    """The consent prompt, acknowledgements and buttons for ``/coach``."""

    def coach_consent_prompt(self, level: Level) -> Html:
        """Ask whether the reader wants a tip in their open game at ``level``, and explain what it costs."""
        return self._say("coach-ask", level=options.name(self._language, level))

    def coach_buttons(self) -> tuple[Html, Html]:
        """Return the labels of the buttons that accept and decline coaching."""
        return self._say("coach-yes"), self._say("coach-no")

    def review_buttons(self) -> dict[str, Any]:
        """Return the Play again button below a review."""
        return menu([(self._say("step-again"), "/new")])

    def coach_declined(self) -> Html:
        """Confirm that the reader has declined coaching."""
        return self._say("coach-declined")

    def coach_thinking(self) -> Html:
        """Say that the coach is working on an answer."""
        return self._say("coach-counting")

    def coach_in_private(self, *, reachable: bool) -> Html:
        """Say that the answer goes to the reader's private chat, or ask them to start that chat first."""
        return self._say("coach-private" if reachable else "coach-start-first")


def tip(language: Language, data: payloads.CoachTip) -> Html:
    """Render a tip for an open game: the number of possible codes, and one deduction."""
    return rows(language.say("coach-left", data["left"]), _describe_deduction(language, data["fact"]))


def _describe_deduction(language: Language, fact: Mapping[str, Any] | None) -> Html:
    if fact is None:
        return language.say("coach-nothing")
    if "place" in fact:
        key = "coach-placed" if fact["there"] else "coach-unplaced"
        return language.say(key, symbol=fact["symbol"], place=fact["place"])
    symbols, number = fact["symbols"], fact["number"]
    if len(symbols) == 1:
        return language.say("coach-in" if number else "coach-out", symbol=symbols)
    return language.say("coach-some", number, symbols=symbols)


def review(language: Language, data: payloads.CoachReview) -> Html:
    """Render a review: the main lesson, skill and luck, and each guess in a collapsed quote."""
    guesses = data["guesses"]
    skill, luck = skill_and_luck(guesses)
    scores = language.say("coach-marks-luck" if skill is None else "coach-marks", skill=skill, luck=luck)
    explanations = [] if skill is None else [language.say("coach-about-skill")]
    explanations.append(language.say("coach-about-luck"))
    guess_reviews = [_guess_review(language, number, guess) for number, guess in enumerate(guesses, 1)]
    while True:
        details = join_paragraphs(rows(language.say("coach-after-each"), *guess_reviews), rows(*explanations))
        text = rows(
            join_paragraphs(lesson(language, guesses), scores),
            f"<blockquote expandable>{details}</blockquote>",
        )
        if fits_in_message(text) or len(guess_reviews) == 1:
            return text
        guess_reviews = guess_reviews[
            1:
        ]  # drop the earliest guess, since the later ones are more instructive


def skill_and_luck(guesses: Sequence[Mapping[str, Any]]) -> tuple[int | None, int]:
    """Return the mean skill and luck of a review's guesses. Skill is None if only the opening guess was made."""
    skills = [guess["skill"] for guess in guesses if guess["skill"] is not None]
    return _mean(skills) if skills else None, _mean([guess["luck"] for guess in guesses])


def lesson(language: Language, guesses: Sequence[Mapping[str, Any]]) -> Html:
    """Return the main takeaway from a game: a missed win, the weakest guess, or praise."""
    numbered_guesses, last_guess = list(enumerate(guesses, 1)), guesses[-1]
    for number, guess in numbered_guesses:
        if guess["before"] == 1 and not guess["cracked"]:
            return language.say("coach-lesson-solvable", number=number)
    is_cracked = any(guess["cracked"] for guess in guesses)
    if last_guess["after"] == 1 and not is_cracked:
        return language.say("coach-lesson-almost")
    if weak_guesses := [(number, guess) for number, guess in numbered_guesses if _is_weak(guess)]:
        number, guess = min(weak_guesses, key=lambda pair: pair[1]["skill"])
        better_guess_text = language.say("coach-best", symbols=guess["best"])
        if guess["against"] is None:
            return rows(language.say("coach-lesson-weak", number=number), better_guess_text)
        return rows(
            language.say("coach-lesson-impossible", number=number),
            _explain_rating(language, guess),
            better_guess_text,
        )
    if guesses[0]["cracked"]:
        return language.say("coach-lesson-lucky", before=guesses[0]["before"])
    if len(guesses) > 1 and all(guess["against"] is None for guess in guesses):
        return language.say("coach-lesson-consistent")
    return language.say("coach-lesson-narrowed", before=guesses[0]["before"], after=last_guess["after"])


def _is_weak(guess: Mapping[str, Any]) -> bool:
    return guess["best"] is not None and guess["skill"] < _GOOD_SKILL_THRESHOLD and not guess["cracked"]


def _guess_review(language: Language, number: int, guess: Mapping[str, Any]) -> Html:
    """Render the rating of one guess, and the reason for it."""
    codes_before, codes_after = guess["before"], guess["after"]
    heading_parts = [
        language.say(
            "coach-guess", number=number, symbols=guess["symbols"], before=codes_before, after=codes_after
        )
    ]
    if guess["skill"] is not None:
        heading_parts.append(language.say("coach-skill", skill=guess["skill"]))
    heading_parts.append(language.say("coach-luck", luck=guess["luck"]))
    return rows(_SEPARATOR.join(heading_parts), comment(language, guess))


def comment(language: Language, guess: Mapping[str, Any]) -> Html:
    """Explain the rating of one guess, and name a stronger guess if it was weak."""
    sentences = [_explain_rating(language, guess)]
    if _is_weak(guess):
        sentences.append(language.say("coach-best", symbols=guess["best"]))
    return Html(" ".join(sentences))


def _explain_rating(language: Language, guess: Mapping[str, Any]) -> Html:
    if guess["before"] == 1 and guess["cracked"]:
        return language.say("coach-only")
    if guess["cracked"]:
        return language.say("coach-hit", guess["before"])
    if guess["skill"] is None:
        return language.say("coach-first")
    if guess["out"]:
        return language.say(
            "coach-ruled-out", len(guess["out"]), symbols=_join_with_and(language, guess["out"])
        )
    if guess["misplaced"]:
        symbol, place = guess["misplaced"][0]
        return language.say("coach-not-there", symbol=symbol, place=place)
    if guess["against"] is not None:
        return language.say("coach-against", number=guess["against"])
    return language.say("coach-fitted")


def _join_with_and(language: Language, symbols: Sequence[str]) -> Html:
    """Join symbols as in ``🍎, 🍌 and 🍇``."""
    *leading_symbols, last_symbol = symbols
    return (
        language.say("coach-and", others=", ".join(leading_symbols), last=last_symbol)
        if leading_symbols
        else Html(last_symbol)
    )


def _mean(numbers: Sequence[int]) -> int:
    return round(sum(numbers) / len(numbers))
