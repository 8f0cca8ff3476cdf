"""Adapt messages for a screen reader: emojis become names, rows of marks become counts, and bars are dropped.

The conversion runs on the finished message at send time, so individual messages need no special handling. Code
spans are left unchanged so that they can be copied.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import lru_cache
from typing import Any

import regex

from codemojex.play.outbox.buttons import USED
from codemojex.texts.language import Language
from codemojex.texts.marks import EXACT, MISPLACED, in_words
from codemojex.texts.markup import Html, fits, plain
from codemojex.texts.symbols import KEYS, name

_SYMBOL = f"[{''.join(KEYS)}]\ufe0f?"
_MARKS = rf"{EXACT}\d(?:[ ]{MISPLACED}\d)? | {EXACT}{{4,6}}"
_WEEK = "[✅❌⬜🧊🔲]{7}"
_PARTS = regex.compile(
    rf"""
    (?P<copied> <(code|pre)> .*? </\2> )
    | (?P<picture> \n[▰▱]+(?=\n|$) | [ ]?[▰▱]+ )  # a bar
    | (?P<calendar> (?:\n{_WEEK}(?=\n|$))+ )  # the length of the streak stands above it
    | (?P<guess> (?:{_SYMBOL})+ ) [ ]+ (?P<marks> {_MARKS} )
    | (?P<alone> {_MARKS} )
    | (?P<symbols> (?:{_SYMBOL})+ ) (?P<gap> [ ]? )
    | (?P<free> ⬜+ )
    """,
    regex.DOTALL | regex.VERBOSE,
)
_KEYS = {"⌫": "key-delete", "🗑": "key-clear", "✅": "key-submit"}


class ScreenReader:
    """Convert messages to plain words in one language."""

    def __init__(self, language: Language) -> None:
        self._language = language
        self._names = {char: plain(name(language, char)) for char in KEYS}

    def text(self, text: str) -> Html:
        """Convert ``text`` to words. Return it unchanged if the result would be empty or too long for a message."""
        said = Html(_PARTS.sub(self._part, text).strip())
        return said if said and fits(said) else Html(text)

    def buttons(self, markup: Mapping[str, Any] | None) -> dict[str, Any] | None:
        """Return a ``reply_markup`` with the emojis on its buttons replaced by names."""
        if markup is None or "inline_keyboard" not in markup:
            return None if markup is None else dict(markup)
        rows = [
            [button | {"text": self._button(button)} for button in row] for row in markup["inline_keyboard"]
        ]
        return {**markup, "inline_keyboard": rows}

    def _button(self, button: Mapping[str, Any]) -> str:
        key = _KEYS.get(button["text"])
        label = plain(self._language.say(key) if key else self.text(button["text"]))
        return plain(self._language.say("aloud-used", name=label)) if button.get("style") == USED else label

    def _part(self, found: regex.Match[str]) -> str:
        if found["copied"]:
            return found[0]
        if found["guess"]:
            return f"{self._counted(found['marks'])}: {self._named(found['guess'])}"
        if found["alone"]:
            return self._counted(found["alone"])
        if found["free"]:
            return self._after(found, self._language.say("aloud-free", len(found["free"])))
        if found["symbols"]:
            named = self._named(found["symbols"])
            # In "🍎 apple" the name follows anyway, so drop the emoji.
            if found["gap"] and found.string.startswith(named, found.end()):
                return ""
            return f"{self._after(found, named)}{found['gap']}"
        return ""

    def _after(self, found: regex.Match[str], words: str) -> str:
        """Prefix ``words`` with a comma if they would otherwise run into the preceding text."""
        before = found.string[: found.start()][-1:]
        return f", {words}" if before and not before.isspace() and before not in "(>“«" else words

    def _named(self, symbols: str) -> str:
        return ", ".join(self._names[char] for char in symbols if char in self._names)

    def _counted(self, marks: str) -> str:
        numbers = [int(char) for char in marks if char.isdigit()]
        exact, *misplaced = numbers or [marks.count(EXACT), 0]
        return in_words(self._language, "card", exact, misplaced[0] if misplaced else None)


@lru_cache
def aloud(language: Language) -> ScreenReader:
    """Return the cached `ScreenReader` for ``language``."""
    return ScreenReader(language)
