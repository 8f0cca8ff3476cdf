"""Parse a message into the symbols of a guess.

Whitespace, commas, invisible characters, variation selectors and stray joiners are dropped, because real
keyboards send them. Anything that forms a different emoji (a skin tone, a joined emoji, the letters of a flag)
is kept, and that symbol is reported as unknown, with its position.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from typing import Final

import regex

from codemojex.game.keyboards import THEMES, Keyboard
from codemojex.game.refusals import (
    Empty,
    Repeated,
    TooLong,
    Unknown,
    WrongLength,
)

MAX_CODE_POINTS: Final = 256

# A guess is read several times between its routing and its admission, so the texts of a batch are parsed only once.
_CACHED_TEXTS: Final = 256
_MAX_SHOWN_CODE_POINTS: Final = 8
_JOINER: Final = "\u200d"
# Invisible characters, whitespace and list separators.
_IGNORED_CHARACTERS = regex.compile(
    r"(?V1)[[\p{Default_Ignorable_Code_Point}--[\u200d\ufe0e\ufe0f\U000e0020-\U000e007f]]\s\x1c-\x1f,;/|·•،、，；]+"
)
_CLUSTER_PATTERN = regex.compile(r"\X")
_SELECTOR_REMOVAL_TABLE = str.maketrans("", "", "\ufe0e\ufe0f")
_EMOJI_PATTERN = regex.compile(r"\p{Emoji_Presentation}|\p{Extended_Pictographic}|\p{Regional_Indicator}")


@lru_cache(_CACHED_TEXTS)
def split_graphemes(text: str) -> tuple[str, ...]:
    """Split ``text`` into grapheme clusters, dropping invisible characters and separators. Runs in linear time."""
    clusters = map(without_selectors, _CLUSTER_PATTERN.findall(_IGNORED_CHARACTERS.sub("", text)))
    return tuple(filter(None, clusters))


def parse_guess(text: str, keyboard: Keyboard) -> tuple[str, ...]:
    """Parse ``text`` into a valid guess for ``keyboard``.

    Raises:
        TooLong: the text exceeds `MAX_CODE_POINTS`, and was not parsed.
        Empty, WrongLength, Unknown, Repeated: see `check_guess`.
    """
    if len(text) > MAX_CODE_POINTS:
        raise TooLong(len(text), MAX_CODE_POINTS, keyboard.places)
    return check_guess(split_graphemes(text), keyboard)


def check_guess(symbols: Sequence[str], keyboard: Keyboard) -> tuple[str, ...]:
    """Return ``symbols`` as a tuple if they are distinct, on ``keyboard``, and of the code's length.

    Raises:
        Empty, WrongLength, Unknown, Repeated: checked in this order.
    """
    if not symbols:
        raise Empty(keyboard.places)
    if len(symbols) != keyboard.places:
        raise WrongLength(len(symbols), keyboard.places)
    keyboard_symbols = set(keyboard.chars)
    unknown_symbols = [
        (i, _shorten(symbol)) for i, symbol in enumerate(symbols, 1) if symbol not in keyboard_symbols
    ]
    if unknown_symbols:
        raise Unknown(tuple(unknown_symbols))
    first_position: dict[str, int] = {}
    for position, symbol in enumerate(symbols, 1):
        if symbol in first_position:
            raise Repeated(position, first_position[symbol], symbol)
        first_position[symbol] = position
    return tuple(symbols)


def strip_decorations(text: str, keyboard: Keyboard) -> str:
    """Remove the emojis at either end of ``text`` that cannot be part of a guess, such as a closing 🤞.

    Emojis of the game's theme are kept even if they are not on the keyboard, because the player may have meant them.
    """
    theme_symbols = THEMES[keyboard.theme].symbols if keyboard.theme in THEMES else ()
    game_chars = {*keyboard.chars, *(symbol.char for symbol in theme_symbols)}
    spans = [
        match.span()
        for match in _CLUSTER_PATTERN.finditer(text)
        if match[0][0].isalnum() or not game_chars.isdisjoint(match[0])
    ]
    return text[spans[0][0] : spans[-1][1]] if spans else text


def looks_like_guess(text: str) -> bool:
    """Return whether ``text`` consists only of emojis, which makes it a guess, whether valid or not."""
    return bool(extract_emojis(text))


@lru_cache(_CACHED_TEXTS)
def extract_emojis(text: str) -> tuple[str, ...]:
    """Return the symbols of ``text`` if all of them are emojis, otherwise an empty tuple."""
    graphemes = split_graphemes(text[:MAX_CODE_POINTS])
    return graphemes if all(map(is_emoji, graphemes)) else ()


def is_emoji(cluster: str) -> bool:
    """Return whether a grapheme cluster is an emoji."""
    return _EMOJI_PATTERN.match(cluster) is not None


def without_selectors(cluster: str) -> str:
    """Strip variation selectors and a trailing joiner, which do not change which emoji a cluster is."""
    return cluster.translate(_SELECTOR_REMOVAL_TABLE).removesuffix(_JOINER)


def _shorten(symbol: str) -> str:
    """Shorten an unknown symbol for display, since it may carry any number of combining marks."""
    return symbol if len(symbol) <= _MAX_SHOWN_CODE_POINTS else symbol[:_MAX_SHOWN_CODE_POINTS] + "…"
