"""Screen reader mode: emojis become names, marks become counts, and bars are dropped."""

from __future__ import annotations

import pytest

from codemojex.play.people.languages import LANGUAGES
from codemojex.texts import texts_in
from codemojex.texts.language import language
from codemojex.texts.screen_reader import screen_reader_for
from tests.texts.said import everything
from tests.texts.test_sentences import seen

ENGLISH, RUSSIAN = screen_reader_for(language("en")), screen_reader_for(language("ru"))


@pytest.mark.parametrize(
    ("shown", "said"),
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
def test_pictures_become_words(shown: str, said: str) -> None:
    assert ENGLISH.text(shown) == said


def test_every_language_has_its_names() -> None:
    assert (
        RUSSIAN.text("🍎🍌🍇🍓 🟢2 🔶1") == "2 на месте, 1 на другом месте: яблоко, банан, виноград, клубника"
    )


def test_buttons_have_names() -> None:
    keys = [[{"text": label, "callback_data": "x"} for label in ("🍎", "⌫", "▶️ Play")]]
    named = ENGLISH.buttons({"inline_keyboard": keys})
    assert named is not None
    assert [key["text"] for key in named["inline_keyboard"][0]] == ["apple", "Delete", "▶️ Play"]
    assert ENGLISH.buttons(None) is None


@pytest.mark.parametrize("code", LANGUAGES)
def test_whatever_is_said_can_be_said_in_words(code: str) -> None:
    for message in everything(texts_in(code), "<3</a>"):
        said = screen_reader_for(language(code)).text(message)
        assert seen(said).strip()
        assert not set(said) & set("▰▱⬜") or said == message
