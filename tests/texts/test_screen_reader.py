"""Screen reader mode: emojis become names, marks become counts, and bars are dropped."""

from __future__ import annotations

import pytest

from codemojex.play.people.languages import LANGUAGES
from codemojex.texts import texts_in
from codemojex.texts.language import language
from codemojex.texts.screen_reader import screen_reader_for
from tests.texts.makers import visible_text
from tests.texts.samples import all_samples

pytestmark = pytest.mark.slow

ENGLISH, RUSSIAN = screen_reader_for(language("en")), screen_reader_for(language("ru"))


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("🍎🍌🍇🍓 🟢2 🔶1", "2 in the right spot, 1 in the wrong spot: apple, banana, grapes, strawberry"),
        ("🍎🍌  420/600 · 70%\n▰▰▰▱▱\n10 left", "apple, banana  420/600 · 70%\n10 left"),
        ("🍎 apple · 🍌 banana", "apple · banana"),
        ("🎯 Your guess: 🍎🍌⬜⬜", "🎯 Your guess: apple, banana, 2 empty spots"),
        ("printf <pre>🍎🍌</pre>", "printf <pre>🍎🍌</pre>"),
        (
            "2 days in a row.\n⬜⬜⬜⬜⬜✅⬜\n✅🔲⬜⬜⬜⬜⬜\n\nThe next",
            "2 days in a row.\n\nThe next",
        ),
        ("nothing to change", "nothing to change"),
    ],
)
def test_screen_reader_text_converts_emojis_marks_and_bars_to_words(text: str, expected: str) -> None:
    assert ENGLISH.text(text) == expected


def test_text_uses_the_emoji_names_of_its_language() -> None:
    assert (
        RUSSIAN.text("🍎🍌🍇🍓 🟢2 🔶1") == "2 на месте, 1 на другом месте: яблоко, банан, виноград, клубника"
    )


def test_screen_reader_buttons_use_names_instead_of_emoji_labels() -> None:
    keys = [[{"text": label, "callback_data": "x"} for label in ("🍎", "⌫", "▶️ Play")]]
    named = ENGLISH.buttons({"inline_keyboard": keys})
    assert named is not None
    assert [key["text"] for key in named["inline_keyboard"][0]] == ["apple", "Delete", "▶️ Play"]
    assert ENGLISH.buttons(None) is None


@pytest.mark.parametrize("code", LANGUAGES)
def test_every_message_can_be_converted_to_words(code: str) -> None:
    for message in all_samples(texts_in(code), "<3</a>"):
        converted = screen_reader_for(language(code)).text(message)
        assert visible_text(converted).strip()
        assert not set(converted) & set("▰▱⬜") or converted == message
