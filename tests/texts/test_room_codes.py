"""Finding a room code in a chat message."""

from __future__ import annotations

import pytest

from codemojex.texts.deep_links import pasted_code
from tests.support.room_codes import CODE, LETTER_CODE, PASTED, PASTED_LETTERS


def test_pasted_code_ignores_the_text_around_a_code_and_the_spaces_in_it():
    assert {text: (pasted_code(text) or "").upper() for text in PASTED} == dict.fromkeys(PASTED, CODE)
    assert {(pasted_code(text) or "").upper() for text in PASTED_LETTERS} == {LETTER_CODE}


@pytest.mark.parametrize(
    "text",
    [
        "2. abcde",
        "3) a b c d e",
        "abc def",
        "234 567",
        "cat bat",
        "CAT BAT",
        "try ABC DEF",
        "try 234 567",
        "thanks!",
        "was it the 3rd",
        "E8HKU3X",
    ],
)
def test_pasted_code_leaves_guesses_and_small_talk_alone(text):
    """Each attempt at a code counts against a strict rate limit, which would then refuse the player's guesses."""
    assert pasted_code(text) is None
