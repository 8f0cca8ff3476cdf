"""The coach's messages: the remaining possibilities, deductions and the value of each guess."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from codemojex.game.keyboards import Level
from codemojex.play.outbox import payloads
from codemojex.texts import options
from codemojex.texts.buttons import menu
from codemojex.texts.hints import group_heading
from codemojex.texts.language import Language, TextsMixin, rows
from codemojex.texts.markup import Html, fits_in_message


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
    return rows(
        *group_heading(language, data.get("group")),
        language.say("coach-left", data["left"]),
        _describe_deduction(language, data["fact"]),
    )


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
    """Render a review: the main lesson, and each guess in a collapsed quote."""
    guesses = data["guesses"]
    guess_reviews = [_guess_review(language, number, guess) for number, guess in enumerate(guesses, 1)]
    while True:
        details = rows(language.say("coach-after-each"), *guess_reviews)
        text = rows(lesson(language, guesses), f"<blockquote expandable>{details}</blockquote>")
        if fits_in_message(text) or len(guess_reviews) == 1:
            return text
        del guess_reviews[0]  # the later guesses are more instructive


def skill_and_luck(guesses: Sequence[Mapping[str, Any]]) -> tuple[int | None, int]:
    """Return the mean skill and luck of a review, for the API. Skill is None if no guess has one."""
    skills = [guess["skill"] for guess in guesses if guess["skill"] is not None]
    return _mean(skills) if skills else None, _mean([guess["luck"] for guess in guesses])


def lesson(language: Language, guesses: Sequence[Mapping[str, Any]]) -> Html:
    """Return the main takeaway from a game: a missed win, praise, or the costliest guess.

    The lesson of a cracked code always opens with praise.
    """
    numbered_guesses, first_guess, last_guess = list(enumerate(guesses, 1)), guesses[0], guesses[-1]
    if first_guess["cracked"]:
        return language.say("coach-lesson-lucky", before=first_guess["before"])
    is_cracked = any(guess["cracked"] for guess in guesses)
    for number, guess in numbered_guesses:
        if guess["before"] == 1 and not guess["cracked"]:
            return language.say(
                "coach-lesson-sooner" if is_cracked else "coach-lesson-solvable", number=number
            )
    if last_guess["after"] == 1 and not is_cracked:
        return language.say("coach-lesson-almost")
    if len(guesses) > 1 and not any(map(_is_impossible, guesses)):
        return language.say("coach-lesson-consistent")
    if costly_guesses := [(number, guess) for number, guess in numbered_guesses if _is_costly(guess)]:
        number, guess = min(costly_guesses, key=lambda pair: pair[1]["skill"])
        headline = language.say(
            "coach-lesson-won" if is_cracked else "coach-lesson-impossible", number=number
        )
        return rows(headline, _evaluate_guess(language, guess))
    if is_cracked:
        return language.say("coach-lesson-progress")
    return language.say("coach-lesson-narrowed", before=first_guess["before"], after=last_guess["after"])


def _is_impossible(guess: Mapping[str, Any]) -> bool:
    """Return whether an earlier result or a hint had ruled out a guess."""
    return guess["against"] is not None or "against_hint" in guess


def _is_costly(guess: Mapping[str, Any]) -> bool:
    """Return whether a guess could not be the code, and either ruled nothing out or had a clearly better option."""
    return _is_impossible(guess) and ("advice" in guess or guess["after"] == guess["before"])


def _guess_review(language: Language, number: int, guess: Mapping[str, Any]) -> Html:
    """Render one guess, the codes that it left, and the comment on it."""
    values = {"number": number, "symbols": guess["symbols"]}
    heading = (
        language.say("coach-guess-cracked", **values)
        if guess["cracked"]
        else language.say("coach-guess", **values, before=guess["before"], after=guess["after"])
    )
    return rows(heading, comment(language, guess))


def comment(language: Language, guess: Mapping[str, Any]) -> Html:
    """Return the evaluation of a guess, with the hints that were taken around it."""
    sentences = [
        *(_describe_hint(language, hint) for hint in guess.get("hints", ())),
        _evaluate_guess(language, guess),
        *(_describe_hint(language, hint, is_after=True) for hint in guess.get("hints_after", ())),
    ]
    return Html(" ".join(sentences))


def _describe_hint(language: Language, hint: payloads.ReviewedHint, *, is_after: bool = False) -> Html:
    if hint["place"] is None:
        key = "coach-hint-symbol-after" if is_after else "coach-hint-symbol"
        return language.say(key, symbol=hint["symbol"])
    key = "coach-hint-after" if is_after else "coach-hint"
    return language.say(key, symbol=hint["symbol"], place=hint["place"])


def _evaluate_guess(language: Language, guess: Mapping[str, Any]) -> Html:
    """Say whether a guess fit what the player knew, and recommend another if that offers a real gain."""
    sentences = [_describe_guess(language, guess)]
    if advice := guess.get("advice"):
        sentences.append(_describe_advice(language, advice, guess["before"]))
    elif _is_impossible(guess) and 2 * guess["after"] <= guess["before"]:
        sentences.append(language.say("coach-useful"))
    return Html(" ".join(sentences))


def _describe_advice(language: Language, advice: Mapping[str, Any], codes_before: int) -> Html:
    if not advice["can_win"]:
        return language.say("coach-probe", advice["leaves"], symbols=advice["symbols"])
    return language.say("coach-best-only" if codes_before == 1 else "coach-best", symbols=advice["symbols"])


def _describe_guess(language: Language, guess: Mapping[str, Any]) -> Html:
    if guess["before"] == 1 and guess["cracked"]:
        return language.say("coach-only")
    if guess["cracked"]:
        return language.say("coach-hit", guess["before"])
    if guess["skill"] is None:
        return language.say("coach-first")
    if "against_hint" in guess:
        return language.say("coach-against-hint", symbol=guess["against_hint"])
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
