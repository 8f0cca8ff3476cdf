"""Render emojis with their names (for screen readers and for typing guesses), and render draft guesses."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from functools import cache, lru_cache
from types import MappingProxyType

from codemojex.config.locales import DEFAULT
from codemojex.game.keyboards import THEMES, Keyboard, Theme
from codemojex.game.words import Vocabulary, normalize_name
from codemojex.texts.language import Language, language, languages, rows
from codemojex.texts.markup import Html, as_html, to_plain_text


@cache
def vocabulary(*codes: str) -> Vocabulary:
    """Return the emoji names and filler words that a speaker of these languages may type; by default, all of them.

    English and the languages with other alphabets are always included. The others are not, because their words would
    make English abbreviations ambiguous, as "melocotón" does "mel".
    """
    return build_vocabulary(
        [
            language(code)
            for code in languages()
            if not codes or code in (DEFAULT, *codes) or not _is_latin(code)
        ]
    )


def _is_latin(code: str) -> bool:
    return normalize_name(to_plain_text(language(code).say("symbol-apple"))).isascii()


def build_vocabulary(all_languages: Sequence[Language]) -> Vocabulary:
    """Merge the words of several languages.

    If a word names two emojis, an emoji's own name takes precedence over a synonym, and then the earlier language does.
    The other meaning applies if only its emoji is on the keyboard.
    """
    meanings = [pair for read in (_names, _synonyms) for lang in all_languages for pair in read(lang)]
    filler_text = " ".join(to_plain_text(lang.say("fillers")) for lang in all_languages)
    fillers = frozenset(normalize_name(filler_text).split()) - {name for name, _ in meanings}
    names: dict[str, str] = {}
    second_meanings: dict[str, str] = {}
    for name, char in meanings:
        # Fillers are dropped from a guess before its names are read, even the "de" of "estrella de mar".
        name_without_fillers = " ".join(word for word in name.split() if word not in fillers)
        for spelling in (name, name_without_fillers or name):
            if names.setdefault(spelling, char) != char:
                second_meanings.setdefault(spelling, char)
    ordinary_text = " ".join(to_plain_text(lang.say("ordinary-words")) for lang in all_languages)
    return Vocabulary(names, fillers, second_meanings, frozenset(normalize_name(ordinary_text).split()))


def _synonyms(lang: Language) -> Iterator[tuple[str, str]]:
    for entry in to_plain_text(lang.say("other-names")).split(","):
        char, _, name = entry.strip().partition(" ")
        yield normalize_name(name), char


def _names(lang: Language) -> Iterator[tuple[str, str]]:
    for char, key in NAME_KEYS_BY_SYMBOL.items():
        yield normalize_name(to_plain_text(lang.say(key))), char


_NAMES_PER_ROW = 3
_SEPARATOR = " · "

# Maps each emoji to the catalog key of its name, which is derived from its English name.
NAME_KEYS_BY_SYMBOL: Mapping[str, str] = MappingProxyType(
    {
        symbol.char: f"symbol-{symbol.name.replace(' ', '-')}"
        for theme in THEMES.values()
        for symbol in theme.symbols
    }
)


def name(language: Language, char: str) -> Html:
    """Return an emoji's name, or the emoji itself if it is in no current theme."""
    key = NAME_KEYS_BY_SYMBOL.get(char)
    return as_html(char) if key is None else language.say(key)


@lru_cache(maxsize=1_024)
def name_rows(language: Language, chars: tuple[str, ...]) -> tuple[Html, ...]:
    """Return rows of three emojis with their names. Cached, because every card of a game repeats them."""
    labels = [f"{char} {name(language, char)}" for char in chars]
    return tuple(
        Html(_SEPARATOR.join(labels[i : i + _NAMES_PER_ROW])) for i in range(0, len(labels), _NAMES_PER_ROW)
    )


def keyboard_listing(language: Language, keyboard: Keyboard) -> Html:
    """List a game's keyboard with the names of its emojis."""
    return rows(
        language.say("new-keyboard", len(keyboard.symbols), places=keyboard.places),
        *name_rows(language, keyboard.chars),
    )


def theme(language: Language, theme: Theme) -> Html:
    """List all emojis of a theme with their names."""
    symbol_list = ", ".join(f"{symbol.char} {name(language, symbol.char)}" for symbol in theme.symbols)
    title = language.say("rules-theme", title=language.say(f"theme-{theme.name}"), theme=theme.name)
    return rows(title, symbol_list)


DRAFT_PREFIX = "🎯"
"""The prefix of a draft's line, in every language."""
HINTS_PREFIX = "💡 "
"""The prefix of the line that lists a player's hints, directly above the draft."""

_EMPTY_SLOT = "⬜"  # as wide as an emoji, and visible on both light and dark backgrounds
_EMPTY_DRAFT = re.compile(rf"(?:^|\s){_EMPTY_SLOT}+$")
Pins = Sequence[str | None]
"""The pinned symbol at each position of a guess, or None."""


def render_slots(draft: Sequence[str], pins: Pins) -> str:
    """Render a guess in progress: the pins in their positions, and the draft in the others."""
    # The draft includes the pinned positions, where the pins take precedence.
    if len(draft) > pins.count(None):
        padded_draft = [*draft, *_EMPTY_SLOT * len(pins)]
        return "".join(pin or symbol for pin, symbol in zip(pins, padded_draft, strict=False))
    draft_symbols = iter(draft)
    return "".join(pin or next(draft_symbols, _EMPTY_SLOT) for pin in pins)


def composer_line(language: Language, draft: Sequence[str], pins: Pins, fixed_slots: Pins = ()) -> Html:
    """Render the draft, followed by a line that lists the pins if there are any.

    Args:
        fixed_slots: the pins and the hints together; by default, the pins.
    """
    line = Html(f"{DRAFT_PREFIX} {language.say('composer', slots=render_slots(draft, fixed_slots or pins))}")
    return Html(f"{line}\n{describe_pins(language, pins)}") if any(pins) else line


def is_empty_draft(line: str) -> bool:
    """Return whether ``line`` shows a draft with no chosen or pinned symbols."""
    return _EMPTY_DRAFT.search(line) is not None


def describe_pins(language: Language, pins: Pins) -> Html:
    """List the pins and their positions in words."""
    pin_descriptions = [
        language.say("composer-pin", symbol=symbol, position=position)
        for position, symbol in enumerate(pins, 1)
        if symbol is not None
    ]
    return language.say("composer-pins", places=Html(", ".join(pin_descriptions)))
