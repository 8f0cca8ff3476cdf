"""Emojis in messages: keyboards with their names, for screen readers and typing, and unfinished guesses.

Names from all languages are accepted at once, because a group's members may use different ones.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from functools import cache, lru_cache
from types import MappingProxyType

from codemojex.game.keyboards import THEMES, Keyboard, Theme
from codemojex.game.words import Vocabulary, plainly
from codemojex.texts.language import Language, language, languages, rows
from codemojex.texts.markup import Html, as_html, plain


@cache
def vocabulary() -> Vocabulary:
    """The names of all emojis, and the words that may stand beside a guess."""
    spoken = [language(code) for code in languages()]
    fillers = " ".join(plain(each.say("fillers")) for each in spoken)
    others = dict(_other_names())
    # What an emoji is called here goes before what others call it.
    return Vocabulary(others | dict(_names()), frozenset(plainly(fillers).split()), others)


def _other_names() -> Iterator[tuple[str, str]]:
    for code in languages():
        for other in plain(language(code).say("other-names")).split(","):
            char, _, name = other.strip().partition(" ")
            yield plainly(name), char


def _names() -> Iterator[tuple[str, str]]:
    for code in languages():
        yield from ((plainly(plain(language(code).say(key))), char) for char, key in KEYS.items())


_A_ROW = 3
_DOT = " · "

# The key of each emoji's name: that of its English name, which the themes give.
KEYS: Mapping[str, str] = MappingProxyType(
    {
        symbol.char: f"symbol-{symbol.name.replace(' ', '-')}"
        for theme in THEMES.values()
        for symbol in theme.symbols
    }
)


def name(language: Language, char: str) -> Html:
    """What an emoji is called; the emoji itself when no theme of this version knows it."""
    key = KEYS.get(char)
    return as_html(char) if key is None else language.say(key)


@lru_cache(maxsize=1_024)
def names(language: Language, chars: tuple[str, ...]) -> tuple[Html, ...]:
    """Emojis with their names, three a row; kept, since each card of a game says them."""
    named = [f"{char} {name(language, char)}" for char in chars]
    return tuple(Html(_DOT.join(named[i : i + _A_ROW])) for i in range(0, len(named), _A_ROW))


def listed(language: Language, keyboard: Keyboard) -> Html:
    """The keyboard of a game, by name."""
    return rows(
        language.say("new-keyboard", len(keyboard.symbols), places=keyboard.places),
        *names(language, keyboard.chars),
    )


def theme(language: Language, theme: Theme) -> Html:
    """Everything of a theme, by name."""
    named = ", ".join(f"{symbol.char} {name(language, symbol.char)}" for symbol in theme.symbols)
    title = language.say("rules-theme", title=language.say(f"theme-{theme.name}"), theme=theme.name)
    return rows(title, named)


DRAFT = "🎯"
"""What the line of a guess on its way begins with, in every language."""

_EMPTY = "⬜"  # as wide as an emoji, and seen on light and on dark
_NOTHING = re.compile(rf"(?:^|\s){_EMPTY}+$")
Pins = Sequence[str | None]
"""What is pinned to each place of a guess; None where nothing is."""


def slots(draft: Sequence[str], pins: Pins) -> str:
    """The places: pins where they are pinned, the draft in the places between, or in all."""
    if len(draft) > pins.count(None):  # a whole guess was chosen: pins take the places of some
        chosen = [*draft, *_EMPTY * len(pins)]
        return "".join(pin or symbol for pin, symbol in zip(pins, chosen, strict=False))
    rest = iter(draft)
    return "".join(pin or next(rest, _EMPTY) for pin in pins)


def composer_line(language: Language, draft: Sequence[str], pins: Pins) -> Html:
    """The guess so far, and what is pinned."""
    said = Html(f"{DRAFT} {language.say('composer', slots=slots(draft, pins))}")
    return Html(f"{said}\n{places(language, pins)}") if any(pins) else said


def is_unbegun(line: str) -> bool:
    """Whether a line shows a guess of which nothing is chosen or pinned."""
    return _NOTHING.search(line) is not None


def places(language: Language, pins: Pins) -> Html:
    """What is pinned where, in words."""
    pinned = [
        language.say("composer-pin", symbol=symbol, position=position)
        for position, symbol in enumerate(pins, 1)
        if symbol is not None
    ]
    return language.say("composer-pins", places=Html(", ".join(pinned)))
