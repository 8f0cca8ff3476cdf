"""Adapt messages for a screen reader: emojis become names, rows of marks become counts, and bars are dropped.

The conversion runs on the finished message at send time, so individual messages need no special handling. Code
spans are left unchanged so that they can be copied.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import lru_cache
from typing import Any

import regex

from codemojex.play.outbox.buttons import USED_STYLE
from codemojex.texts.language import Language
from codemojex.texts.marks import ABSENT, EXACT, MISPLACED, describe_marks
from codemojex.texts.markup import Html, fits_in_message, to_plain_text
from codemojex.texts.symbols import NAME_KEYS_BY_SYMBOL, name

_SYMBOL = f"[{''.join(NAME_KEYS_BY_SYMBOL)}]\ufe0f?"
_MARKS = rf"{EXACT}\d(?:[ ]{MISPLACED}\d)?"
_GRID_ROW = f"(?<=\\n)[{EXACT}{MISPLACED}{ABSENT}]{{4,6}}(?=\\n|$)"
_WEEK = "[✅❌⬜🧊🔲]{7}"
_CONVERTIBLE_PARTS = regex.compile(
    rf"""
    (?P<copied> <(code|pre)> .*? </\2> )
    | (?P<picture> \n[▰▱]+(?=\n|$) | (?<=\n)[▰▱]+[ ] | [ ]?[▰▱]+ )  # a bar
    | (?P<calendar> (?:\n🗓[^\n]*)? (?:\n{_WEEK}(?=\n|$))+ )  # the length of the streak stands above it
    | (?P<grid> {_GRID_ROW} )
    | (?P<guess> (?:{_SYMBOL})+ ) [ ]+ (?P<marks> {_MARKS} )
    | (?P<alone> {_MARKS} )
    | (?P<symbols> (?:{_SYMBOL})+ ) (?P<gap> [ ]? )
    | (?P<free> ⬜+ )
    """,
    regex.DOTALL | regex.VERBOSE,
)
_BUTTON_MESSAGE_KEYS = {"⌫": "key-delete", "🗑": "key-clear", "✅": "key-submit"}


class ScreenReader:
    """Convert messages to plain words in one language."""

    def __init__(self, language: Language) -> None:
        self._language = language
        self._names = {char: to_plain_text(name(language, char)) for char in NAME_KEYS_BY_SYMBOL}

    def text(self, text: str) -> Html:
        """Convert ``text`` to words. Return it unchanged if the result would be empty or too long for a message."""
        converted_text = Html(_CONVERTIBLE_PARTS.sub(self._convert_match, text).strip())
        return converted_text if converted_text and fits_in_message(converted_text) else Html(text)

    def buttons(self, markup: Mapping[str, Any] | None) -> dict[str, Any] | None:
        """Return a ``reply_markup`` with the emojis on its buttons replaced by names."""
        if markup is None or "inline_keyboard" not in markup:
            return None if markup is None else dict(markup)
        rows = [
            [button | {"text": self._button(button)} for button in row] for row in markup["inline_keyboard"]
        ]
        return {**markup, "inline_keyboard": rows}

    def _button(self, button: Mapping[str, Any]) -> str:
        key = _BUTTON_MESSAGE_KEYS.get(button["text"])
        label = to_plain_text(self._language.say(key) if key else self.text(button["text"]))
        return (
            to_plain_text(self._language.say("aloud-used", name=label))
            if button.get("style") == USED_STYLE
            else label
        )

    def _convert_match(self, match: regex.Match[str]) -> str:
        if match["copied"]:
            return match[0]
        if row := match["grid"]:
            return describe_marks(self._language, "card", row.count(EXACT), row.count(MISPLACED))
        if match["guess"]:
            return f"{self._marks_in_words(match['marks'])}: {self._symbol_names(match['guess'])}"
        if match["alone"]:
            return self._marks_in_words(match["alone"])
        if match["free"]:
            return self._with_separator(match, self._language.say("aloud-free", len(match["free"])))
        if match["symbols"]:
            symbol_names = self._symbol_names(match["symbols"])
            # In "🍎 apple" the name follows anyway, so drop the emoji.
            if match["gap"] and match.string.startswith(symbol_names, match.end()):
                return ""
            return f"{self._with_separator(match, symbol_names)}{match['gap']}"
        return ""

    def _with_separator(self, match: regex.Match[str], words: str) -> str:
        """Prefix ``words`` with a comma if they would otherwise run into the preceding text."""
        previous_char = match.string[: match.start()][-1:]
        return (
            f", {words}"
            if previous_char and not previous_char.isspace() and previous_char not in "(>“«"
            else words
        )

    def _symbol_names(self, symbols: str) -> str:
        return ", ".join(self._names[char] for char in symbols if char in self._names)

    def _marks_in_words(self, marks: str) -> str:
        exact, *misplaced = (int(char) for char in marks if char.isdigit())
        return describe_marks(self._language, "card", exact, misplaced[0] if misplaced else None)


@lru_cache
def screen_reader_for(language: Language) -> ScreenReader:
    """Return the cached `ScreenReader` for ``language``."""
    return ScreenReader(language)
