"""The requirements for every theme, and the keyboard and code length of each level."""

from __future__ import annotations

import json
import unicodedata
from itertools import pairwise
from pathlib import Path

import pytest
import regex

from codemojex.game.keyboards import THEMES, Level, easiest_level_for, keyboard, restore_keyboard
from codemojex.game.refusals import BadOption

VECTORS = json.loads((Path(__file__).parent / "scores.json").read_text(encoding="utf-8"))

DICE = set("🎲🎯🏀⚽🎳🎰")

# The ranges of the single-code-point emojis that were added in Emoji 12 (2019) or later.
AFTER_EMOJI_11 = regex.compile(
    "[\U0001f6d5-\U0001f6df\U0001f6fa-\U0001f6fc\U0001f7e0-\U0001f7f0\U0001f90c-\U0001f90f\U0001f93f"
    "\U0001f971\U0001f972\U0001f977-\U0001f979\U0001f97b\U0001f9a3-\U0001f9af\U0001f9ba-\U0001f9bf"
    "\U0001f9c3-\U0001f9cf\U0001fa70-\U0001faff]"
)

# Groups of emojis that are easily confused on a small screen. A theme may use only one from each group.
LOOK_ALIKES = [
    "🍎🍅🍏", "🍊🍑🥭", "🐶🐺", "🐱🐯", "🐵🐒🙈", "🐔🐓🐤", "🐮🐂🐄", "🐷🐖🐽", "🎂🍰🧁", "🍦🍧🍨", "🍜🍲🍝",
    "🌙🌛🌜", "⭐🌟", "🌲🌳🎄", "🌹🌷🌺", "🌊💧", "🚗🚕🚙", "🚂🚆🚃", "🛵🏍", "⛵🚤", "🛶🚣", "🏰🏯", "🎁🎀",
    "🎷🎺", "🎸🎻", "📚📖", "⏰🕐", "🔑🗝", "🌍🌎🌏",
]  # fmt: skip

SYMBOLS = [
    pytest.param(theme.name, symbol, id=f"{theme.name}-{symbol.name}")
    for theme in THEMES.values()
    for symbol in theme.symbols
]


def _themes():
    return [pytest.param(theme, id=theme.name) for theme in THEMES.values()]


@pytest.mark.parametrize(("theme", "symbol"), SYMBOLS)
def test_every_symbol_is_a_single_code_point_emoji_from_version_11_or_older(theme, symbol):
    assert len(symbol.char) == 1
    assert regex.fullmatch(r"\p{Emoji_Presentation}", symbol.char)
    assert not regex.fullmatch(r"\p{Emoji_Modifier}|\p{Regional_Indicator}", symbol.char)
    assert not AFTER_EMOJI_11.fullmatch(symbol.char), unicodedata.name(symbol.char)
    assert symbol.char not in DICE


@pytest.mark.parametrize("theme", _themes())
def test_a_theme_has_eighteen_distinct_symbols_with_distinct_names(theme):
    assert len(theme.symbols) == 18
    assert len({symbol.char for symbol in theme.symbols}) == 18
    assert len({symbol.name for symbol in theme.symbols}) == 18
    assert all(symbol.name.strip() for symbol in theme.symbols)


@pytest.mark.parametrize("theme", _themes())
def test_no_theme_has_two_symbols_that_look_alike(theme):
    chars = {symbol.char for symbol in theme.symbols}
    for group in LOOK_ALIKES:
        assert len(chars & set(group)) <= 1, group


def test_there_are_several_themes_and_fruit_is_one():
    assert len(THEMES) >= 3
    assert "fruit" in THEMES
    assert all(name == theme.name and theme.title for name, theme in THEMES.items())


def test_each_level_has_a_longer_code_or_more_symbols_than_the_one_before():
    boards = [keyboard("fruit", level) for level in Level]
    assert [(board.places, len(board.chars)) for board in boards] == [
        (4, 6),
        (5, 8),
        (6, 8),
        (6, 12),
        (6, 18),
    ]
    assert all(large.chars[: len(small.chars)] == small.chars for small, large in pairwise(boards))


@pytest.mark.parametrize(
    ("secret", "level"),
    [
        ("🍎🍌🍇🍓", Level.FIRST),
        ("🍎🍌🍇🍉", None),  # only the first level has codes of four, and 🍉 is not on its keyboard
        ("🍎🍌🍇🍓🍒", Level.EASY),
        ("🍎🍌🍇🍓🍒🍍", Level.NORMAL),
        ("🍎🍌🍇🍓🍒🍐", Level.HARD),
        ("🍎🍌🍇🍓🍒🥦", Level.EXPERT),
        ("🍎🍌🍇", None),
    ],
)
def test_level_of_returns_the_easiest_level_that_fits_the_secret(secret, level):
    assert easiest_level_for(secret) == level


def test_the_hard_keyboard_contains_every_symbol_of_the_score_vectors():
    used = set(VECTORS["secret"]).union(*(row["guess"] for row in VECTORS["rows"]))
    assert used <= set(keyboard(level=Level.HARD).chars)
    assert set("🍎🍌🍇🍓🍒🍍") <= set(keyboard("fruit", Level.FIRST).chars)


def test_keyboard_refuses_an_unknown_theme():
    with pytest.raises(BadOption) as refusal:
        keyboard("vegetables")
    assert refusal.value.option == "vegetables"


def test_keyboard_of_keeps_stored_symbols_whose_theme_no_longer_exists():
    kept = restore_keyboard("gone", Level.EASY, "🍎🐶\U0001f9ff")

    assert kept.chars == ("🍎", "🐶", "\U0001f9ff")
    assert [symbol.name for symbol in kept.symbols] == ["apple", "dog", "\U0001f9ff"]
