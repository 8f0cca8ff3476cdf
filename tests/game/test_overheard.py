"""What counts as a guess in a group, and what is conversation."""

from __future__ import annotations

import pytest

from codemojex.game.keyboards import DEFAULT_THEME, Level, restore_keyboard
from codemojex.game.overheard import extract_group_guess, may_contain_guess
from codemojex.texts.symbols import vocabulary

KEYBOARD = restore_keyboard(DEFAULT_THEME, Level.FIRST, "🍎🍌🍇🍓🍒🍍")
CODE = "🍎🍌🍇🍓"


@pytest.mark.parametrize(
    "text",
    [
        "🍎🍌🍇🍓?",
        "🍎 🍌 🍇 🍓!!!",
        "(🍎-🍌-🍇-🍓)...",
        "2. 🍎🍌🍇🍓",
        "🍎🍌🍇🍓 🤔",
        "🤞🍎🍌🍇🍓❓",
        "maybe 🍎🍌🍇🍓",
        "ok, how about 🍎🍌🍇🍓 then?",
        "может, 🍎🍌🍇🍓?",
        "@ada_99 🍎\ufe0f🍌🍇🍓",
        "apple banana grapes strawberry",
        "Apple, 🍌, grapes, 🍓?",
    ],
)
def test_a_plain_guess_is_found(text):
    assert may_contain_guess(text, vocabulary())
    assert extract_group_guess(text, KEYBOARD, vocabulary()).symbols == tuple(CODE)


@pytest.mark.parametrize(
    "text",
    [
        "see you at 5",
        "1234",
        "abcd",
        "a b c d",
        "app ban gra str",
        "I think 🍎 is in",
        "🍎🍌 are in but 🍇🍓 are not",
        "🍎🍌🍇🍓 or 🍌🍎🍓🍇?",
        "lunch was 🍎🍎🍌🍌",
        "yesterday I lost because I never tried 🍎🍌🍇🍓 at all",
        "we need apple, banana, grapes and strawberry jam from the shop",
        "🍎🍌🍇🍓" + "!" * 300,
    ],
)
def test_conversation_is_not_a_guess(text):
    assert extract_group_guess(text, KEYBOARD, vocabulary()) is None
