"""Each refusal has its own message, which says what was wrong."""

from __future__ import annotations

import pytest

from codemojex.game import refusals
from codemojex.game.refusals import GameRefused, GuessRefused
from codemojex.texts import Texts
from codemojex.texts.refusals import REFUSAL_RENDERERS
from tests.texts.makers import visible_text
from tests.texts.refused import SAMPLE_REFUSALS

TEXTS = Texts()


def _kinds(parent: type[Exception]) -> set[type[Exception]]:
    return {kind for child in parent.__subclasses__() for kind in {child, *_kinds(child)}}


def test_every_refusal_has_a_message_in_the_table() -> None:
    kinds = {
        kind
        for kind in _kinds(GuessRefused) | _kinds(GameRefused)
        if kind.__module__.startswith(f"{refusals.__name__}.")
    }

    assert {kind.reason for kind in kinds} == set(REFUSAL_RENDERERS)
    assert {refusal.reason for refusal in SAMPLE_REFUSALS} == set(REFUSAL_RENDERERS)


def test_no_two_refusals_have_the_same_message() -> None:
    messages = [TEXTS.refused(refusal) for refusal in SAMPLE_REFUSALS]
    assert len(set(messages)) == len(messages)


def test_an_unknown_refusal_gets_a_generic_message() -> None:
    class Novel(GameRefused):
        reason = "novel"

    assert TEXTS.refused(Novel()) == "You can't do that right now. Try /help."


@pytest.mark.parametrize(
    ("refusal", "expected"),
    [
        (refusals.WrongLength(7, 6), "you sent 7"),
        (refusals.Repeated(4, 1, "🍎"), "🍎 is in spots 1 and 4."),
        (refusals.Unknown(((3, "🥝"),)), "This game doesn't use 🥝 (spot 3)."),
        (refusals.Unknown(((1, "🐶"), (6, "<"))), "🐶 (spot 1), < (spot 6)."),
        (refusals.OutOfGuesses(12), "all 12 guesses"),
        (refusals.TooFast(1.0, tell=True), "one guess per second"),
        (refusals.TooFast(4.0, tell=True), "4 guesses per second"),
        (refusals.TooFast(0.2, tell=True), "one guess every 5 seconds"),
        (refusals.BadOption("fruits"), "“fruits”"),
        (refusals.BadOption("fruits"), "1 to 1440 minutes"),
        (
            refusals.ConflictingOptions("level", "easy", "hard"),
            "Pick one level: easy or hard?",
        ),
        (refusals.ConflictingOptions("mode", "pegs", "blind"), "Pick one mode: pegs or blind?"),
        (refusals.ConflictingOptions("theme", "fruit", "food"), "Pick one theme: fruit or food?"),
        (refusals.ConflictingOptions("minutes", "10", "20"), "one time limit: 10 or 20 minutes?"),
        (refusals.BadMinutes("0", 1, 1_440), "“0” isn't a valid time limit. Choose 1 to 1440 minutes"),
    ],
)
def test_refusal_message_says_what_was_wrong(refusal: GuessRefused | GameRefused, expected: str) -> None:
    assert expected in visible_text(TEXTS.refused(refusal) or "")


def test_a_rate_limit_refusal_has_no_message_after_the_first_warning() -> None:
    assert TEXTS.refused(refusals.TooFast(1.0, tell=True)) is not None
    assert TEXTS.refused(refusals.TooFast(1.0, tell=False)) is None
    assert TEXTS.refused(refusals.TooManyRequests(tell=False)) is None
