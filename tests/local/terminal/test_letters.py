"""Letters that stand for symbols."""

from __future__ import annotations

import pytest

from codemojex.local.terminal.buttons import explain_typo
from codemojex.local.terminal.letters import Letters, Slots
from codemojex.local.terminal.screen import render_guess_preview
from codemojex.texts.console import console
from codemojex.texts.symbols import vocabulary
from tests.local.terminal.conftest import KEYS


@pytest.mark.parametrize(
    ("typed", "sent"),
    [
        ("abcdef", "🍎🍌🍇🍓🍒🍍"),
        ("ABCDEF", "🍎🍌🍇🍓🍒🍍"),
        ("a b c d e f", "🍎🍌🍇🍓🍒🍍"),
        ("abc🍓🍒🍍", "🍎🍌🍇🍓🍒🍍"),
        ("🍎\ufe0fbcdef", "🍎🍌🍇🍓🍒🍍"),
        ("aabcde", "🍎🍎🍌🍇🍓🍒"),
        ("abcde", "🍎🍌🍇🍓🍒"),
        ("abcdefg", "🍎🍌🍇🍓🍒🍍🥝"),
        ("bad", "bad"),
        ("abcdez", "abcdez"),
        ("/abcde", "/abcde"),
        ("hello", "hello"),
        ("", ""),
    ],
)
def test_translate_converts_guess_length_letters_and_leaves_other_text(typed: str, sent: str) -> None:
    assert Letters(KEYS).translate(typed) == sent


def test_translate_uses_the_current_keyboard() -> None:
    now = [KEYS]
    letters = Letters(lambda: now[0])
    assert letters.translate("abcdef") == "🍎🍌🍇🍓🍒🍍"

    now[0] = [("a", "🐶", "dog"), ("b", "🐱", "cat")]

    assert letters.translate("ababab") == "🐶🐱🐶🐱🐶🐱"
    assert letters.example() == "ab"


@pytest.mark.parametrize(
    ("typed", "explanation"),
    [
        ("abcdez", "This game has no letter z. Use a-h."),
        ("abxdez", "This game has no letters x and z. Use a-h."),
        ("ABXZ", None),
        ("xabyczde", "This game has no letters x, y and z. Use a-h. Also, a guess needs 6 emojis."),
        ("abz", "This game has no letter z. Use a-h. Also, a guess needs 6 emojis."),
        ("abzz", None),
        ("bad", "“bad” has 3 letters, but a guess needs 6 emojis."),
        ("ABCD", "“ABCD” has 4 letters, but a guess needs 6 emojis."),
        ("abcdefgh", "“abcdefgh” has 8 letters, but a guess needs 6 emojis."),
        (" a b c d e z ", "This game has no letter z. Use a-h."),
        ("abcde", None),
        ("abcdef", None),
        ("abcdefg", None),
        ("ab", None),
        ("abcdefghabc", None),
        ("hello", None),
        ("abc def", None),
        ("abc1", None),
        ("/abc", None),
        ("/new", None),
        ("äbcd", None),
        ("abc🍓", None),
        ("", None),
    ],
)
def test_a_mistyped_guess_gets_an_explanation(typed: str, explanation: str | None) -> None:
    assert Letters(KEYS).explain_typo(typed) == explanation


def test_typo_detection_is_off_when_the_keyboard_is_empty() -> None:
    assert Letters(()).explain_typo("abc") is None


def test_a_command_name_is_not_a_mistyped_guess() -> None:
    assert explain_typo("ahead", Letters(KEYS), []) is None
    assert explain_typo("bead", Letters(KEYS), []) is not None
    assert explain_typo("Bead", Letters(KEYS), [("bead", "a command")]) is None


@pytest.mark.parametrize(
    ("typed", "sent"),
    [
        ("apple banana grapes strawberry cherries pineapple", "🍎🍌🍇🍓🍒🍍"),
        ("Apple, BANANA, grapes, strawberry, cherries, pineapple", "🍎🍌🍇🍓🍒🍍"),
        (":apple::banana::grapes::strawberry::cherries::pineapple:", "🍎🍌🍇🍓🍒🍍"),
        (":apple: b 🍇 d cherries :pineapple:", "🍎🍌🍇🍓🍒🍍"),
        ("яблоко банан виноград клубника вишня ананас", "🍎🍌🍇🍓🍒🍍"),
        ("hot dog apple banana grapes cherries lemon", "🌭🍎🍌🍇🍒🍋"),
        (":hot_dog: apple banana grapes cherries lemon", "🌭🍎🍌🍇🍒🍋"),
        ("apple", "apple"),
        ("an apple a day", "an apple a day"),
        ("/pin 1 a", "/pin 1 🍎"),
        ("/pin 1 Banana", "/pin 1 🍌"),
        ("/PIN  6   :kiwi:", "/PIN  6   🥝"),
        ("/pin 1 z", "/pin 1 z"),
        ("/pin 1", "/pin 1"),
        ("/pin", "/pin"),
        ("/guess abcdef", "/guess 🍎🍌🍇🍓🍒🍍"),
        ("/new hard", "/new hard"),
        ("/join abcdef", "/join abcdef"),
    ],
)
def test_translate_converts_symbol_names_and_the_arguments_of_pin_and_guess(typed: str, sent: str) -> None:
    assert Letters(KEYS, names=vocabulary().names).translate(typed) == sent


def letters_with_pins(*slots: str | None) -> Letters:
    row: Slots = (*slots, *[None] * (6 - len(slots)))
    return Letters(KEYS, lambda: row, vocabulary().names)


@pytest.mark.parametrize(
    ("typed", "sent", "explanation"),
    [
        ("cdef", "🍇🍓🍒🍍", None),
        ("grapes d e f", "🍇🍓🍒🍍", None),
        ("abcdef", "🍎🍌🍇🍓🍒🍍", None),
        ("hi", "hi", None),
        ("cdz", "cdz", "This game has no letter z. Use a-h. Also, you need 4 emojis for the unpinned spots."),
        ("cdez", "cdez", "This game has no letter z. Use a-h."),
        ("abcdefgh", "abcdefgh", "“abcdefgh” has 8 letters, but you need 4 emojis for the unpinned spots."),
    ],
)
def test_with_pins_a_guess_has_fewer_letters(typed: str, sent: str, explanation: str | None) -> None:
    letters = letters_with_pins("🍎", "🍌")
    assert letters.unpinned_count() == 4
    assert letters.translate(typed) == sent
    assert letters.explain_typo(typed) == explanation


@pytest.mark.parametrize(
    ("slots", "typed", "expected"),
    [
        ((), "abc", "   🍎🍌🍇 · · ·"),
        ((), "apple b", "   🍎🍌 · · · ·"),
        (("🍎", None, "🍌"), "c", "   🍎🍇🍌 · · ·"),
        ((None, None, "🍌"), "c", "   🍇 · 🍌 · · ·"),
        (("🍎",), "abcdef", "   🍎🍌🍇🍓🍒🍍"),
        (("🍎",), "hello", ""),
    ],
)
def test_the_prompt_shows_the_guess_with_its_pins(
    slots: tuple[str | None, ...], typed: str, expected: str
) -> None:
    assert "".join(part[1] for part in render_guess_preview(letters_with_pins(*slots), typed)) == expected


def test_a_guess_has_as_many_letters_as_the_code() -> None:
    letters = Letters(KEYS, lambda: (None,) * 4)
    assert (letters.example(), letters.translate("abcd"), letters.translate("abcdef")) == (
        "abcd",
        "🍎🍌🍇🍓",
        "abcdef",
    )
    assert letters.explain_typo("abcdef") == "“abcdef” has 6 letters, but a guess needs 4 emojis."
    assert "".join(part[1] for part in render_guess_preview(letters, "ab")) == "   🍎🍌 · ·"


def test_an_unknown_name_in_a_list_of_symbol_names_is_reported() -> None:
    letters = Letters(KEYS, names=vocabulary().names)
    explanation = letters.explain_typo("apple banana orange strawberry cherries pineapple")
    assert explanation == "I don't know an emoji called orange. See /rules for the names."
    assert letters.explain_typo("apple banana grapes strawberry cherries pineapple") is None
    assert letters.explain_typo("I had an apple and a banana for lunch") is None


def test_mistyped_guesses_are_explained_in_the_current_language() -> None:
    letters = Letters(KEYS, words=lambda: console("ru"))
    assert (
        letters.explain_typo("abz")
        == "В этой игре нет буквы z. Используй a-h. Кроме того, для попытки нужно 6."
    )
    assert letters.explain_typo("bad") == "В «bad» 3 буквы, а для попытки нужно 6."
